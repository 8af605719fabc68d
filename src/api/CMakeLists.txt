# SPDX-License-Identifier: Apache-2.0
# Embed the web page in the executable.
file(GLOB web_files CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/web/*.html" "${PROJECT_SOURCE_DIR}/web/*.js"
     "${PROJECT_SOURCE_DIR}/web/*.css" "${PROJECT_SOURCE_DIR}/web/*.svg")
add_custom_command(
  OUTPUT web_files.cpp
  COMMAND "${CMAKE_COMMAND}" -D "FILES=${web_files}" -D OUT=web_files.cpp -P
          "${PROJECT_SOURCE_DIR}/cmake/Embed.cmake"
  DEPENDS ${web_files} "${PROJECT_SOURCE_DIR}/cmake/Embed.cmake"
  VERBATIM)
# A separate library, because a target with a generated source is not compiled until everything
# that it links has been built.
add_library(vcp_web_files STATIC "${CMAKE_CURRENT_BINARY_DIR}/web_files.cpp")
target_include_directories(vcp_web_files PRIVATE .)

vcp_module(
  api
  SOURCES answers.cpp
          backup.cpp
          batch.cpp
          blobs.cpp
          catalogs.cpp
          change_log.cpp
          circuit_files.cpp
          circuits.cpp
          content.cpp
          deletion.cpp
          event_stream.cpp
          events.cpp
          explain.cpp
          explanation.cpp
          given_files.cpp
          leases.cpp
          member_schemas.cpp
          metrics.cpp
          modules.cpp
          fl_jobs.cpp
          fl_models.cpp
          fl_render.cpp
          fl_terms.cpp
          ndjson.cpp
          nodes.cpp
          openapi.cpp
          openapi_proof_schemas.cpp
          openapi_schemas.cpp
          openapi_task_schemas.cpp
          page.cpp
          path_set.cpp
          prepare.cpp
          proofs.cpp
          proved_calls.cpp
          receipts.cpp
          render.cpp
          render_node.cpp
          results.cpp
          routes.cpp
          routes_fl.cpp
          routes_mesh.cpp
          routes_proof.cpp
          routes_sets.cpp
          routes_system.cpp
          sets.cpp
          spool.cpp
          submission.cpp
          system.cpp
          task_events.cpp
          task_files.cpp
          tasks.cpp
          tokens.cpp
          usage.cpp
  LINKS base protocol zk wasm circom circuit fl log mesh store coordinator http
  PRIVATE vcp_web_files fmt::fmt PkgConfig::UTF8PROC prometheus-cpp::core spdlog::spdlog)

# SPDX-License-Identifier: Apache-2.0
# Embed the web page in the executable.
file(GLOB_RECURSE web_files CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/web/*.html" "${PROJECT_SOURCE_DIR}/web/*.js"
     "${PROJECT_SOURCE_DIR}/web/*.css" "${PROJECT_SOURCE_DIR}/web/*.svg")
list(FILTER web_files EXCLUDE REGEX "/web/(tab|replay)/[^/]+$")
vcp_embed(web_files HEADER_IN system/routes NAMESPACE vcp::rest TYPE WebFile PREFIX /web/
          BASE "${PROJECT_SOURCE_DIR}/web" FILES ${web_files})
file(GLOB tab_files CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/web/tab/*.html" "${PROJECT_SOURCE_DIR}/web/tab/*.js"
     "${PROJECT_SOURCE_DIR}/web/tab/*.css")
if(TARGET tab_core)
  get_target_property(core tab_core VCP_FILE)
  list(APPEND tab_files "${core}")
endif()
set(replay_page "${PROJECT_BINARY_DIR}/vcp-replay.html")
add_custom_command(
  OUTPUT "${replay_page}"
  COMMAND "${CMAKE_COMMAND}" -D "WEB=${PROJECT_SOURCE_DIR}/web" -D "CORE=${core}" -D VERSION=${PROJECT_VERSION}
          -D "OUTPUT=${replay_page}" -P "${PROJECT_SOURCE_DIR}/cmake/ReplayPage.cmake"
  DEPENDS ${core} "${PROJECT_SOURCE_DIR}/cmake/ReplayPage.cmake"
  DEPFILE "${replay_page}.d"
  VERBATIM)
list(APPEND tab_files "${replay_page}")
vcp_embed(tab_files HEADER_IN system/routes NAMESPACE vcp::rest TYPE WebFile PREFIX /web/tab/ FILES ${tab_files})
if(TARGET tab_core)
  add_dependencies(vcp_tab_files tab_core)
endif()
vcp_embed(embedded_scripts HEADER_IN invitations/routes NAMESPACE vcp::rest TYPE EmbeddedScript
          FILES "${PROJECT_SOURCE_DIR}/deploy/install.sh")

# Each feature is in two libraries. `server` has its rules and cannot include HTTP; `rest` has its
# folder routes/. The program adds daemon/.
set(routes "/(rest|api|[a-z_]+/routes)/")
set(program "/(main\\.cpp$|daemon/)")
vcp_module(
  server
  EXCLUDES "${routes}|${program}"
  LINKS base model zk wasm2r1cs fl log rounds scheduler store
  PUBLIC Boost::headers Threads::Threads
  PRIVATE spdlog::spdlog)
target_include_directories(vcp_server INTERFACE .)

vcp_module(
  rest
  INCLUDES "${routes}"
  LINKS server wasm circom http client
  PUBLIC nlohmann_json::nlohmann_json
  PRIVATE vcp_embedded_scripts vcp_tab_files vcp_web_files fmt::fmt PkgConfig::UTF8PROC prometheus-cpp::core
          PkgConfig::SODIUM PkgConfig::ZLIB spdlog::spdlog)

vcp_program(vcpd FOLDERS daemon LINKS vcp::rest vcp::node vcp::client vcp::config vcp::service CLI11::CLI11
                                      OpenSSL::Crypto)
if(TARGET PkgConfig::TCMALLOC)
  target_link_libraries(vcpd PRIVATE PkgConfig::TCMALLOC)
endif()

# Nothing here runs for each task, lease, proof or parameter of a model.
vcp_parts_run_rarely(vcp_rest api/all_endpoints backup checks invitations links modules proofs/routes/circuit
                     rest/bulk_deletion rest/openapi retention retries partial
                     "system/routes/(demand|gauge_text|page)" "tasks/routes/(cancel|expla|waiting)" tokens
                     api/process_metrics training webhooks)
vcp_runs_rarely(vcpd)
if(VCP_QUICK_BUILD) # With an access log, this runs for each request.
  set_source_files_properties(daemon/json_log.cpp PROPERTIES COMPILE_OPTIONS -O1)
endif()

# SPDX-License-Identifier: Apache-2.0
# Those of wasm, zk and circuit stand beside their tests, as they use the inside of these modules.
vcp_fuzz(json lib/json.cpp LINKS vcp::base)
vcp_fuzz(http lib/http.cpp LINKS vcp::http)
vcp_fuzz(records records.cpp LINKS vcp::server)
vcp_fuzz(bucket_keys bucket_keys.cpp LINKS vcp::server)
vcp_fuzz(ndjson ndjson.cpp LINKS vcp::rest)
vcp_fuzz(round_receipt round_receipt.cpp LINKS vcp::rounds)
vcp_fuzz(log_note lib/log_note.cpp LINKS vcp::log)
vcp_fuzz(log_cosignature lib/log_cosignature.cpp LINKS vcp::log)
vcp_fuzz(batch lib/batch.cpp LINKS vcp::store)
vcp_fuzz(log_tail lib/log_tail.cpp LINKS vcp::store)
vcp_fuzz(commit_log lib/commit_log.cpp LINKS vcp::store)
vcp_fuzz(log_receipt lib/log_receipt.cpp LINKS vcp::log)
vcp_fuzz(receipt_check lib/receipt_check.cpp LINKS vcp::log)
vcp_fuzz(safetensors lib/safetensors.cpp LINKS vcp::fl)
vcp_fuzz(submission submission.cpp LINKS vcp::rest)
vcp_fuzz(task_filter task_filter.cpp LINKS vcp::rest)
vcp_fuzz(circom_inputs lib/circom_inputs.cpp LINKS vcp::circom)
vcp_fuzz(fl_job fl_job.cpp LINKS vcp::rest)
vcp_fuzz(secure_round secure_round.cpp LINKS vcp::server)
vcp_fuzz(circuit_manifest lib/circuit_manifest.cpp LINKS vcp::wasm2r1cs)
vcp_fuzz(node_messages node_messages.cpp LINKS vcp::model)
vcp_fuzz(load cli/load.cpp LINKS vcp::load)
vcp_fuzz(token token.cpp LINKS vcp::client)
vcp_fuzz(allowed_hosts allowed_hosts.cpp LINKS vcp::client)
vcp_fuzz(s3 s3.cpp LINKS vcp::client)
vcp_fuzz(gzip gzip.cpp LINKS vcp::node)
vcp_fuzz(invitation invitation.cpp LINKS vcp::server)
vcp_fuzz(slurm slurm.cpp "${CMAKE_SOURCE_DIR}/src/node/machine/slurm.cpp" LINKS vcp::base)
vcp_fuzz(failure_causes lib/failure_causes.cpp LINKS vcp::base)
vcp_fuzz(tar lib/tar.cpp LINKS vcp::base)
vcp_fuzz(kept_log lib/kept_log.cpp LINKS vcp::base)
vcp_fuzz(csv csv.cpp "${CMAKE_SOURCE_DIR}/src/cli/base/csv/csv.cpp" "${CMAKE_SOURCE_DIR}/src/cli/base/csv/csv_values.cpp"
         "${CMAKE_SOURCE_DIR}/src/cli/base/csv/json_cells.cpp" LINKS vcp::base)
vcp_fuzz(placeholders placeholders.cpp "${CMAKE_SOURCE_DIR}/src/cli/base/csv/csv.cpp" "${CMAKE_SOURCE_DIR}/src/cli/tasks/submission.cpp" "${CMAKE_SOURCE_DIR}/src/cli/sweep/sweep.cpp"
         "${CMAKE_SOURCE_DIR}/src/cli/base/json/text.cpp" "${CMAKE_SOURCE_DIR}/src/cli/base/shared_lists.cpp"
         LINKS vcp_shared_files vcp::config vcp::model CLI11::CLI11 nlohmann_json::nlohmann_json)
vcp_fuzz(result_record result_record.cpp "${CMAKE_SOURCE_DIR}/src/cli/tasks/results/result_record.cpp"
         "${CMAKE_SOURCE_DIR}/src/cli/base/json/text.cpp" LINKS vcp::base nlohmann_json::nlohmann_json)
vcp_fuzz(python_imports python_imports.cpp "${CMAKE_SOURCE_DIR}/src/cli/tasks/scripts/python_imports.cpp"
         "${CMAKE_SOURCE_DIR}/src/cli/tasks/scripts/python_clock.cpp" "${CMAKE_SOURCE_DIR}/src/cli/base/shared_lists.cpp"
         "${CMAKE_SOURCE_DIR}/src/cli/base/json/text.cpp" LINKS vcp_shared_files vcp::base nlohmann_json::nlohmann_json)
vcp_fuzz(model_outline cli/model_outline.cpp "${CMAKE_SOURCE_DIR}/src/cli/models/finding/outline.cpp" LINKS vcp::base)
vcp_fuzz(export_folder cli/export_folder.cpp "${CMAKE_SOURCE_DIR}/src/cli/exports/manifest.cpp"
         "${CMAKE_SOURCE_DIR}/src/cli/exports/claims.cpp" "${CMAKE_SOURCE_DIR}/src/cli/base/json/exact.cpp"
         LINKS vcp::log vcp::model vcp::terminal nlohmann_json::nlohmann_json)
vcp_fuzz(exec_journal cli/exec_journal.cpp "${CMAKE_SOURCE_DIR}/src/cli/exec/journal.cpp"
         "${CMAKE_SOURCE_DIR}/src/cli/exec/path_rules.cpp" LINKS vcp::base)
vcp_fuzz(frames cli/frames.cpp "${CMAKE_SOURCE_DIR}/src/cli/sets/frames.cpp" LINKS vcp::base)
vcp_fuzz(squeue squeue.cpp "${CMAKE_SOURCE_DIR}/src/cli/launch/slurm_jobs.cpp"
         "${CMAKE_SOURCE_DIR}/src/cli/launch/slurm_limits.cpp" LINKS vcp::base)
vcp_fuzz(mesh_identity mesh_identity.cpp "${CMAKE_SOURCE_DIR}/src/server/daemon/identity/formats.cpp"
         LINKS vcp::log fmt::fmt)
set(authority "${CMAKE_SOURCE_DIR}/src/server/daemon/authority")
vcp_fuzz(authority_keys authority_keys.cpp "${authority}/authority_keys.cpp"
         "${authority}/certificates.cpp" "${authority}/server_names.cpp"
         "${CMAKE_SOURCE_DIR}/src/server/daemon/identity/formats.cpp"
         LINKS vcp::client vcp::http vcp::log fmt::fmt OpenSSL::Crypto)

if(TARGET fuzz_http)
  foreach(name csv exec_journal export_folder frames model_outline placeholders python_imports result_record squeue)
    target_include_directories(fuzz_${name} PRIVATE "${CMAKE_SOURCE_DIR}/src/cli")
  endforeach()
  target_include_directories(fuzz_mesh_identity PRIVATE "${CMAKE_SOURCE_DIR}/src/server")
  target_include_directories(fuzz_authority_keys PRIVATE "${CMAKE_SOURCE_DIR}/src/server")
  target_include_directories(fuzz_load PRIVATE "${CMAKE_SOURCE_DIR}/src/load")
  target_include_directories(fuzz_s3 PRIVATE "${CMAKE_SOURCE_DIR}/src/client")
  target_include_directories(fuzz_gzip PRIVATE "${CMAKE_SOURCE_DIR}/src/node")
  target_include_directories(fuzz_invitation PRIVATE "${CMAKE_SOURCE_DIR}/src/node")
  target_include_directories(fuzz_slurm PRIVATE "${CMAKE_SOURCE_DIR}/src/node")
  target_include_directories(fuzz_http PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/http")
  target_include_directories(fuzz_ndjson PRIVATE "${CMAKE_SOURCE_DIR}/src/server"
                                                 "${CMAKE_SOURCE_DIR}/tests")
  target_include_directories(fuzz_commit_log PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/store")
  target_include_directories(fuzz_log_tail PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/store"
                                                   "${CMAKE_SOURCE_DIR}/tests")
  target_include_directories(fuzz_circom_inputs PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/circom")
  target_include_directories(fuzz_fl_job PRIVATE "${CMAKE_SOURCE_DIR}/src/server")
  target_include_directories(fuzz_submission PRIVATE "${CMAKE_SOURCE_DIR}/src/server")
endif()

if(VCP_WITH_POSTGRESQL)
  vcp_fuzz(database_url lib/database_url.cpp LINKS vcp::store)
  if(TARGET fuzz_database_url)
    target_include_directories(fuzz_database_url PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/store")
  endif()
endif()

# The inference program's parsers are in Rust, and rustc adds the counters that libFuzzer reads.
if(VCP_SANITIZE MATCHES "fuzzer")
  find_program(CARGO_EXECUTABLE cargo PATHS "$ENV{HOME}/.cargo/bin" REQUIRED)
  set(crate "${PROJECT_SOURCE_DIR}/clients/inference")
  set(program "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/fuzz_recordings")
  file(GLOB sources CONFIGURE_DEPENDS "${crate}/Cargo.*" "${crate}/fuzz/*" "${crate}/src/speech/*.rs")
  set(counters level=4 inline-8bit-counters pc-table trace-compares)
  list(TRANSFORM counters PREPEND -Cllvm-args=-sanitizer-coverage-)
  add_custom_command(
    OUTPUT "${program}"
    COMMAND "${CARGO_EXECUTABLE}" rustc --quiet --locked --manifest-path "${crate}/fuzz/Cargo.toml"
            --target-dir cargo -- -Copt-level=1 -Cdebug-assertions -Cpasses=sancov-module ${counters}
    COMMAND "${CMAKE_CXX_COMPILER}" -fsanitize=fuzzer cargo/debug/libfuzz_recordings.a
            -Wl,--undefined=LLVMFuzzerTestOneInput -o "${program}"
    DEPENDS ${sources})
  add_custom_target(fuzz_recordings DEPENDS "${program}")
  add_dependencies(fuzz_targets fuzz_recordings)
endif()

# SPDX-License-Identifier: Apache-2.0
# vcp prepares Python packages with the Python client's code, and works without that being installed.
set(bundler __init__.py archive.py bundle.py command.py loader.py repairs.py resolver.py run_pip.py)
list(TRANSFORM bundler PREPEND packages/)
list(APPEND bundler interpreter.py base/errors.py base/released_words.py base/shared_lists.json
     base/shared_lists.py)
set(client "${PROJECT_SOURCE_DIR}/clients/python/src/ambient_vcp")
list(TRANSFORM bundler PREPEND "${client}/")
vcp_embed(bundler_files HEADER_IN tasks/scripts NAMESPACE vcp::cli TYPE BundlerFile PREFIX vcp_bundler/
          BASE "${client}" FILES ${bundler})
vcp_embed(shared_files HEADER_IN base NAMESPACE vcp::cli TYPE SharedFile
          FILES "${client}/base/shared_lists.json" "${client}/models/model_files.json"
                "${client}/tasks/advice.json")

vcp_program(vcp FOLDERS . LINKS vcp::circom vcp::client vcp::config vcp::log vcp::node vcp::terminal vcp::wasm
                                vcp::rounds vcp::wasm2r1cs vcp::zk CLI11::CLI11 nlohmann_json::nlohmann_json
                                spdlog::spdlog vcp_bundler_files vcp_shared_files)
vcp_parts_run_rarely(vcp exec/ commands/exec)

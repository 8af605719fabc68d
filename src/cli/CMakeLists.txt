# SPDX-License-Identifier: Apache-2.0
# vcp prepares Python packages with the Python client's code, and works without that being installed.
set(bundler __init__.py archive.py bundle.py command.py loader.py resolver.py run_pip.py)
list(TRANSFORM bundler PREPEND packages/)
list(APPEND bundler interpreter.py base/errors.py base/released_words.py)
set(client "${PROJECT_SOURCE_DIR}/clients/python/src/ambient_vcp")
list(TRANSFORM bundler PREPEND "${client}/")
vcp_embed(bundler_files HEADER_IN tasks/scripts NAMESPACE vcp::cli TYPE BundlerFile PREFIX vcp_bundler/
          BASE "${client}" FILES ${bundler})
vcp_embed(advice_files HEADER_IN tasks NAMESPACE vcp::cli TYPE AdviceFile PREFIX tasks/
          FILES "${client}/tasks/advice.json")
vcp_embed(layout_files HEADER_IN models/finding NAMESPACE vcp::cli TYPE LayoutFile PREFIX models/
          FILES "${PROJECT_SOURCE_DIR}/clients/python/src/ambient_vcp/models/model_files.json")

vcp_program(vcp FOLDERS . LINKS vcp::circom vcp::client vcp::config vcp::log vcp::node vcp::terminal vcp::wasm
                                vcp::rounds vcp::wasm2r1cs vcp::zk CLI11::CLI11 nlohmann_json::nlohmann_json
                                vcp_advice_files vcp_bundler_files vcp_layout_files)

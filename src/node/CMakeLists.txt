# SPDX-License-Identifier: Apache-2.0
vcp_module(
  node
  EXCLUDES "/(main\\.cpp|program/.*)$"
  LINKS base model zk wasm circom client
  PRIVATE spdlog::spdlog)

vcp_program(vcp-node FOLDERS program LINKS vcp::node vcp::config vcp::service vcp::terminal CLI11::CLI11
                                         nlohmann_json::nlohmann_json)

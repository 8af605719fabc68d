# SPDX-License-Identifier: Apache-2.0
vcp_module(
  node
  EXCLUDES "/(main\\.cpp|join/.*|program/.*)$"
  LINKS base model zk wasm circom client
  PRIVATE PkgConfig::ZLIB spdlog::spdlog)

vcp_embed(embedded_units HEADER_IN join NAMESPACE vcp::node TYPE EmbeddedUnit
          FILES "${PROJECT_SOURCE_DIR}/deploy/systemd/vcp-node.service")

vcp_program(vcp-node FOLDERS join program LINKS vcp::node vcp::config vcp::service vcp::terminal CLI11::CLI11
                                              nlohmann_json::nlohmann_json vcp_embedded_units)
target_compile_definitions(vcp-node PRIVATE VCP_WITH_SYSTEMD=$<BOOL:${VCP_WITH_SYSTEMD}>)
vcp_runs_rarely(vcp-node)

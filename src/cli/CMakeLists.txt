# SPDX-License-Identifier: Apache-2.0
vcp_program(vcp FOLDERS . LINKS vcp::circom vcp::client vcp::config vcp::log vcp::node vcp::terminal vcp::wasm
                                vcp::wasm2r1cs vcp::zk CLI11::CLI11 nlohmann_json::nlohmann_json)

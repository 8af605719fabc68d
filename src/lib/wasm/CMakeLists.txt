# SPDX-License-Identifier: Apache-2.0
find_package(Wasmtime REQUIRED)

vcp_module(
  wasm
  LINKS base
  PRIVATE PkgConfig::SODIUM Wasmtime::Wasmtime spdlog::spdlog)
target_compile_definitions(vcp_wasm PRIVATE VCP_WASMTIME_VERSION="${Wasmtime_VERSION}"
                                            VCP_SANITIZED=${VCP_SANITIZED})

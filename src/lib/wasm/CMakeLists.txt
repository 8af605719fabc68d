# SPDX-License-Identifier: Apache-2.0
vcp_module(
  wasm
  EXCLUDES "^/browser/"
  LINKS base
  PRIVATE PkgConfig::SODIUM Wasmtime::Wasmtime spdlog::spdlog)
target_compile_definitions(vcp_wasm PRIVATE VCP_WASMTIME_VERSION="${Wasmtime_VERSION}"
                                            VCP_SANITIZED=${VCP_SANITIZED})

# The matrix kernels are optimised in every configuration, and fuse only the operations that they
# name. Each file is compiled by itself, for its own instruction set.
set(kernel_options -O2 -ffp-contract=off)
set_source_files_properties(matrix/product.cpp matrix/kernels/integer_fma.cpp
                            matrix/kernels/neon.cpp matrix/kernels/portable.cpp
                            PROPERTIES COMPILE_OPTIONS "${kernel_options}")
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  set_source_files_properties(matrix/kernels/avx2.cpp
                              PROPERTIES COMPILE_OPTIONS "${kernel_options};-mavx2;-mfma")
  set_source_files_properties(matrix/kernels/avx512.cpp
                              PROPERTIES COMPILE_OPTIONS "${kernel_options};-mavx512f")
endif()

add_subdirectory(browser)

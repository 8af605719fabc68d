# SPDX-License-Identifier: Apache-2.0
# Ninja builds in this order, so the largest come first, and no core is idle at the end.
foreach(folder support sim server scheduler node cli lib/base lib/config lib/http lib/store lib/tlog lib/fl
               lib/zk lib/wasm lib/circom lib/wasm2r1cs model rounds client load fuzz e2e)
  add_subdirectory(${folder})
endforeach()

# Files that no program of this build has. These targets let the compiler and clang-tidy see them.
add_library(consumer OBJECT EXCLUDE_FROM_ALL consumer/main.cpp)
target_link_libraries(consumer PRIVATE vcp::client vcp::zk vcp::log)
add_library(toolchain_parts OBJECT EXCLUDE_FROM_ALL e2e/toolchain/throwing.cpp ../clients/c/runtime/start.cpp)
target_compile_options(toolchain_parts PRIVATE -Wno-attributes)  # Exports exist only in WebAssembly.
add_library(store_without_postgresql OBJECT EXCLUDE_FROM_ALL ../src/lib/store/postgresql/not_built.cpp)
target_include_directories(store_without_postgresql PRIVATE ../src/lib/store)
target_link_libraries(store_without_postgresql PRIVATE vcp::store)
if(VCP_WITH_SYSTEMD)
  add_library(release_parts OBJECT EXCLUDE_FROM_ALL ../deploy/release/sd_daemon.cpp
                                                    ../deploy/release/older_glibc.cpp
                                                    ../deploy/release/static_glibc.cpp)
endif()

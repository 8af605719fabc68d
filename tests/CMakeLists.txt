# SPDX-License-Identifier: Apache-2.0
foreach(module support base zk wasm circom circuit fl log mesh store coordinator sim protocol http api_unit
               client agent fuzz api)
  add_subdirectory(${module})
endforeach()

# Files that no program of this build has. These targets let the compiler and clang-tidy see them.
add_library(consumer OBJECT EXCLUDE_FROM_ALL consumer/main.cpp)
target_link_libraries(consumer PRIVATE vcp::client vcp::zk vcp::log)
add_library(store_without_postgresql OBJECT EXCLUDE_FROM_ALL ../src/store/postgresql/not_built.cpp)
target_include_directories(store_without_postgresql PRIVATE ../src/store)
target_link_libraries(store_without_postgresql PRIVATE vcp::store)

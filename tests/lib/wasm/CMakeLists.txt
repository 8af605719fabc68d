# SPDX-License-Identifier: Apache-2.0
vcp_test(
  wasm
  main.cpp
  sandbox.cpp
  command.cpp
  data_directory.cpp
  run/assembly_script_test.cpp
  files/ancestry_test.cpp
  files/beneath_test.cpp
  compile/cache_test.cpp
  compile/compiler_test.cpp
  compile/installed_code_test.cpp
  memory/memory_image_test.cpp
  run/call_depth_test.cpp
  run/unpaid_work_test.cpp
  run/determinism_test.cpp
  wasi/escape_test.cpp
  run/exceptions_test.cpp
  run/execute_test.cpp
  files/file_tree_test.cpp
  files/writable_file_test.cpp
  wasi/files_test.cpp
  run/gas_test.cpp
  run/hostile_test.cpp
  decode/inspect_test.cpp
  matrix/arguments_test.cpp
  matrix/import_test.cpp
  matrix/product_test.cpp
  matrix/rounding_test.cpp
  wasi/own_files_test.cpp
  run/scalar_test.cpp
  wasi/scratch_test.cpp
  run/session_test.cpp
  state/host_state_test.cpp
  state/stretch_test.cpp
  wasi/wasi_test.cpp)
target_link_libraries(test_wasm PRIVATE Wasmtime::Wasmtime)
target_compile_definitions(test_wasm PRIVATE VCP_SANITIZED=${VCP_SANITIZED})

# These count machine instructions by single steps, which sanitizers do not survive.
# They are a target in every preset, so that clang-tidy sees them.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  add_library(wasm_counted_tests OBJECT EXCLUDE_FROM_ALL instruction_count.cpp files/counted_work_test.cpp
                                                         run/counted_work_test.cpp)
  target_link_libraries(wasm_counted_tests PRIVATE vcp::wasm vcp_test_main)
  target_include_directories(wasm_counted_tests PRIVATE "$<TARGET_PROPERTY:test_wasm,INCLUDE_DIRECTORIES>")
  if(NOT VCP_SANITIZED)
    target_link_libraries(test_wasm PRIVATE wasm_counted_tests)
  endif()
endif()

# Under a limit on the address space, memories have the compact layout. Sanitizers cannot run there.
if(NOT VCP_SANITIZED)
  add_test(NAME unit.wasm_compact
           COMMAND sh -c "ulimit -v 8000000 && exec \"$@\"" sh $<TARGET_FILE:test_wasm> --gtest_brief=1
                   --gtest_filter=-*Compiler.*:Cache.*:*Inspect*:*FileTree*:HostState.*:MatrixProduct*:MatrixRounding*:Counted*)
  set_tests_properties(unit.wasm_compact PROPERTIES TIMEOUT ${VCP_UNIT_TIMEOUT} LABELS unit)
endif()

vcp_test_program(wasi_suite LONG LINKS vcp::wasm
                 SOURCES main.cpp sandbox.cpp command.cpp data_directory.cpp wasi/wasi_suite_test.cpp)
target_include_directories(test_wasi_suite PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/wasm")

if(NOT TARGET examples)
  vcp_missing_test(wasm.examples "the examples need clang and wasi-libc: see examples/build")
else()
  target_sources(test_wasm PRIVATE examples_test.cpp)
  add_dependencies(test_wasm examples)

  # A program that reads files as C programs do.
  set(program "${CMAKE_CURRENT_BINARY_DIR}/columns.wasm")
  add_custom_command(
    OUTPUT "${program}"
    COMMAND "${WASM_CLANG}" --target=wasm32-wasi -O2 -s -Wall -Wextra -Werror -o "${program}"
            "${CMAKE_CURRENT_SOURCE_DIR}/columns.c"
    DEPENDS columns.c
    VERBATIM)
  target_sources(test_wasm PRIVATE wasi/libc_test.cpp "${program}")
endif()

vcp_fuzz(wasm_module ../../fuzz/lib/wasm_module.cpp LINKS vcp::wasm)
if(TARGET fuzz_wasm_module)
  target_include_directories(fuzz_wasm_module PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/wasm")
endif()

vcp_fuzz(code_file ../../fuzz/code_file.cpp LINKS vcp::wasm Wasmtime::Wasmtime)
if(TARGET fuzz_code_file)
  target_include_directories(fuzz_code_file PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/wasm")
endif()

vcp_fuzz(matrix_arguments ../../fuzz/lib/matrix_arguments.cpp LINKS vcp::wasm)
if(TARGET fuzz_matrix_arguments)
  target_include_directories(fuzz_matrix_arguments PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/wasm"
                                                           "${CMAKE_SOURCE_DIR}/tests")
endif()

vcp_fuzz(wasm_state ../../fuzz/lib/wasm_state.cpp LINKS vcp::wasm)
if(TARGET fuzz_wasm_state)
  target_include_directories(fuzz_wasm_state PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/wasm"
                                                     "${CMAKE_SOURCE_DIR}/tests")
endif()

add_subdirectory(rewrite)

# SPDX-License-Identifier: Apache-2.0
# Modules are compiled as in the tests of wasm, whose main and sandbox these share.
vcp_test(
  circuit
  ../wasm/main.cpp
  ../wasm/sandbox.cpp
  simulated.cpp
  random_module.cpp
  calls.cpp
  expression.cpp
  call_test.cpp
  compile_test.cpp
  guarded_module.cpp
  inference_test.cpp
  instructions_test.cpp
  programs_test.cpp
  range_test.cpp
  random_test.cpp)
target_link_libraries(test_circuit PRIVATE vcp::circom)

# Ordinary C, as clang compiles it at each level of optimisation. Without clang, the tests fail.
set(programs "${CMAKE_CURRENT_BINARY_DIR}/programs")
target_compile_definitions(test_circuit PRIVATE VCP_CIRCUIT_PROGRAMS="${programs}")
if(WASM_CLANG)
  add_custom_command(
    OUTPUT "${programs}/numbers-O2.wasm"
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/programs/build" "${WASM_CLANG}" "${programs}"
    DEPENDS programs/build programs/bytes.c programs/numbers.c
    COMMENT "Building the C programs of the circuit tests"
    VERBATIM)
  add_custom_target(circuit_programs DEPENDS "${programs}/numbers-O2.wasm")
  add_dependencies(test_circuit circuit_programs)
endif()

vcp_test_program(wasm_suite LONG LINKS vcp::circuit vcp::circom
                 SOURCES ../wasm/main.cpp ../wasm/sandbox.cpp simulated.cpp calls.cpp expression.cpp
                         wasm_suite_test.cpp)
target_include_directories(test_wasm_suite PRIVATE "${CMAKE_SOURCE_DIR}/src/circuit")

if(VCP_SANITIZE MATCHES "fuzzer")
  find_package(Wasmtime REQUIRED)
  vcp_fuzz(circuit ../fuzz/circuit.cpp LINKS vcp::circuit Wasmtime::Wasmtime)
  target_include_directories(fuzz_circuit PRIVATE "${CMAKE_SOURCE_DIR}/src/circuit")
endif()

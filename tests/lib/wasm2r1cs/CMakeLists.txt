# SPDX-License-Identifier: Apache-2.0
# Modules are compiled as in the tests of wasm, whose main and sandbox these share.
vcp_test(
  wasm2r1cs
  ../wasm/main.cpp
  ../wasm/sandbox.cpp
  simulated.cpp
  random_module.cpp
  calls.cpp
  expression.cpp
  call_test.cpp
  compile_test.cpp
  guarded_module.cpp
  r1cs/inference_test.cpp
  symbolic/instructions_test.cpp
  symbolic/range_test.cpp
  random_test.cpp)
target_link_libraries(test_wasm2r1cs PRIVATE vcp::circom)

# Ordinary C, as clang compiles it at each level of optimisation.
set(programs "${CMAKE_CURRENT_BINARY_DIR}/programs")
if(WASM_CLANG)
  add_custom_command(
    OUTPUT "${programs}/numbers-O2.wasm"
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/programs/build" "${WASM_CLANG}" "${programs}"
    DEPENDS programs/build programs/bytes.c programs/numbers.c
    COMMENT "Building the C programs of the circuit tests"
    VERBATIM)
  add_custom_target(circuit_programs DEPENDS "${programs}/numbers-O2.wasm")
  add_dependencies(test_wasm2r1cs circuit_programs)
  target_sources(test_wasm2r1cs PRIVATE programs_test.cpp)
else()
  vcp_missing_test(wasm2r1cs.programs "the C programs need clang and wasi-libc")
endif()

vcp_test_program(wasm_suite LONG LINKS vcp::wasm2r1cs vcp::circom
                 SOURCES ../wasm/main.cpp ../wasm/sandbox.cpp simulated.cpp calls.cpp expression.cpp
                         wasm_suite_test.cpp)
target_include_directories(test_wasm_suite PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/wasm2r1cs")

if(VCP_SANITIZE MATCHES "fuzzer")
  vcp_fuzz(circuit ../../fuzz/lib/circuit.cpp LINKS vcp::wasm2r1cs Wasmtime::Wasmtime)
  target_include_directories(fuzz_circuit PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/wasm2r1cs")
endif()

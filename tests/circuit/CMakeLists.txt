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
  instructions_test.cpp
  random_test.cpp)
target_link_libraries(test_circuit PRIVATE vcp::circom)

vcp_test_program(wasm_suite LONG LINKS vcp::circuit vcp::circom
                 SOURCES ../wasm/main.cpp ../wasm/sandbox.cpp simulated.cpp calls.cpp expression.cpp
                         wasm_suite_test.cpp)
target_include_directories(test_wasm_suite PRIVATE "${CMAKE_SOURCE_DIR}/src/circuit")

if(VCP_SANITIZE MATCHES "fuzzer")
  find_package(Wasmtime REQUIRED)
  vcp_fuzz(circuit ../fuzz/circuit.cpp LINKS vcp::circuit Wasmtime::Wasmtime)
  target_include_directories(fuzz_circuit PRIVATE "${CMAKE_SOURCE_DIR}/src/circuit")
endif()

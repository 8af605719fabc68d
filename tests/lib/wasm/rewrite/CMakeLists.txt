# SPDX-License-Identifier: Apache-2.0
# These tests compare the rewriting pass with an oracle: Wasmtime's own fuel and NaN pass.
file(GLOB oracle_sources CONFIGURE_DEPENDS oracle/*.cpp)
add_library(wasm_oracle OBJECT ../main.cpp ../sandbox.cpp ${oracle_sources})
target_link_libraries(wasm_oracle PUBLIC vcp::wasm Wasmtime::Wasmtime vcp_test_main)
target_include_directories(wasm_oracle PUBLIC "${CMAKE_SOURCE_DIR}/src/lib/wasm")
vcp_runs_rarely(wasm_oracle)

vcp_test_program(wasm_rewrite LINKS wasm_oracle
                 SOURCES anchors_test.cpp browser_test.cpp floats_test.cpp instantiation_test.cpp
                         isolation_test.cpp metering_test.cpp pausing_test.cpp)
# Without the examples, the entry wasm.examples fails.
if(TARGET examples)
  target_sources(test_wasm_rewrite PRIVATE examples_test.cpp)
  add_dependencies(test_wasm_rewrite examples)
endif()

vcp_test_program(rewrite_suite LONG LINKS wasm_oracle
                 SOURCES ../../wasm2r1cs/expression.cpp generated_suite_test.cpp runtimes_suite_test.cpp
                         spec_suite_test.cpp)

vcp_fuzz(machine_state ../../../fuzz/lib/machine_state.cpp LINKS vcp::wasm Wasmtime::Wasmtime)
vcp_fuzz(wasm_rewrite ../../../fuzz/lib/wasm_rewrite.cpp oracle/encoding.cpp LINKS vcp::wasm Wasmtime::Wasmtime)
if(TARGET fuzz_wasm_rewrite)
  target_include_directories(fuzz_machine_state PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/wasm")
  target_include_directories(fuzz_wasm_rewrite PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/wasm"
                                                       "${CMAKE_SOURCE_DIR}/tests")
endif()

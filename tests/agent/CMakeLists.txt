# SPDX-License-Identifier: Apache-2.0
# Witness generators are compiled as in the tests of wasm, whose main and sandbox these share.
vcp_test(
  agent
  ../wasm/main.cpp
  ../wasm/sandbox.cpp
  agent_test.cpp
  breaker_test.cpp
  deadline_test.cpp
  disk_cache_test.cpp
  http_link_test.cpp
  ledger_test.cpp
  look_ahead_test.cpp
  machine_test.cpp
  prove_test.cpp
  schedule_test.cpp
  sensors_test.cpp
  train_test.cpp
  wire_test.cpp)
target_compile_definitions(test_agent
                           PRIVATE VCP_ZK_DATA_DIRECTORY="${CMAKE_SOURCE_DIR}/tests/zk/data")

# SPDX-License-Identifier: Apache-2.0
vcp_test(
  coordinator
  binding_test.cpp
  clock_test.cpp
  contents_test.cpp
  coordinator_test.cpp
  deletion_test.cpp
  event_log_test.cpp
  failure_test.cpp
  gate_test.cpp
  handover_test.cpp
  history_test.cpp
  idempotency_test.cpp
  node_changes_test.cpp
  receipt_log_test.cpp
  records_test.cpp
  reopening_test.cpp
  rerun_test.cpp
  restored_test.cpp
  retention_test.cpp
  reuse_test.cpp
  stored_records_test.cpp
  views_test.cpp
  waiting_test.cpp
  "${CMAKE_SOURCE_DIR}/src/apps/daemon/node_changes.cpp")
target_compile_definitions(test_coordinator
                           PRIVATE VCP_RECORDS_DIRECTORY="${CMAKE_CURRENT_SOURCE_DIR}/records")
target_include_directories(test_coordinator PRIVATE "${CMAKE_SOURCE_DIR}/src/apps")
target_link_libraries(test_coordinator PRIVATE spdlog::spdlog)

# SPDX-License-Identifier: Apache-2.0
vcp_test(
  log
  canonical_json_test.cpp
  checkpoint_test.cpp
  cosignature_test.cpp
  merkle_test.cpp
  monitor_test.cpp
  note_test.cpp
  receipt_check_test.cpp
  receipt_test.cpp
  tile_test.cpp
  tree_test.cpp)
target_link_libraries(test_log PRIVATE nlohmann_json::nlohmann_json)

# Clients that are not ours, written in Go: see peers/run.
add_executable(log_sample peers/sample.cpp)
target_link_libraries(log_sample PRIVATE vcp::log)
add_test(NAME log.peers COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/peers/run" $<TARGET_FILE:log_sample>)
set_tests_properties(log.peers PROPERTIES LABELS slow TIMEOUT 1800)

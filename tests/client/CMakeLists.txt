# SPDX-License-Identifier: Apache-2.0
set(cli "${CMAKE_SOURCE_DIR}/src/apps/cli")
vcp_test(
  client
  activity_test.cpp
  answer_test.cpp
  api_test.cpp
  backoff_test.cpp
  cli_test.cpp
  connecting_test.cpp
  csv_values_test.cpp
  failover_test.cpp
  http_test.cpp
  proxy_test.cpp
  sweep_test.cpp
  token_test.cpp
  url_test.cpp
  "${cli}/at_signal.cpp"
  "${cli}/completion.cpp"
  "${cli}/csv.cpp"
  "${cli}/csv_values.cpp"
  "${cli}/curve.cpp"
  "${cli}/fields.cpp"
  "${cli}/files.cpp"
  "${cli}/id_kinds.cpp"
  "${cli}/output_file.cpp"
  "${cli}/progress.cpp"
  "${cli}/submission.cpp"
  "${cli}/sweep.cpp"
  "${cli}/table.cpp"
  "${cli}/terminal.cpp"
  "${CMAKE_SOURCE_DIR}/src/apps/node/activity.cpp")
target_include_directories(test_client PRIVATE "${CMAKE_SOURCE_DIR}/src/apps")
target_link_libraries(test_client PRIVATE CLI11::CLI11)

# SPDX-License-Identifier: Apache-2.0
vcp_test(
  base
  append_test.cpp
  cgroup_test.cpp
  check_test.cpp
  config_test.cpp
  encoding_test.cpp
  file_list_test.cpp
  hash_test.cpp
  http_date_test.cpp
  id_sequence_test.cpp
  ids_test.cpp
  json_property_test.cpp
  json_reader_test.cpp
  json_writer_test.cpp
  kept_log_test.cpp
  plain_text_test.cpp
  random_test.cpp
  result_test.cpp
  scan_test.cpp
  signature_test.cpp
  tar_test.cpp
  text_test.cpp
  time_test.cpp
  utf8_text_test.cpp)
target_link_libraries(test_base PRIVATE vcp::config CLI11::CLI11 nlohmann_json::nlohmann_json)

# SPDX-License-Identifier: Apache-2.0
vcp_test(
  http
  body_test.cpp
  client.cpp
  conditions_test.cpp
  drain_test.cpp
  field_rules_test.cpp
  fixture.cpp
  limiter_test.cpp
  open_requests_test.cpp
  plain_head_test.cpp
  problem_test.cpp
  range_test.cpp
  request_parser_test.cpp
  response_head_test.cpp
  router_test.cpp
  server_test.cpp
  slow_client_test.cpp
  stream_test.cpp
  target_test.cpp
  tls_test.cpp
  token_hash_test.cpp)
target_link_libraries(test_http PRIVATE OpenSSL::SSL)

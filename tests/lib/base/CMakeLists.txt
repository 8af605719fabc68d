# SPDX-License-Identifier: Apache-2.0
vcp_test(base)
target_link_libraries(test_base PRIVATE nlohmann_json::nlohmann_json)
target_compile_definitions(
  test_base PRIVATE VCP_FAILURE_CAUSES="${CMAKE_CURRENT_SOURCE_DIR}/text/failure_causes.json")

# SPDX-License-Identifier: Apache-2.0
vcp_test(base)
target_link_libraries(test_base PRIVATE nlohmann_json::nlohmann_json)

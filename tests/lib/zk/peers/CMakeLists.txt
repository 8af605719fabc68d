# SPDX-License-Identifier: Apache-2.0
# Checks the cases that the peers print; tests/lib/zk/peers/run builds it and them. Not part of `all`.
add_executable(zk_peer_cases EXCLUDE_FROM_ALL check_cases.cpp)
target_include_directories(zk_peer_cases PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/zk")
target_link_libraries(zk_peer_cases PRIVATE vcp::zk nlohmann_json::nlohmann_json)

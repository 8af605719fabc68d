# SPDX-License-Identifier: Apache-2.0
# Witness generators are compiled as in the tests of wasm, whose main and sandbox these share.
vcp_test(node)
target_sources(test_node PRIVATE ../lib/wasm/main.cpp ../lib/wasm/sandbox.cpp
                                 "${CMAKE_SOURCE_DIR}/src/node/program/activity.cpp")
target_link_libraries(test_node PRIVATE nlohmann_json::nlohmann_json)

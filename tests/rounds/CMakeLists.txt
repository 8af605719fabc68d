# SPDX-License-Identifier: Apache-2.0
vcp_test(rounds)
target_include_directories(test_rounds PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/fl")

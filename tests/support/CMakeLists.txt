# SPDX-License-Identifier: Apache-2.0
# main.cpp stays an object of its own, so that a test program can bring another main function.
add_library(vcp_test_main STATIC main.cpp paths.cpp run_tests.cpp)
set_target_properties(vcp_test_main PROPERTIES UNITY_BUILD OFF)
target_include_directories(vcp_test_main PUBLIC "${CMAKE_SOURCE_DIR}/tests")
set_property(SOURCE paths.cpp PROPERTY COMPILE_DEFINITIONS VCP_BUILD_DIRECTORY="${CMAKE_BINARY_DIR}"
                                                           VCP_TESTS_DIRECTORY="${CMAKE_SOURCE_DIR}/tests")
# Some test helpers use assert.
target_compile_options(vcp_test_main PUBLIC -UNDEBUG)
target_link_libraries(vcp_test_main PUBLIC GTest::gtest GTest::gmock)

add_executable(forbidden_skip forbidden_skip.cpp)
target_link_libraries(forbidden_skip PRIVATE vcp_test_main)
add_test(NAME support.forbidden_skip COMMAND forbidden_skip)
set_tests_properties(support.forbidden_skip PROPERTIES WILL_FAIL ON)

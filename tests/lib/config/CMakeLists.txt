# SPDX-License-Identifier: Apache-2.0
vcp_test(config)
target_link_libraries(test_config PRIVATE CLI11::CLI11)

# SPDX-License-Identifier: Apache-2.0
vcp_test(http)
target_link_libraries(test_http PRIVATE OpenSSL::SSL)

# SPDX-License-Identifier: Apache-2.0
set(routes "/(rest|api|[a-z_]+/routes)/")

vcp_sources(sources EXCLUDES "${routes}")
vcp_test(server ${sources} "${CMAKE_SOURCE_DIR}/src/server/daemon/node_changes.cpp")
target_link_libraries(test_server PRIVATE spdlog::spdlog)

vcp_sources(sources INCLUDES "${routes}")
vcp_test(rest ${sources})

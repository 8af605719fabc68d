# SPDX-License-Identifier: Apache-2.0
add_library(vcp_systemd STATIC service/systemd.cpp)
target_compile_definitions(vcp_systemd PRIVATE VCP_WITH_SYSTEMD=$<BOOL:${VCP_WITH_SYSTEMD}>)
if(VCP_WITH_SYSTEMD)
  target_link_libraries(vcp_systemd PRIVATE PkgConfig::SYSTEMD)
endif()

file(GLOB_RECURSE daemon_sources CONFIGURE_DEPENDS daemon/*.cpp)
add_executable(vcpd vcpd.cpp ${daemon_sources} log/plain_formatter.cpp service/ownership.cpp)
target_include_directories(vcpd PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(vcpd PRIVATE vcp::api vcp::agent vcp::client vcp::config CLI11::CLI11 spdlog::spdlog
                                   vcp_systemd)
if(TARGET PkgConfig::TCMALLOC)
  target_link_libraries(vcpd PRIVATE PkgConfig::TCMALLOC)
endif()

add_executable(vcp-node vcp_node.cpp cli/fields.cpp cli/table.cpp cli/terminal.cpp log/plain_formatter.cpp
                        service/ownership.cpp node/activity.cpp
                        node/data_dir.cpp node/recorder.cpp node/serve.cpp node/settings.cpp node/status.cpp)
target_include_directories(vcp-node PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(vcp-node PRIVATE vcp::agent vcp::config CLI11::CLI11 spdlog::spdlog vcp_systemd)

file(GLOB cli_sources CONFIGURE_DEPENDS cli/*.cpp)
add_executable(vcp vcp.cpp ${cli_sources})
target_include_directories(vcp PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(vcp PRIVATE vcp::circom vcp::circuit vcp::client vcp::config vcp::agent vcp::log vcp::wasm vcp::zk
                                  CLI11::CLI11)

vcp_compile_quickly(vcpd vcp-node vcp)

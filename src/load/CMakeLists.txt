# SPDX-License-Identifier: Apache-2.0
vcp_module(load EXCLUDES "^/(main\\.cpp|program/)" LINKS client PUBLIC fmt::fmt PRIVATE OpenSSL::SSL OpenSSL::Crypto)

vcp_program(vcp-load FOLDERS program LINKS vcp::load vcp::config CLI11::CLI11)
vcp_runs_rarely(vcp-load)
# --login follows the rules of vcp.
target_sources(vcp-load PRIVATE ../cli/api/connection.cpp ../cli/api/login_file.cpp)
target_include_directories(vcp-load PRIVATE ../cli)

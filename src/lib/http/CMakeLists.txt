# SPDX-License-Identifier: Apache-2.0
vcp_module(
  http
  LINKS base
  PUBLIC Boost::headers Threads::Threads
  PRIVATE OpenSSL::SSL spdlog::spdlog)

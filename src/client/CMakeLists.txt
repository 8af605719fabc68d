# SPDX-License-Identifier: Apache-2.0
vcp_module(client
  LINKS base
  PUBLIC Boost::headers Threads::Threads
  PRIVATE CURL::libcurl OpenSSL::SSL OpenSSL::Crypto
  INSTALLS client.hpp)

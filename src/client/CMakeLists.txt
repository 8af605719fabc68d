# SPDX-License-Identifier: Apache-2.0
vcp_module(client
  SOURCES answer.cpp
          api.cpp
          backoff.cpp
          client.cpp
          connecting.cpp
          http.cpp
          lookout.cpp
          multi.cpp
          proxy.cpp
          resumption.cpp
          session.cpp
          tls_advice.cpp
          token.cpp
          transfer.cpp
          trust.cpp
          url.cpp
  LINKS base
  PUBLIC Boost::headers Threads::Threads
  PRIVATE CURL::libcurl OpenSSL::SSL OpenSSL::Crypto
  INSTALLS client.hpp)

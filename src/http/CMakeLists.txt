# SPDX-License-Identifier: Apache-2.0
vcp_module(
  http
  SOURCES access_log.cpp
          admission.cpp
          asio_ssl.cpp
          conditions.cpp
          connection.cpp
          connection_slow.cpp
          cors.cpp
          exchange.cpp
          field_rules.cpp
          grammar.cpp
          input.cpp
          limiter.cpp
          listener.cpp
          open_requests.cpp
          output.cpp
          plain_head.cpp
          plain_transport.cpp
          principal.cpp
          problem.cpp
          range.cpp
          request.cpp
          request_id.cpp
          request_parser.cpp
          response_head.cpp
          router.cpp
          server.cpp
          sweeper.cpp
          target.cpp
          tls_transport.cpp
          token_hash.cpp
  LINKS base
  PUBLIC Boost::headers Threads::Threads
  PRIVATE OpenSSL::SSL spdlog::spdlog)

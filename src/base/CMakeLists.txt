# SPDX-License-Identifier: Apache-2.0
vcp_module(
  base
  SOURCES cgroup.cpp
          check.cpp
          encoding.cpp
          file.cpp
          file_list.cpp
          hash.cpp
          http_date.cpp
          ids.cpp
          json_escape.cpp
          json_number.cpp
          json_parser.cpp
          json_value.cpp
          json_writer.cpp
          kept_log.cpp
          output.cpp
          plain_text.cpp
          random.cpp
          result.cpp
          signal.cpp
          signature.cpp
          tar.cpp
          text.cpp
          time.cpp
          utf8_text.cpp
  PUBLIC Boost::headers Threads::Threads
  PRIVATE OpenSSL::Crypto PkgConfig::SODIUM
  INSTALLS hash.hpp random.hpp result.hpp signature.hpp)

# Generate the release header in the same directory as the module's public headers.
file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/include/base/vcp/release.hpp"
     CONTENT "#define VCP_RELEASE \"@PROJECT_VERSION@\"\n" @ONLY)

if(PROJECT_IS_TOP_LEVEL)
  # Use a separate object file, so that a program that compiles Asio itself does not link it twice.
  target_sources(vcp_base PRIVATE asio.cpp)
  set_source_files_properties(asio.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  target_compile_definitions(vcp_base PUBLIC $<BUILD_INTERFACE:BOOST_ASIO_SEPARATE_COMPILATION>)

  # Only the programs read settings, so only they need these libraries.
  add_library(vcp_config STATIC arguments.cpp config.cpp nearest.cpp)
  add_library(vcp::config ALIAS vcp_config)
  target_link_libraries(vcp_config PUBLIC vcp::base PRIVATE CLI11::CLI11 PkgConfig::TOMLPLUSPLUS)
  vcp_compile_quickly(vcp_config)
endif()

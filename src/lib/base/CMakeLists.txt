# SPDX-License-Identifier: Apache-2.0
vcp_module(
  base
  EXCLUDES "/asio\\.cpp$"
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
endif()

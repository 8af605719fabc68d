# SPDX-License-Identifier: Apache-2.0
# find_package(AmbientVCP): the targets vcp::client, vcp::zk and vcp::log of an installed Ambient VCP.

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  set(AmbientVCP_FOUND FALSE)
  set(AmbientVCP_NOT_FOUND_MESSAGE "AmbientVCP needs GCC 16; name it in CXX, and configure with --fresh")
  return()
endif()

include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(Boost 1.81 CONFIG)
find_dependency(OpenSSL 3)
find_dependency(CURL 7.88)
find_dependency(PkgConfig)
pkg_check_modules(SODIUM QUIET IMPORTED_TARGET libsodium)
if(NOT SODIUM_FOUND)
  set(AmbientVCP_FOUND FALSE)
  set(AmbientVCP_NOT_FOUND_MESSAGE "AmbientVCP needs libsodium, which pkg-config does not find")
  return()
endif()
include("${CMAKE_CURRENT_LIST_DIR}/AmbientVCPTargets.cmake")

# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25...4.4) # Projects that fetch the libraries may keep their CMake.
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  cmake_minimum_required(VERSION 4.4)
  set(CMAKE_USER_MAKE_RULES_OVERRIDE "${CMAKE_SOURCE_DIR}/cmake/DefaultFlags.cmake")
endif()
if(CMAKE_CURRENT_SOURCE_DIR STREQUAL CMAKE_CURRENT_BINARY_DIR)
  message(FATAL_ERROR "Build in a folder of its own: remove CMakeCache.txt and CMakeFiles here, "
                      "then run `cmake -B build`.")
endif()

# The version stands in the Python package, which must also build when its folder is copied alone.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS clients/python/pyproject.toml)
file(STRINGS clients/python/pyproject.toml version_line REGEX "^version = ")
string(REGEX MATCH "[0-9]+\\.[0-9]+\\.[0-9]+" release "${version_line}")
project(ambient-vcp VERSION ${release} LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")

if(PROJECT_IS_TOP_LEVEL)
  option(BUILD_TESTING "Build tests and benchmarks; needs GoogleTest, Google Benchmark and Python" ON)
  option(VCP_WITH_POSTGRESQL "Let coordinators share a PostgreSQL database; needs libpq" ON)
  option(VCP_WITH_SYSTEMD "Report to systemd and install its units; needs libsystemd" ON)
  option(VCP_WITH_TCMALLOC "Link vcpd with the faster allocator of gperftools" ON)
  option(VCP_OPTIMISE_ALL "Also optimise code that runs rarely, as releases do" OFF)
  option(CMAKE_UNITY_BUILD "Compile the files of each target as one, which is much faster" ON)
  include(GNUInstallDirs)
endif()

include(Toolchain)    # language level, warnings, sanitizers, ccache
include(Dependencies) # every library from outside, found in one place
include(Optimisation) # vcp_runs_rarely(): less time to compile
include(Module)       # vcp_module(): one library for each module

if(NOT PROJECT_IS_TOP_LEVEL) # a project that has fetched it for its libraries
  foreach(folder lib/base lib/zk lib/tlog client)
    add_subdirectory(src/${folder})
  endforeach()
  return()
endif()

if(BUILD_TESTING)
  enable_testing()
  include(Testing) # vcp_test(), vcp_fuzz(), vcp_bench()
endif()
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")

# Lowest first; a module may link, and so include, only those above its line.
add_subdirectory(src/lib/base)
add_subdirectory(src/lib/config)
add_subdirectory(src/lib/terminal)
add_subdirectory(src/lib/service)
add_subdirectory(src/lib/http)
add_subdirectory(src/lib/store)
add_subdirectory(src/lib/tlog)
add_subdirectory(src/lib/fl)
add_subdirectory(src/lib/zk)
add_subdirectory(src/lib/wasm)
add_subdirectory(src/lib/circom)
add_subdirectory(src/lib/wasm2r1cs)
add_subdirectory(src/model)
add_subdirectory(src/rounds)
add_subdirectory(src/scheduler)
add_subdirectory(src/client)
add_subdirectory(src/node)
add_subdirectory(src/server)
add_subdirectory(src/cli)
add_subdirectory(src/load)
add_subdirectory(examples)
add_subdirectory(deploy)
if(BUILD_TESTING)
  add_subdirectory(tests)
  add_subdirectory(bench)
  add_subdirectory(bench/load)
endif()

include(Library) # find_package(AmbientVCP)
include(Package) # cpack -G DEB

# SPDX-License-Identifier: Apache-2.0
# A project that uses the libraries, as docs/reference/libraries.md shows it: from where they are installed, or with
# FETCH=DIRECTORY from their sources.
cmake_minimum_required(VERSION 3.25)
project(consumer LANGUAGES CXX)

if(FETCH)
  include(FetchContent)
  FetchContent_Declare(AmbientVCP SOURCE_DIR "${FETCH}")
  FetchContent_MakeAvailable(AmbientVCP)
else()
  find_package(AmbientVCP 0.2 REQUIRED)
endif()

add_executable(consumer main.cpp)
target_link_libraries(consumer PRIVATE vcp::client vcp::zk vcp::log)

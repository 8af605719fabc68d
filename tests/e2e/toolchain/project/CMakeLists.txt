# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25)
project(tiny C)

find_package(ZLIB REQUIRED)
find_package(Threads REQUIRED)
find_package(OpenSSL)
if(OpenSSL_FOUND)
  message(FATAL_ERROR "found a library of the machine")
endif()

find_path(own checksum.c PATHS "${PROJECT_SOURCE_DIR}" REQUIRED)
find_path(unnamed checksum.c)
if(unnamed)
  message(FATAL_ERROR "searched the project without being asked to")
endif()

add_compile_options(-fcommon)
add_executable(generate generate.c)
add_custom_command(OUTPUT config.h COMMAND generate config.h --no-input)
add_library(checksum SHARED checksum.c)
target_link_libraries(checksum ZLIB::ZLIB)
add_executable(program main.c config.h)
target_link_libraries(program checksum Threads::Threads)

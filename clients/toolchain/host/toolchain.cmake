# SPDX-License-Identifier: Apache-2.0
# vcp-build copies this into the folder with its tools.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR wasm64)
set(CMAKE_C_COMPILER "${CMAKE_CURRENT_LIST_DIR}/cc")
set(CMAKE_CXX_COMPILER "${CMAKE_CURRENT_LIST_DIR}/c++")
set(CMAKE_AR "${CMAKE_CURRENT_LIST_DIR}/ar" CACHE FILEPATH "")
set(CMAKE_RANLIB "${CMAKE_CURRENT_LIST_DIR}/ranlib" CACHE FILEPATH "")
set(CMAKE_STRIP "${CMAKE_CURRENT_LIST_DIR}/strip" CACHE FILEPATH "")
set(CMAKE_CROSSCOMPILING_EMULATOR "${CMAKE_CURRENT_LIST_DIR}/run-module")
set(CMAKE_SKIP_RPATH ON)

# The project may lie around the folder with its CMakeLists.txt, unless that is a place where native
# libraries are installed.
get_filename_component(vcp_project "${CMAKE_SOURCE_DIR}" DIRECTORY)
if(vcp_project MATCHES "^/(usr|usr/local|opt|home)?$" OR vcp_project STREQUAL "$ENV{HOME}")
  set(vcp_project "${CMAKE_SOURCE_DIR}")
endif()

# Find none of the machine's libraries, but those that the user built and names, the project's own
# files, and what ../vcp_build/packages.py offers.
file(REAL_PATH "${CMAKE_CURRENT_LIST_DIR}/sysroot" vcp_sysroot)
if(NOT vcp_packages) # CMake reads this file more than once.
  set(vcp_packages "${CMAKE_CURRENT_LIST_DIR}/packages")
  list(APPEND CMAKE_FIND_ROOT_PATH "${vcp_sysroot}" ${CMAKE_PREFIX_PATH})
  # These take the place of the prefix "/", with which every search would enter the project.
  list(APPEND CMAKE_SYSTEM_PREFIX_PATH ${CMAKE_FIND_ROOT_PATH})
  list(APPEND CMAKE_SYSTEM_IGNORE_PREFIX_PATH /)
  list(APPEND CMAKE_FIND_ROOT_PATH "${vcp_project}" "${CMAKE_BINARY_DIR}" "${vcp_packages}")
  string(REPLACE ":" ";" vcp_libraries "$ENV{VCP_BUILD_PREFIXES}")
  list(APPEND CMAKE_SYSTEM_PREFIX_PATH ${vcp_libraries})
  list(APPEND CMAKE_FIND_ROOT_PATH ${vcp_libraries})
  # CMake 3.25 looks for a package's description only in prefixes that are below a root.
  foreach(vcp_prefix IN LISTS CMAKE_PREFIX_PATH vcp_libraries)
    foreach(vcp_folder lib/cmake lib share/cmake share)
      list(APPEND CMAKE_SYSTEM_PREFIX_PATH "${vcp_prefix}/${vcp_folder}")
    endforeach()
  endforeach()
  if(IS_DIRECTORY "$ENV{VCP_BUILD_NOTES}") # The summary reads there what CMake did not find.
    file(APPEND "$ENV{VCP_BUILD_NOTES}/cmake" "${CMAKE_BINARY_DIR}\n")
  endif()
endif()
set(CMAKE_FIND_USE_PACKAGE_REGISTRY OFF)
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
foreach(kind LIBRARY INCLUDE PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()

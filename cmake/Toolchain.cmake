# SPDX-License-Identifier: Apache-2.0
# Language level, warnings, sanitizers and the compiler cache, for every target.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # There are none, and the scan defeats ccache and unity builds.
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
if(PROJECT_IS_TOP_LEVEL)
  # All libraries end in programs: their functions and thread-local variables are found directly.
  set(CMAKE_C_COMPILE_OPTIONS_PIC -fPIE)
  set(CMAKE_CXX_COMPILE_OPTIONS_PIC -fPIE)
  if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
    set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Debug, Release, RelWithDebInfo or MinSizeRel" FORCE)
    message(STATUS "No build type was given, so it is ${CMAKE_BUILD_TYPE}")
  endif()
  string(TOUPPER "${CMAKE_BUILD_TYPE}" _type)
  if(_type AND NOT _type STREQUAL "NONE" AND NOT CMAKE_CXX_FLAGS_${_type})
    message(WARNING "The build type ${CMAKE_BUILD_TYPE} is unknown, so nothing will be optimised.")
  endif()
endif()

include(Arithmetic) # This must come before any compile option is added.

# Objects are the same in whatever folder they were built, so that a second checkout finds what the
# first one compiled. A debugger finds the sources when it is started in the root of the checkout.
add_compile_options("-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.")
find_program(CCACHE ccache)
if(CCACHE AND NOT DEFINED CMAKE_CXX_COMPILER_LAUNCHER)
  set(_launcher "${CMAKE_COMMAND}" -E env "CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}" CCACHE_NOHASHDIR=1
                "${CCACHE}")
  set(CMAKE_C_COMPILER_LAUNCHER ${_launcher})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${_launcher})
endif()

add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Wold-style-cast
                    -Wcast-qual -Wunused -Woverloaded-virtual -Wimplicit-fallthrough)
# Clang checks the use of locks; see vcp/base/system/mutex.hpp.
add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,Clang>:-Wthread-safety>)
# VCP_TRY uses __COUNTER__, which every compiler has.
add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,Clang>:-Wno-c2y-extensions>)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC can take the frames of Asio's coroutines for mismatched, and the storage of a std::expected
  # for uninitialised.
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-Wno-mismatched-new-delete>
                      -Wno-maybe-uninitialized)
  # At -O3 it also sees overlapping copies in std::string that are not there.
  add_compile_options($<$<CONFIG:Release>:-Wno-restrict>)
  # GCC collects its garbage from 128 MiB on, which takes a tenth of its time and frees little.
  add_compile_options(--param=ggc-min-heapsize=1048576)
endif()

# A libstdc++ that was built for an old glibc, as conda-forge's is, measures timed waits by the wall
# clock, so setting that clock back would stall them. Only its headers need to know better.
include(CheckCXXSymbolExists)
check_cxx_symbol_exists(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT version VCP_WAITS_STEADILY)
if(NOT VCP_WAITS_STEADILY)
  check_cxx_symbol_exists(pthread_cond_clockwait pthread.h VCP_CAN_WAIT_STEADILY)
  if(VCP_CAN_WAIT_STEADILY)
    add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
  else()
    message(WARNING "This C library lacks pthread_cond_clockwait, which glibc has had since 2.30. "
                    "Setting the clock back will stall the programs for as long.")
  endif()
endif()

set(VCP_SANITIZE "" CACHE STRING "Sanitizers to build with, as for -fsanitize=")
set(VCP_SANITIZED 0) # for the few sources that must know
if(VCP_SANITIZE)
  set(VCP_SANITIZED 1)
  # Fuzz targets link libFuzzer's main themselves; everything else only carries its coverage.
  string(REPLACE "fuzzer" "fuzzer-no-link" VCP_SANITIZE_COMPILE "${VCP_SANITIZE}")
  add_compile_options(-fsanitize=${VCP_SANITIZE_COMPILE} -fno-sanitize-recover=all
                      -fno-omit-frame-pointer -O1 -g1) # -O0 is too slow for the black-box tests
  set(CMAKE_UNITY_BUILD ON)
  if(VCP_SANITIZE MATCHES "undefined")
    # A fifth of the time to compile, for what AddressSanitizer finds too (a null or too small object)
    # or what there is none of here (casts down a hierarchy).
    add_compile_options(-fno-sanitize=null,object-size,vptr)
  endif()
  add_link_options(-fsanitize=${VCP_SANITIZE_COMPILE})
else()
  add_compile_options(-fstack-protector-strong)
  if(PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # The programs must also start on a Debian whose C++ library is older than this compiler's.
    add_link_options($<$<LINK_LANGUAGE:CXX>:-static-libstdc++>)
    string(APPEND CMAKE_CXX_STANDARD_LIBRARIES " -lgcc") # std::format needs more than an old libgcc_s has.
  endif()
  if(NOT CMAKE_CXX_FLAGS MATCHES "_FORTIFY_SOURCE") # Distributions choose their own level.
    add_compile_options(
      "$<$<CONFIG:Release,RelWithDebInfo,MinSizeRel>:-U_FORTIFY_SOURCE;-D_FORTIFY_SOURCE=2>")
  endif()
endif()

option(VCP_COVERAGE "Count the lines that run, in the build's folder `profiles`; needs Clang" OFF)
if(VCP_COVERAGE)
  # Black-box tests kill their programs, so the counters are mapped to the file (%c) instead of being
  # written at the exit. All processes of one program share that file (%m).
  add_compile_options("-fprofile-instr-generate=${PROJECT_BINARY_DIR}/profiles/%m%c.profraw"
                      -fcoverage-mapping -fprofile-update=atomic -mllvm=-runtime-counter-relocation)
  add_link_options(-fprofile-instr-generate)
endif()

if(CMAKE_UNITY_BUILD)
  # The files of a target are compiled as one: they share their headers, which are most of the work.
  # Where they use a name for several things, the target has UNITY_BUILD off.
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
  add_compile_options(-Wno-shadow $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endif()

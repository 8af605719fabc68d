# SPDX-License-Identifier: Apache-2.0
# Every library from outside. docs/internals/dependencies.md says why each is here.

set(Boost_USE_STATIC_LIBS OFF)
find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED CONFIG)
find_package(OpenSSL 3 REQUIRED)
find_package(CURL 7.88 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
if(NOT PROJECT_IS_TOP_LEVEL)
  return() # the libraries need no more
endif()

find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)
find_package(prometheus-cpp REQUIRED CONFIG)
pkg_check_modules(TOMLPLUSPLUS REQUIRED IMPORTED_TARGET tomlplusplus)
pkg_check_modules(ROCKSDB REQUIRED IMPORTED_TARGET rocksdb)
pkg_check_modules(UTF8PROC REQUIRED IMPORTED_TARGET libutf8proc)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
message(STATUS "Using Boost ${Boost_VERSION} from ${Boost_DIR}")
message(STATUS "Using RocksDB ${ROCKSDB_VERSION} from ${ROCKSDB_LIBDIR}")

# Stops the configuration if a dependency is missing, and names the option that does without it.
function(_vcp_require found what option)
  if(NOT ${found})
    message(FATAL_ERROR "${what} was not found. Install it, or configure with -D${option}=OFF.")
  endif()
endfunction()

if(VCP_WITH_POSTGRESQL)
  pkg_check_modules(LIBPQ IMPORTED_TARGET libpq)
  _vcp_require(LIBPQ_FOUND libpq VCP_WITH_POSTGRESQL)
endif()
if(VCP_WITH_SYSTEMD)
  pkg_check_modules(SYSTEMD IMPORTED_TARGET libsystemd)
  _vcp_require(SYSTEMD_FOUND libsystemd VCP_WITH_SYSTEMD)
endif()
# Sanitizers bring an allocator of their own.
if(VCP_WITH_TCMALLOC AND NOT VCP_SANITIZE)
  pkg_check_modules(TCMALLOC IMPORTED_TARGET libtcmalloc_minimal)
  _vcp_require(TCMALLOC_FOUND libtcmalloc_minimal VCP_WITH_TCMALLOC)
endif()

# Without the tests, Python only writes the manual pages, and is optional. The system's interpreter
# comes first because the distribution's pytest belongs to it.
find_program(Python3_EXECUTABLE python3 HINTS /usr/bin)
find_package(Python3 3.11 COMPONENTS Interpreter)
if(BUILD_TESTING)
  _vcp_require(Python3_FOUND "Python 3.11" BUILD_TESTING)
  find_package(GTest)
  _vcp_require(GTest_FOUND GoogleTest BUILD_TESTING)
  find_package(benchmark)
  _vcp_require(benchmark_FOUND "Google Benchmark" BUILD_TESTING)
endif()

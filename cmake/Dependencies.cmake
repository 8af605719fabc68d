# SPDX-License-Identifier: Apache-2.0
# Every library from outside. docs/internals/dependencies.md says why each is here. One message names
# all that are missing, so that they can be installed together.

set(_missing "")

# _vcp_need(VARIABLE WHAT [OPTION]): notes WHAT as missing unless the variable is true. OPTION is the
# one that does without it.
function(_vcp_need found what)
  if(ARGN)
    string(APPEND what ", or configure with -D${ARGN}=OFF")
  endif()
  if(NOT ${found})
    set(_missing "${_missing}\n  ${what}" PARENT_SCOPE)
  endif()
endfunction()

macro(_vcp_package name what)
  find_package(${name} ${ARGN} QUIET)
  _vcp_need(${name}_FOUND "${what}")
endmacro()

macro(_vcp_pkg_config name module what)
  pkg_check_modules(${name} QUIET IMPORTED_TARGET ${module})
  _vcp_need(${name}_FOUND "${what}" ${ARGN})
endmacro()

function(_vcp_report_missing)
  if(_missing)
    message(FATAL_ERROR "Install the following, and try again. Libraries need their development "
                        "files, and versions are the oldest that work.${_missing}")
  endif()
endfunction()

# The C++ library decides, because clang uses that of a GCC.
set(_oldest_gcc 16)
if(CMAKE_CROSSCOMPILING) # conda-forge has no later cross compiler.
  set(_oldest_gcc 15)
endif()
if(NOT VCP_HAS_COMPILER) # Only a success is remembered.
  unset(VCP_HAS_COMPILER CACHE)
  include(CheckCXXSourceCompiles)
  check_cxx_source_compiles("#include <expected>
                             #if defined(__GLIBCXX__) && _GLIBCXX_RELEASE < ${_oldest_gcc}
                             #error
                             #endif
                             int main() { return *std::expected<int, int>(0); }" VCP_HAS_COMPILER)
endif()
string(CONCAT _compiler "GCC ${_oldest_gcc}, or a clang with its C++ library, instead of ${CMAKE_CXX_COMPILER} "
       "(scripts/install-toolchains installs GCC, and the variable CXX chooses a compiler; "
       "then configure with --fresh)")
_vcp_need(VCP_HAS_COMPILER "${_compiler}")

set(Boost_USE_STATIC_LIBS OFF)
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
_vcp_package(Boost "Boost 1.81" 1.81 CONFIG)
_vcp_package(OpenSSL "OpenSSL 3" 3)
_vcp_package(CURL "libcurl 7.88" 7.88)
_vcp_pkg_config(SODIUM libsodium libsodium)
if(NOT PROJECT_IS_TOP_LEVEL)
  _vcp_report_missing()
  return() # the libraries need no more
endif()

_vcp_package(fmt fmt)
_vcp_package(spdlog spdlog)
_vcp_package(CLI11 CLI11)
_vcp_package(nlohmann_json "nlohmann/json 3.11" 3.11)
_vcp_package(prometheus-cpp prometheus-cpp CONFIG)
pkg_check_modules(TOMLPLUSPLUS QUIET IMPORTED_TARGET tomlplusplus)
if(TOMLPLUSPLUS_FOUND)
  add_library(tomlplusplus::tomlplusplus ALIAS PkgConfig::TOMLPLUSPLUS)
else() # Where toml++ was installed with CMake, as on conda-forge, it has no file for pkg-config.
  _vcp_package(tomlplusplus toml++ CONFIG)
endif()
set(_oldest_rocksdb 7.8)
_vcp_pkg_config(ROCKSDB rocksdb "RocksDB ${_oldest_rocksdb}")
_vcp_pkg_config(UTF8PROC libutf8proc utf8proc)
_vcp_pkg_config(XXHASH "libxxhash>=0.8" "xxHash 0.8")
_vcp_pkg_config(ZLIB zlib zlib)
find_package(Wasmtime)
_vcp_need(Wasmtime_FOUND "${Wasmtime_ADVICE}")

if(VCP_WITH_POSTGRESQL)
  _vcp_pkg_config(LIBPQ libpq libpq VCP_WITH_POSTGRESQL)
endif()
if(VCP_WITH_SYSTEMD)
  _vcp_pkg_config(SYSTEMD libsystemd libsystemd VCP_WITH_SYSTEMD)
endif()
# Sanitizers bring an allocator of their own.
if(VCP_WITH_TCMALLOC AND NOT VCP_SANITIZE)
  _vcp_pkg_config(TCMALLOC libtcmalloc_minimal "tcmalloc, from gperftools" VCP_WITH_TCMALLOC)
endif()

# A validator for find_program, which rejects a clang that cannot build a C program for WASI.
function(_vcp_builds_for_wasi result clang)
  set(probe "${PROJECT_BINARY_DIR}/CMakeFiles/wasi-probe")
  file(WRITE "${probe}.c" "#include <stdio.h>\nint main(void) { return puts(\"\"); }\n")
  execute_process(COMMAND "${clang}" --target=wasm32-wasi "${probe}.c" -o "${probe}.wasm"
                  RESULT_VARIABLE status OUTPUT_QUIET ERROR_QUIET)
  if(NOT status EQUAL 0)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()

find_program(WASM_CLANG NAMES $ENV{WASM_CLANG} clang-19 clang VALIDATOR _vcp_builds_for_wasi)
mark_as_advanced(WASM_CLANG)
if(VCP_NEEDS_EXAMPLES) # Only scripts/quickstart cannot do without them.
  _vcp_need(WASM_CLANG "clang 19 with lld, wasi-libc and compiler-rt for wasm32 (the variable WASM_CLANG chooses a clang)")
endif()

# Without the tests, Python only writes the manual pages, and is optional.
file(STRINGS "${PROJECT_SOURCE_DIR}/.python-version" _oldest_python)
find_package(Python3 ${_oldest_python} COMPONENTS Interpreter)
if(BUILD_TESTING)
  _vcp_need(Python3_FOUND "Python ${_oldest_python}" BUILD_TESTING)
  find_package(GTest QUIET)
  _vcp_need(GTest_FOUND "GoogleTest with GoogleMock" BUILD_TESTING)
  find_package(benchmark QUIET)
  _vcp_need(benchmark_FOUND "Google Benchmark" BUILD_TESTING)
endif()

_vcp_report_missing()
message(STATUS "Using Boost ${Boost_VERSION} from ${Boost_DIR}")
message(STATUS "Using RocksDB ${ROCKSDB_VERSION} from ${ROCKSDB_LIBDIR}")
if(ROCKSDB_VERSION VERSION_LESS _oldest_rocksdb)
  message(WARNING "RocksDB ${ROCKSDB_VERSION} is older than ${_oldest_rocksdb}. The store may not "
                  "compile with it, or may not open data that another build wrote.")
endif()

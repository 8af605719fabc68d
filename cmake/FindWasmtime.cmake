# SPDX-License-Identifier: Apache-2.0
# Finds Wasmtime's C API, or builds it: the target Wasmtime::Wasmtime.
#
# An installed one (a release tarball under CMAKE_PREFIX_PATH) is taken first. Otherwise the crate in
# cmake/wasmtime is built once, beside the C++. It is kept under ${XDG_CACHE_HOME:-~/.cache}/ambient-vcp,
# in a directory named after everything that went in.

set(_wasmtime_crate "${CMAKE_CURRENT_LIST_DIR}/wasmtime")
# An installed one must be as new as the one that we build. Earlier patch releases lack fixes of the
# sandbox, and some abort on a setting that we use.
file(READ "${_wasmtime_crate}/Cargo.lock" _wasmtime_lock)
string(REGEX MATCH "name = \"wasmtime\"\nversion = \"(([0-9]+)[0-9.]+)\"" _ "${_wasmtime_lock}")
set(_wasmtime_locked "${CMAKE_MATCH_1}")
math(EXPR _wasmtime_too_new "${CMAKE_MATCH_2} + 1")
set(_wasmtime_rust 1.100)
# Rust's name for the system that the programs will run on, if that is not this one.
set(_wasmtime_target "")
if(CMAKE_CROSSCOMPILING)
  set(_wasmtime_target "${CMAKE_SYSTEM_PROCESSOR}-unknown-linux-gnu")
endif()

# Sets `out` to the version that the headers in `include` state.
function(_wasmtime_version include out)
  set(line "")
  if(EXISTS "${include}/wasmtime.h")
    file(STRINGS "${include}/wasmtime.h" line REGEX "#define WASMTIME_VERSION \"")
  endif()
  string(REGEX MATCH "[0-9]+\\.[0-9]+\\.[0-9]+" version "${line}")
  set(${out} "${version}" PARENT_SCOPE)
endfunction()

# A validator for find_program, which rejects a cargo or a rustc that is too old.
function(_wasmtime_is_recent result program)
  execute_process(COMMAND "${program}" --version OUTPUT_VARIABLE answer ERROR_QUIET)
  string(REGEX MATCH "[0-9]+\\.[0-9]+" version "${answer}")
  if("${version}" VERSION_LESS _wasmtime_rust)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()

# Sets `out` to the directory that belongs to these sources, this compiler and the target.
function(_wasmtime_cache_directory out)
  execute_process(COMMAND "${RUSTC_EXECUTABLE}" -vV OUTPUT_VARIABLE inputs COMMAND_ERROR_IS_FATAL ANY)
  foreach(file Cargo.lock Cargo.toml lib.rs)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${_wasmtime_crate}/${file}")
    file(SHA256 "${_wasmtime_crate}/${file}" hash)
    string(APPEND inputs "${hash}")
  endforeach()
  string(SHA256 key "${inputs}${_wasmtime_target}")
  string(SUBSTRING "${key}" 0 16 key)
  set(base "$ENV{XDG_CACHE_HOME}")
  if(NOT base)
    set(base "$ENV{HOME}/.cache")
  endif()
  set(${out} "${base}/ambient-vcp/wasmtime-${key}" PARENT_SCOPE)
endfunction()

# Downloads the crates, and has the C API's own script write its headers for our features. That
# compiles nothing, so only linking has to wait for the library.
function(_wasmtime_write_headers include)
  # If the cache is emptied, the build then configures again.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${include}/wasmtime.h")
  file(LOCK "${include}.lock" GUARD FUNCTION TIMEOUT 3600)
  if(EXISTS "${include}")
    return()
  endif()
  message(STATUS "Downloading the sources of Wasmtime")
  execute_process(
    COMMAND "${CMAKE_COMMAND}" -E env "RUSTC=${RUSTC_EXECUTABLE}" "${CARGO_EXECUTABLE}" metadata --quiet
            --locked --format-version 1 --manifest-path "${_wasmtime_crate}/Cargo.toml"
    OUTPUT_VARIABLE metadata COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "\"manifest_path\":\"([^\"]*/wasmtime-c-api-impl[^/\"]*)/Cargo.toml" found "${metadata}")
  set(script "${CMAKE_MATCH_1}/cmake/install-headers.cmake")

  file(STRINGS "${_wasmtime_crate}/Cargo.toml" line REGEX "^features = ")
  string(REPLACE "-" "_" line "${line}")
  string(REGEX MATCHALL "\"[a-z_]+\"" features "${line}")
  list(TRANSFORM features TOUPPER)
  list(TRANSFORM features REPLACE "\"(.+)\"" "-DWASMTIME_FEATURE_\\1=ON")
  execute_process(
    COMMAND "${CMAKE_COMMAND}" -DWASMTIME_DISABLE_ALL_FEATURES=ON ${features}
            "-DWASMTIME_HEADER_DST=${include}.partial" -P "${script}"
    OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)
  file(RENAME "${include}.partial" "${include}")
endfunction()

# Adds the target `wasmtime`, which makes `library` from the build in `directory`.
function(_wasmtime_add_build directory library)
  set(cross --unset=CARGO_BUILD_TARGET)
  if(_wasmtime_target)
    string(MAKE_C_IDENTIFIER "CARGO_TARGET_${_wasmtime_target}_LINKER" linker)
    string(TOUPPER "${linker}" linker)
    set(cross "CARGO_BUILD_TARGET=${_wasmtime_target}" "TARGET_CC=${CMAKE_C_COMPILER}"
              "${linker}=${CMAKE_C_COMPILER}")
  endif()
  add_custom_command(
    OUTPUT "${library}"
    COMMAND "${CMAKE_COMMAND}" -E env --unset=RUSTFLAGS --unset=MAKEFLAGS ${cross}
            "RUSTC=${RUSTC_EXECUTABLE}" "${_wasmtime_crate}/build" "${CARGO_EXECUTABLE}" "${directory}"
            "${library}"
    COMMENT "Building Wasmtime, which takes minutes the first time"
    VERBATIM)
  add_custom_target(wasmtime DEPENDS "${library}")
endfunction()

find_path(Wasmtime_INCLUDE_DIR wasmtime.h)
# A library from elsewhere might not have the version that the headers state.
find_library(Wasmtime_LIBRARY NAMES libwasmtime.a wasmtime HINTS "${Wasmtime_INCLUDE_DIR}/../lib")
_wasmtime_version("${Wasmtime_INCLUDE_DIR}" Wasmtime_VERSION)
if(Wasmtime_INCLUDE_DIR AND (Wasmtime_VERSION VERSION_LESS _wasmtime_locked
                             OR Wasmtime_VERSION VERSION_GREATER_EQUAL _wasmtime_too_new))
  message(NOTICE "Passing over Wasmtime ${Wasmtime_VERSION} in ${Wasmtime_INCLUDE_DIR}: "
                 "the sandbox needs ${_wasmtime_locked} or a later patch release.")
  unset(Wasmtime_INCLUDE_DIR CACHE)
  unset(Wasmtime_LIBRARY CACHE)
endif()

if(NOT Wasmtime_LIBRARY OR NOT Wasmtime_INCLUDE_DIR)
  # rustup's folder is not on the PATH of a shell that is older than the installation.
  find_program(CARGO_EXECUTABLE cargo PATHS "$ENV{HOME}/.cargo/bin" VALIDATOR _wasmtime_is_recent)
  find_program(RUSTC_EXECUTABLE rustc PATHS "$ENV{HOME}/.cargo/bin" VALIDATOR _wasmtime_is_recent)
  if(CARGO_EXECUTABLE AND RUSTC_EXECUTABLE)
    _wasmtime_cache_directory(_wasmtime_directory)
    set(Wasmtime_VERSION ${_wasmtime_locked})
    set(Wasmtime_INCLUDE_DIR "${_wasmtime_directory}/include")
    set(Wasmtime_LIBRARY "${CMAKE_CURRENT_BINARY_DIR}/libwasmtime.a")
    _wasmtime_write_headers("${Wasmtime_INCLUDE_DIR}")
    _wasmtime_add_build("${_wasmtime_directory}" "${Wasmtime_LIBRARY}")
  endif()
endif()

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(
  Wasmtime
  REQUIRED_VARS Wasmtime_INCLUDE_DIR Wasmtime_LIBRARY
  VERSION_VAR Wasmtime_VERSION)
string(CONCAT Wasmtime_ADVICE "Rust ${_wasmtime_rust} or newer, with cargo, to build Wasmtime: install "
       "rustup (a package, or https://rustup.rs), and run `rustup default ${_wasmtime_rust}`")

if(Wasmtime_FOUND)
  add_library(Wasmtime::Wasmtime UNKNOWN IMPORTED)
  set_target_properties(
    Wasmtime::Wasmtime
    PROPERTIES IMPORTED_LOCATION "${Wasmtime_LIBRARY}"
               INTERFACE_INCLUDE_DIRECTORIES "${Wasmtime_INCLUDE_DIR}"
               INTERFACE_LINK_LIBRARIES "pthread;dl;m")
  # Ninja finds the library's rule by itself. This dependency would make it delay compiling too.
  if(TARGET wasmtime AND NOT CMAKE_GENERATOR MATCHES "Ninja")
    add_dependencies(Wasmtime::Wasmtime wasmtime)
  endif()
endif()
mark_as_advanced(Wasmtime_INCLUDE_DIR Wasmtime_LIBRARY CARGO_EXECUTABLE RUSTC_EXECUTABLE)

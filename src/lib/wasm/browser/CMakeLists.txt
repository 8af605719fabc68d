# SPDX-License-Identifier: Apache-2.0
# The portable part of the sandbox as WebAssembly, for web/tab/worker.js. The target `tab_core`
# exists only where clang can build C++ for WASI. Its property VCP_FILE names the module.

find_program(WASM_CLANGXX clang++-19)
mark_as_advanced(WASM_CLANGXX)
if(WASM_CLANGXX AND NOT VCP_CAN_BUILD_TAB_CORE) # Only a success is remembered.
  file(WRITE "${CMAKE_CURRENT_BINARY_DIR}/probe.cpp" "#include <cstddef>\nint main() {}\n")
  execute_process(COMMAND "${WASM_CLANGXX}" --target=wasm32-wasi probe.cpp -o probe.wasm
                  WORKING_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}" RESULT_VARIABLE status
                  OUTPUT_QUIET ERROR_QUIET)
  if(status EQUAL 0)
    set(VCP_CAN_BUILD_TAB_CORE ON CACHE INTERNAL "")
  endif()
endif()
if(NOT VCP_CAN_BUILD_TAB_CORE)
  message(STATUS "The sandbox for browsers is not built: it needs clang-19, lld-19, wasi-libc, "
                 "libc++-19-dev-wasm32 and libc++abi-19-dev-wasm32")
  return()
endif()

set(lib "${PROJECT_SOURCE_DIR}/src/lib")
set(base_patterns file_list.cpp json/*.cpp kept_log.cpp result.cpp run_status.cpp
                  text/encoding.cpp text/text.cpp text/utf8_text.cpp)
set(wasm_patterns browser/*.cpp call/*.cpp decode/*.cpp files/*.cpp machine/*.cpp matrix/*.cpp
                  matrix/kernels/integer_fma.cpp matrix/kernels/portable.cpp rewrite/*.cpp
                  rewrite/browser/*.cpp rewrite/pause/*.cpp rewrite/placement/value_types.cpp
                  state/*.cpp wasi/*.cpp)

# fmt and Boost are used as headers. Their folders come last, after the C library for WASI.
find_path(FMT_HEADERS fmt/format.h REQUIRED)
mark_as_advanced(FMT_HEADERS)
set(flags --target=wasm32-wasi -O2 -msimd128 -mbulk-memory)
set(compile_flags
    -std=c++23 -ffp-contract=off -fno-c++-static-destructors -Wall -Wextra
    -DFMT_HEADER_ONLY "-DFMT_STATIC_THOUSANDS_SEPARATOR=','"
    "-ffile-prefix-map=${PROJECT_SOURCE_DIR}=." "-I${PROJECT_SOURCE_DIR}/include" "-I${lib}/wasm"
    "-idirafter${FMT_HEADERS}" "-idirafter$<TARGET_PROPERTY:Boost::headers,INTERFACE_INCLUDE_DIRECTORIES>"
    -include "${CMAKE_CURRENT_SOURCE_DIR}/missing_library.hpp")
if(CMAKE_COMPILE_WARNING_AS_ERROR)
  list(APPEND compile_flags -Werror)
endif()

# Custom commands are missing from compile_commands.json, so scripts/check-tidy reads this file.
string(JOIN "\n" flag_lines ${flags} ${compile_flags})
file(GENERATE OUTPUT "${PROJECT_BINARY_DIR}/tab/compile_flags.txt" CONTENT "${flag_lines}\n")

# Each library is compiled as one file, like a unity build.
foreach(library base wasm)
  list(TRANSFORM ${library}_patterns PREPEND "${lib}/${library}/")
  file(GLOB sources CONFIGURE_DEPENDS ${${library}_patterns})
  list(TRANSFORM sources REPLACE "(.+)" "#include \"\\1\"\n")
  list(JOIN sources "" text)
  set(unit "${CMAKE_CURRENT_BINARY_DIR}/${library}")
  file(CONFIGURE OUTPUT "${unit}.cpp" CONTENT "${text}" @ONLY)
  add_custom_command(
    OUTPUT "${unit}.o"
    COMMAND ${CMAKE_CXX_COMPILER_LAUNCHER} "${WASM_CLANGXX}" ${flags} ${compile_flags} -MD -MF "${unit}.d"
            -MT "${unit}.o" -c "${unit}.cpp" -o "${unit}.o"
    DEPENDS "${unit}.cpp"
    DEPFILE "${unit}.d"
    COMMENT "Building ${library} for browsers"
    VERBATIM)
  list(APPEND objects "${unit}.o")
endforeach()

# With the stack first, an overflow traps instead of overwriting data.
set(core "${PROJECT_BINARY_DIR}/tab/core.wasm")
file(MAKE_DIRECTORY "${PROJECT_BINARY_DIR}/tab")
add_custom_command(
  OUTPUT "${core}"
  COMMAND "${WASM_CLANGXX}" ${flags} -mexec-model=reactor -s ${objects} -lc-printscan-long-double
          -Wl,--export-table,--stack-first,-z,stack-size=1048576 -o "${core}"
  DEPENDS ${objects}
  COMMENT "Linking the sandbox for browsers"
  VERBATIM)
add_custom_target(tab_core ALL DEPENDS "${core}")
set_target_properties(tab_core PROPERTIES VCP_FILE "${core}")

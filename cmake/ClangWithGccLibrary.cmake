# SPDX-License-Identifier: Apache-2.0
# The toolchain file for sanitizers, coverage and clang-tidy: clang, with the C++ library of the GCC that
# builds the programs. By itself, clang would take that of the system's GCC, which is too old.

set(CMAKE_C_COMPILER clang-22)
set(CMAKE_CXX_COMPILER clang++-22)

# Sets `out` to the folder in which GCC has this file.
function(_vcp_folder_in_gcc file out)
  execute_process(COMMAND g++ -print-file-name=${file} OUTPUT_VARIABLE path OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH "${path}" path)
  cmake_path(GET path PARENT_PATH folder)
  set(${out} "${folder}" PARENT_SCOPE)
endfunction()

_vcp_folder_in_gcc(libgcc.a _gcc)
_vcp_folder_in_gcc(libstdc++.so _gcc_libraries)
set(CMAKE_CXX_FLAGS_INIT "\"--gcc-install-dir=${_gcc}\"")
# The library stays shared, because the sanitizers intercept some of its functions.
set(CMAKE_EXE_LINKER_FLAGS_INIT "\"-L${_gcc_libraries}\" \"-Wl,-rpath,${_gcc_libraries}\"")

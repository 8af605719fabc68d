# SPDX-License-Identifier: Apache-2.0
# Short runs of vcp-load.

add_test(NAME load.smoke
         COMMAND "${PROJECT_SOURCE_DIR}/scripts/python" -B "${CMAKE_CURRENT_SOURCE_DIR}/smoke.py"
                 --bin-dir "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
set_tests_properties(load.smoke PROPERTIES TIMEOUT 600 LABELS "api;quick")
add_dependencies(quick_tests vcp-load)

# Instruction counts are comparable only between equal compilers and builds; see instructions.py.
string(REGEX MATCH "^[0-9]+" compiler_major "${CMAKE_CXX_COMPILER_VERSION}")
cmake_path(GET CMAKE_BINARY_DIR FILENAME build_name)
file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/build-name.txt"
     CONTENT "@CMAKE_CXX_COMPILER_ID@ @compiler_major@, @CMAKE_SYSTEM_PROCESSOR@, @build_name@\n" @ONLY)

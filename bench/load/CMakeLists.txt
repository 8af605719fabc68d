# SPDX-License-Identifier: Apache-2.0
# The load harness, its tests, and a short run of it.

set(sources batch.cpp driver.cpp histogram.cpp picture.cpp prepared.cpp recorder.cpp report.cpp
            response_parser.cpp scenario.cpp schedule.cpp target.cpp)
list(TRANSFORM sources PREPEND harness/)
add_library(vcp_load STATIC ${sources})
target_include_directories(vcp_load PUBLIC harness)
target_link_libraries(vcp_load PUBLIC vcp::client PRIVATE fmt::fmt)
vcp_link_first(vcp_load)

add_executable(vcp-load harness/vcp_load.cpp)
target_link_libraries(vcp-load PRIVATE vcp_load vcp::config CLI11::CLI11)
vcp_runs_rarely(vcp-load)

if(NOT BUILD_TESTING)
  return()
endif()

file(GLOB tests CONFIGURE_DEPENDS harness/tests/*.cpp)
vcp_test_program(load LINKS vcp_load SOURCES ${tests})

add_test(NAME load.smoke
         COMMAND Python3::Interpreter -B "${CMAKE_CURRENT_SOURCE_DIR}/smoke.py"
                 --bin-dir "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
set_tests_properties(load.smoke PROPERTIES TIMEOUT 600 LABELS "api;quick")
add_dependencies(quick_tests vcp-load)

add_test(NAME load.figures COMMAND Python3::Interpreter -B "${CMAKE_CURRENT_SOURCE_DIR}/record.py"
                                   --bin-dir "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
set_tests_properties(load.figures PROPERTIES TIMEOUT 600 RUN_SERIAL ON)

# Instruction counts are comparable only between equal compilers and builds; see instructions.py.
string(REGEX MATCH "^[0-9]+" compiler_major "${CMAKE_CXX_COMPILER_VERSION}")
cmake_path(GET CMAKE_BINARY_DIR FILENAME build_name)
file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/build-name.txt"
     CONTENT "@CMAKE_CXX_COMPILER_ID@ @compiler_major@, @CMAKE_SYSTEM_PROCESSOR@, @build_name@\n" @ONLY)

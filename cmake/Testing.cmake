# SPDX-License-Identifier: Apache-2.0
# Unit tests, fuzz targets and benchmarks.

add_custom_target(quick_tests) # what the entries with the label `quick` run
add_custom_target(unit_tests)
add_custom_target(threaded_tests)
add_custom_target(long_tests)
add_custom_target(benchmarks)
add_custom_target(fuzz_targets)

# This timeout only catches hangs, so it must allow for a machine that is eight times slower.
set(VCP_UNIT_TIMEOUT 1800)
if(VCP_SANITIZE)
  set(VCP_UNIT_TIMEOUT 7200)
endif()

# The unit tests of code that starts threads or is shared between them. Only these run with
# ThreadSanitizer.
set(VCP_THREADED_TESTS base client fl http node rest server store store_postgresql wasm zk)

# Cases that would take minutes with a sanitizer and show it nothing new. The release build runs them.
set(VCP_CASES_LEFT_OUT "")
if(VCP_SANITIZE) # Its time goes to the test's own slow arithmetic.
  string(APPEND VCP_CASES_LEFT_OUT "PairingOn/*.AgreesWithReferenceUpToTheKnownPower")
endif()
if(VCP_SANITIZE MATCHES "thread") # These open a store over and over, with one more damaged file.
  string(APPEND VCP_CASES_LEFT_OUT ":*/AnyFile.*:*/LogDamageTest.*:CorruptionTest.*:TornManifestTest.*")
endif()

# vcp_test_program(NAME [NOT_QUICK | LONG] SOURCES file... LINKS library...): the GoogleTest program
# test_NAME, as one ctest entry. A NOT_QUICK test needs more than a plain `scripts/test` installs. A
# LONG test is built only for `scripts/test --long`; a plain ctest excludes it.
function(vcp_test_program name)
  cmake_parse_arguments(arg "NOT_QUICK;LONG" "" "SOURCES;LINKS" ${ARGN})
  add_executable(test_${name} ${arg_SOURCES})
  target_link_libraries(test_${name} PRIVATE ${arg_LINKS} vcp_test_main)
  vcp_runs_rarely(test_${name})
  if(VCP_SANITIZE MATCHES "fuzzer") # Only fuzz targets use the coverage, which takes time to record.
    target_compile_options(test_${name} PRIVATE -fno-sanitize=fuzzer-no-link)
  endif()
  if(arg_LONG)
    set_target_properties(test_${name} PROPERTIES EXCLUDE_FROM_ALL ON)
    add_dependencies(long_tests test_${name})
  else()
    add_dependencies(unit_tests test_${name})
    add_test(NAME unit.${name} COMMAND test_${name} --gtest_brief=1
                                       "--gtest_filter=*-${VCP_CASES_LEFT_OUT}")
    set_tests_properties(unit.${name} PROPERTIES TIMEOUT ${VCP_UNIT_TIMEOUT} LABELS unit)
    if(NOT arg_NOT_QUICK)
      add_dependencies(quick_tests test_${name})
      set_property(TEST unit.${name} APPEND PROPERTY LABELS quick)
    endif()
    if(name IN_LIST VCP_THREADED_TESTS)
      add_dependencies(threaded_tests test_${name})
      set_property(TEST unit.${name} APPEND PROPERTY LABELS threads)
    endif()
  endif()
endfunction()

# vcp_test(MODULE [file...]): the module's unit tests, which also see its private headers. Without
# files, they are all sources below the current folder.
function(vcp_test module)
  set(sources ${ARGN})
  if(NOT sources)
    vcp_sources(sources)
  endif()
  vcp_test_program(${module} SOURCES ${sources} LINKS vcp::${module})
  target_include_directories(test_${module} PRIVATE "$<TARGET_PROPERTY:vcp_${module},SOURCE_DIR>")
endfunction()

# vcp_missing_test(NAME REASON): a failing entry in place of tests that could not be built, so that
# they do not disappear unnoticed.
function(vcp_missing_test name reason)
  add_test(NAME ${name} COMMAND sh -c "echo \"$0\"; exit 1" "Not built: ${reason}")
  set_tests_properties(${name} PROPERTIES LABELS quick)
endfunction()

# vcp_fuzz(NAME file LINKS library...): a libFuzzer target, built in the fuzz preset only.
function(vcp_fuzz name)
  cmake_parse_arguments(arg "" "" "LINKS" ${ARGN})
  if(VCP_SANITIZE MATCHES "fuzzer")
    add_executable(fuzz_${name} ${arg_UNPARSED_ARGUMENTS})
    target_link_libraries(fuzz_${name} PRIVATE ${arg_LINKS})
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    add_dependencies(fuzz_targets fuzz_${name})
  endif()
endfunction()

# vcp_bench(NAME file LINKS library...): a benchmark, built by the target `benchmarks` only.
function(vcp_bench name)
  cmake_parse_arguments(arg "" "" "LINKS" ${ARGN})
  add_executable(${name} EXCLUDE_FROM_ALL ${arg_UNPARSED_ARGUMENTS})
  target_link_libraries(${name} PRIVATE ${arg_LINKS})
  add_dependencies(benchmarks ${name})
endfunction()

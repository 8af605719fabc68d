# SPDX-License-Identifier: Apache-2.0
# Black-box tests over HTTP with the real programs, a ctest entry a file. By hand:
#   python3 -m pytest tests/api --bin-dir build/release/bin [-k NAME] [-x]

find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)

# api_test(SUBJECT TIMEOUT seconds [LABELS label...] [ALSO_TLS]): the tests of test_SUBJECT.py, also
# with programs that speak TLS to one another. With sanitizers they take several times as long.
function(api_test subject)
  cmake_parse_arguments(arg "ALSO_TLS" "TIMEOUT" "LABELS" ${ARGN})
  if(VCP_SANITIZE)
    math(EXPR arg_TIMEOUT "4 * ${arg_TIMEOUT}")
  endif()
  set(command Python3::Interpreter -B -m pytest -q
              "${CMAKE_CURRENT_SOURCE_DIR}/test_${subject}.py"
              --bin-dir "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
  set(names api.${subject})
  add_test(NAME api.${subject} COMMAND ${command})
  if(arg_ALSO_TLS)
    add_test(NAME api.${subject}.tls COMMAND ${command} --tls)
    list(APPEND names api.${subject}.tls)
  endif()
  set_tests_properties(${names} PROPERTIES TIMEOUT ${arg_TIMEOUT} LABELS "api;${arg_LABELS}")
endfunction()

api_test(system      TIMEOUT 60)
api_test(tokens      TIMEOUT 60)
api_test(clients     TIMEOUT 600 LABELS slow node)
api_test(matrix      TIMEOUT 90)
api_test(http        TIMEOUT 120)
api_test(timeouts    TIMEOUT 180 LABELS slow)
api_test(nodes       TIMEOUT 90)
api_test(modules     TIMEOUT 90 LABELS node)
api_test(blobs       TIMEOUT 90)
api_test(tasks       TIMEOUT 120)
api_test(task_logs   TIMEOUT 120 LABELS node)
api_test(tags        TIMEOUT 90)
api_test(batch       TIMEOUT 120)
api_test(sets        TIMEOUT 90)
api_test(segments    TIMEOUT 180 LABELS node)
api_test(sweep       TIMEOUT 120 LABELS node)
api_test(leases      TIMEOUT 120)
api_test(results     TIMEOUT 120)
api_test(gangs       TIMEOUT 120 LABELS node)
api_test(trust       TIMEOUT 120 LABELS node)
api_test(receipts    TIMEOUT 120 LABELS node)
api_test(fl_jobs     TIMEOUT 180)
api_test(fl_rules    TIMEOUT 120)
api_test(fl_cli      TIMEOUT 60)
api_test(fl_nodes    TIMEOUT 240 LABELS node ALSO_TLS)
api_test(fl_training TIMEOUT 120)
api_test(fl_crash    TIMEOUT 240 LABELS durability)
api_test(quotas      TIMEOUT 60)
api_test(circuits    TIMEOUT 60 ALSO_TLS)
api_test(proofs      TIMEOUT 60)
api_test(compiled_circuits TIMEOUT 600 LABELS slow node)
api_test(proven      TIMEOUT 180 LABELS node)
api_test(proving     TIMEOUT 240 LABELS node)
api_test(verification TIMEOUT 120)
api_test(idempotency TIMEOUT 90)
api_test(lists       TIMEOUT 60)
api_test(events      TIMEOUT 240)
api_test(retention   TIMEOUT 90)
api_test(upgrade     TIMEOUT 120 LABELS durability node)
api_test(errors      TIMEOUT 90)
api_test(contract    TIMEOUT 60)
api_test(tls         TIMEOUT 180 LABELS node)
api_test(network     TIMEOUT 180 LABELS node)
api_test(rates       TIMEOUT 60)
api_test(local       TIMEOUT 240 LABELS node)
api_test(execution   TIMEOUT 240 LABELS node)
api_test(node_bounds TIMEOUT 120 LABELS node)
api_test(cli         TIMEOUT 90 LABELS node ALSO_TLS)
api_test(run         TIMEOUT 90)
api_test(files       TIMEOUT 120 LABELS node)
api_test(output_files TIMEOUT 120 LABELS node)
api_test(stages      TIMEOUT 120 LABELS node)
api_test(seeds       TIMEOUT 120 LABELS node)
api_test(shell       TIMEOUT 120 LABELS node)
api_test(programs    TIMEOUT 180 LABELS node)
api_test(python      TIMEOUT 240 LABELS node)
api_test(wheel       TIMEOUT 1200 LABELS slow node)
api_test(functions   TIMEOUT 1800 LABELS slow node) # builds an interpreter, once
api_test(javascript  TIMEOUT 1800 LABELS slow node) # builds another
api_test(logs        TIMEOUT 120 LABELS node)
api_test(page        TIMEOUT 300 LABELS "slow;node") # a browser
if(NOT VCP_SANITIZE)
  api_test(installed TIMEOUT 1200 LABELS "slow;node") # compiles a project that uses the libraries
endif()
api_test(restart     TIMEOUT 240 LABELS durability node)
api_test(backup      TIMEOUT 240 LABELS durability)
api_test(disk        TIMEOUT 240 LABELS durability)
api_test(kill        TIMEOUT 300 LABELS durability)
api_test(takeover    TIMEOUT 300 LABELS durability)
api_test(outages     TIMEOUT 1200 LABELS slow durability) # 25 take-overs

# With a database in place of the store. All other tests may run like this too, by hand.
set(subjects tasks leases results sets segments files retention receipts)
list(TRANSFORM subjects REPLACE "(.+)" "${CMAKE_CURRENT_SOURCE_DIR}/test_\\1.py")
add_test(NAME api.postgresql
         COMMAND Python3::Interpreter -B -m pytest -q ${subjects} --postgresql
                 --bin-dir "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
set_tests_properties(api.postgresql PROPERTIES TIMEOUT 1200 LABELS "api;slow;node")

add_test(NAME scripts.progress
         COMMAND Python3::Interpreter -B -m doctest "${PROJECT_SOURCE_DIR}/scripts/progress.py")

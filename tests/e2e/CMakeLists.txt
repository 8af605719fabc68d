# SPDX-License-Identifier: Apache-2.0
# Black-box tests of the real programs. Every test_SUBJECT.py is the ctest entry api.SUBJECT, so that
# none can be forgotten. By hand:
#   scripts/python -m pytest tests/e2e --bin-dir build/release/bin [-k NAME] [-x]

# A plain scripts/test runs these: the main path of each feature that needs no database, browser,
# bucket or interpreter. `manual` follows the tutorial and the guides.
set(quick circuits demand fl_nodes fl_training invitations manual model_clients pairs pipelines
          proven python_maps quickstart reuse sets stretches tasks tokens upgrade verification webhooks)
# These download packages, compile other programs, drive a browser or wait for long timers.
set(slow bucket_content client_failover clients cmake compiled_circuits database_faults docs_examples functions
         monitoring page_checks page_history page_operator page_retry page_submitter page_trust
         page_views installed interpreter javascript litewitness lost_commits manual_slow outages page python_packages
         snapshot startup_matrix tab tab_node tab_outages tab_replay tab_stretches timeouts wheel
         witnesses_takeover compare compare_values function_lacks function_titles
         direct export_crate pool pool_comparison pool_differences pool_upgrade python_doubt s3_client
         fl_client flower secure_guards secure_jobs secure_takeover
         toolchains webhook_delivery webhook_guard webhook_takeover)
# These kill processes or fill disks, which takes too long with sanitizers.
set(durability backup database_faults disk fl_crash kill outages restart takeover upgrade)
set(needs_postgresql authority_shared bucket_content damaged_copies
                     client_failover database_faults database_settings lost_commits monitoring
                     outages ownership secure_takeover service startup_matrix stopping takeover
                     webhook_takeover witnesses_takeover)
# These also run with AddressSanitizer and ThreadSanitizer.
set(lifetimes abandoned_waits blobs modules stopping takeover waiting webhook_delivery webhooks)
# These boot machines. They share one ctest entry, so that the packages are made once.
set(systemd systemd invited_services manual_operations)
# These have their own step in scripts/steps.sh, and no ctest entry.
set(long numpy pandas python313 scipy sklearn function_data function_files joblib real_models
         real_packages surviving)

# api_test(NAME LABELS label... SUBJECTS subject... [OPTIONS option...])
function(api_test name)
  cmake_parse_arguments(arg "" "" "LABELS;SUBJECTS;OPTIONS" ${ARGN})
  list(TRANSFORM arg_SUBJECTS REPLACE "(.+)" "*/test_\\1.py")
  file(GLOB files ${arg_SUBJECTS})
  # Without -B, Python keeps the bytecode of the tests and of packages such as SciPy.
  add_test(NAME api.${name}
           COMMAND "${PROJECT_SOURCE_DIR}/scripts/python" -m pytest -q -m "not costly" ${files}
                   ${arg_OPTIONS} --bin-dir "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
  # The limit only ends a test that hangs; the tests bound their own waits.
  set(timeout 1200)
  if(VCP_SANITIZE OR arg_LABELS MATCHES "slow|systemd|repeat")
    set(timeout 3600)
  endif()
  set_tests_properties(api.${name} PROPERTIES TIMEOUT ${timeout} LABELS "api;${arg_LABELS}"
                                              ENVIRONMENT "VCP_TEST_SANITIZERS=${VCP_SANITIZE}")
endfunction()

add_dependencies(quick_tests vcp vcp-node vcpd)

file(GLOB subjects CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" */test_*.py)
list(TRANSFORM subjects REPLACE "^.*/test_(.+)\\.py$" "\\1")
list(REMOVE_ITEM subjects ${systemd} ${long})
if(NOT VCP_WITH_POSTGRESQL)
  list(REMOVE_ITEM subjects ${needs_postgresql})
endif()
if(VCP_SANITIZED) # Sanitizers reserve terabytes, which no limit on memory allows.
  list(REMOVE_ITEM subjects restricted)
endif()

foreach(subject IN LISTS subjects)
  set(labels "")
  foreach(label quick slow durability lifetimes)
    if(subject IN_LIST ${label})
      list(APPEND labels ${label})
    endif()
  endforeach()
  api_test(${subject} LABELS ${labels} SUBJECTS ${subject})
endforeach()

# Some tests run again over TLS and on PostgreSQL; all others can, by hand. The label `repeat` leaves
# an entry to scripts/test --long.
api_test(cli.tls SUBJECTS cli OPTIONS --tls)
api_test(more.tls LABELS repeat SUBJECTS circuits fl_nodes OPTIONS --tls)

# The longest entries start first, so that no core is idle at the end of a step.
foreach(subject manual_slow tab_node lost_commits database_faults outages timeouts tab page page_submitter
                page_history page_views obstacles preparing takeover witnesses manual)
  if(subject IN_LIST subjects)
    set_tests_properties(api.${subject} PROPERTIES COST 100)
  endif()
endforeach()

# Both run `cmake --install`, which writes scratch files into the build directory.
set_tests_properties(api.installed api.manual_slow PROPERTIES RESOURCE_LOCK install)

if(VCP_WITH_POSTGRESQL)
  api_test(postgresql LABELS slow SUBJECTS results OPTIONS --postgresql)
  api_test(more.postgresql LABELS repeat OPTIONS --postgresql
           SUBJECTS tasks leases sets segments files retention receipts)
endif()
if(VCP_WITH_SYSTEMD AND VCP_WITH_POSTGRESQL)
  api_test(systemd LABELS systemd SUBJECTS ${systemd})
endif()

add_test(NAME scripts.progress
         COMMAND Python3::Interpreter -B -m doctest "${PROJECT_SOURCE_DIR}/scripts/progress.py")

# SPDX-License-Identifier: Apache-2.0
vcp_test(
  store
  backend_test.cpp
  batch_test.cpp
  buffered_database_test.cpp
  commit_chain_test.cpp
  commit_log_test.cpp
  committer_test.cpp
  content_test.cpp
  corruption_test.cpp
  full_disk_test.cpp
  local_backends.cpp
  log_tail_test.cpp
  rocksdb_test.cpp)
target_link_libraries(test_store PRIVATE PkgConfig::ROCKSDB)

# Those that need a database are one ctest entry, so that it is started once.
add_executable(
  test_store_postgresql
  backend_test.cpp
  postgresql/shared_backend.cpp
  postgresql/shared_store_test.cpp)
target_compile_definitions(test_store_postgresql
                           PRIVATE VCP_TEST_POSTGRESQL="${CMAKE_SOURCE_DIR}/tests/postgresql")
target_include_directories(test_store_postgresql PRIVATE "${CMAKE_SOURCE_DIR}/src/store"
                                                         "${CMAKE_SOURCE_DIR}/tests")
target_link_libraries(test_store_postgresql PRIVATE vcp::store PkgConfig::LIBPQ GTest::gmock
                                                    GTest::gtest_main)
add_test(NAME store.postgresql COMMAND test_store_postgresql --gtest_brief=1)
set_tests_properties(store.postgresql PROPERTIES TIMEOUT 300)

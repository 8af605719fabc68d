# SPDX-License-Identifier: Apache-2.0
vcp_test(
  store
  backend_test.cpp
  batch_test.cpp
  rocksdb/buffered_database_test.cpp
  rocksdb/commit_chain_test.cpp
  rocksdb/commit_log_test.cpp
  committer_test.cpp
  content_test.cpp
  rocksdb/corruption_test.cpp
  rocksdb/full_disk_test.cpp
  local_backends.cpp
  rocksdb/checks/log_tail_test.cpp
  rocksdb/refused_access_test.cpp
  rocksdb/rocksdb_test.cpp
  rocksdb/torn_manifest_test.cpp)
target_link_libraries(test_store PRIVATE PkgConfig::ROCKSDB)

if(VCP_WITH_POSTGRESQL)
  vcp_test_program(store_postgresql NOT_QUICK LINKS vcp::store PkgConfig::LIBPQ
                   SOURCES backend_test.cpp postgresql/connection_test.cpp
                           postgresql/pacing_test.cpp postgresql/shared_backend.cpp
                           postgresql/shared_store_test.cpp)
  target_include_directories(test_store_postgresql PRIVATE "${CMAKE_SOURCE_DIR}/src/lib/store")
endif()

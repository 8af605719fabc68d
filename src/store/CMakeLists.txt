# SPDX-License-Identifier: Apache-2.0
vcp_module(
  store
  SOURCES backend.cpp
          buffered_database.cpp
          commit_chain.cpp
          commit_log.cpp
          commit_record.cpp
          committer.cpp
          content.cpp
          ingestion.cpp
          inspection.cpp
          log_tail.cpp
          manifest.cpp
          mark.cpp
          memory.cpp
          postgresql/copying.cpp
          postgresql/follower.cpp
          postgresql/leadership.cpp
          postgresql/replica.cpp
          postgresql/shared_log.cpp
          rocks_backend.cpp
          rocks_database.cpp
          rocks_events.cpp
          rocksdb.cpp
          write_buffer.cpp
  LINKS base
  PRIVATE PkgConfig::ROCKSDB PkgConfig::SODIUM spdlog::spdlog Threads::Threads)

if(VCP_WITH_POSTGRESQL)
  target_sources(
    vcp_store
    PRIVATE postgresql/connection.cpp
            postgresql/database_contents.cpp
            postgresql/postgres_tables.cpp
            postgresql/schema.cpp
            postgresql/shared_store.cpp
            postgresql/snapshot.cpp
            postgresql/term.cpp)
  target_link_libraries(vcp_store PRIVATE PkgConfig::LIBPQ)
else()
  target_sources(vcp_store PRIVATE postgresql/not_built.cpp)
endif()

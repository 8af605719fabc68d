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
          postgresql/database_error.cpp
          postgresql/follower.cpp
          postgresql/health.cpp
          postgresql/leadership.cpp
          postgresql/replica.cpp
          postgresql/retrier.cpp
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
    PRIVATE postgresql/connecting.cpp
            postgresql/connection.cpp
            postgresql/connection_pool.cpp
            postgresql/database_contents.cpp
            postgresql/database_url.cpp
            postgresql/log_parts.cpp
            postgresql/pacing.cpp
            postgresql/postgres_tables.cpp
            postgresql/probe.cpp
            postgresql/renewals.cpp
            postgresql/schema.cpp
            postgresql/shared_store.cpp
            postgresql/snapshot.cpp
            postgresql/snapshots.cpp
            postgresql/term.cpp)
  target_link_libraries(vcp_store PRIVATE PkgConfig::LIBPQ)
else()
  target_sources(vcp_store PRIVATE postgresql/not_built.cpp)
endif()

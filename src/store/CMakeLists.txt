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
          postgresql/connection.cpp
          postgresql/copying.cpp
          postgresql/database_contents.cpp
          postgresql/follower.cpp
          postgresql/leadership.cpp
          postgresql/postgres_tables.cpp
          postgresql/replica.cpp
          postgresql/schema.cpp
          postgresql/shared_log.cpp
          postgresql/shared_store.cpp
          postgresql/snapshot.cpp
          postgresql/term.cpp
          rocks_backend.cpp
          rocks_database.cpp
          rocks_events.cpp
          rocksdb.cpp
          write_buffer.cpp
  LINKS base
  PRIVATE PkgConfig::LIBPQ PkgConfig::ROCKSDB PkgConfig::SODIUM spdlog::spdlog Threads::Threads)

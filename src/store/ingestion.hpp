// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/env.h>

#include <memory>

#include "rocks_database.hpp"
#include "write_buffer.hpp"

namespace vcp::store {

/// Writes a table file for each table that the buffer has writes to, and adds them to the database,
/// durably: all of them or none. One thread at a time, and only while RocksDB has nothing in
/// memory.
[[nodiscard]] Result<> ingest(const Database& database, const WriteBuffer& buffer);

/// What a database must run on for `ingest` to be safe. When RocksDB 7.8 cannot sync its list of
/// table files, it deletes the new ones, although the list may name them after a restart. Here they
/// stay; if the list does not name them, the next start deletes them.
[[nodiscard]] std::unique_ptr<rocksdb::Env> keeping_ingested_files(
    const std::shared_ptr<rocksdb::FileSystem>& files);

}  // namespace vcp::store

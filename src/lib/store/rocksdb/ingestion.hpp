// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/env.h>

#include <memory>

#include "rocks_database.hpp"
#include "write_buffer.hpp"

namespace vcp::store {

/// Writes one table file for each table changed in `buffer`, and adds the files to the database
/// atomically and durably. Not thread-safe. RocksDB's memtables must be empty.
[[nodiscard]] Result<> ingest(const Database& database, const WriteBuffer& buffer);

/// Returns the environment that a database must use for `ingest` to be safe. If RocksDB 7.8 fails
/// to sync its manifest, it deletes the new files, even though the manifest may refer to them after
/// a restart. This environment keeps them. If they turn out to be unused, the next open deletes
/// them.
[[nodiscard]] std::unique_ptr<rocksdb::Env> make_ingestion_env(
    const std::shared_ptr<rocksdb::FileSystem>& files);

}  // namespace vcp::store

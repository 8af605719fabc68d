// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <gtest/gtest.h>
#include <rocksdb/write_batch.h>

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "rocksdb/checks/inspection.hpp"
#include "rocksdb/commit_marker.hpp"
#include "rocksdb/commit_record.hpp"
#include "rocksdb/rocks_database.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::store {

/// A new store in the layout of formats 6 to 8, where RocksDB's log holds the last commits.
class OldStore final : public Backend {
 public:
  explicit OldStore(const std::filesystem::path& directory)
      : path_(directory / "rocksdb"),
        mark_((std::filesystem::create_directories(path_),
               CommitMarker::open(directory / "acknowledged").value())),
        database_(create_database(path_).value()) {
    Batch batch;
    batch.put(Table::meta, kFormatKey, "\7");
    EXPECT_TRUE(commit(batch));
    move_to_tables();
  }

  /// Simulates a restart. Later commits are stored only in the log.
  void move_to_tables() {
    EXPECT_TRUE(flush(database_));
    EXPECT_TRUE(mark_.set({.commit = last_, .manifest = read_manifest(path_).value()}));
  }

  Result<> commit(const Batch& batch) override {
    rocksdb::WriteBatch writes;
    batch.for_each([&](const Batch::Write& write) {
      EXPECT_TRUE(
          writes.Put(database_[write.table], to_slice(write.key), to_slice(write.value)).ok());
    });
    rocksdb::WriteOptions options;
    options.sync = true;
    EXPECT_TRUE(database_.db->Write(options, &writes).ok());
    const std::optional<CommitRecord> record = find_commit_record(batch);
    if (!record) return {};
    last_ = record->number;
    return mark_.write_commit(last_);
  }
  Result<std::optional<std::string>> get(Table table, std::string_view key) const override {
    std::string value;
    const bool found =
        database_.db->Get(rocksdb::ReadOptions(), database_[table], to_slice(key), &value).ok();
    return found ? std::optional(std::move(value)) : std::nullopt;
  }
  Result<> scan(
      Table /*table*/, std::string_view /*first*/, std::string_view /*last*/, Order /*order*/,
      const std::function<bool(std::string_view, std::string_view)>& /*visit*/) const override {
    return fail(Code::invalid, "nobody needs it");
  }

 private:
  std::filesystem::path path_;
  CommitMarker mark_;
  Database database_;
  std::uint64_t last_ = 0;
};

}  // namespace vcp::store

// SPDX-License-Identifier: Apache-2.0
#include "rocksdb/buffered_database.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rocksdb/file_system.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "lib/store/directory.hpp"
#include "rocksdb/ingestion.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/random.hpp"
#include "vcp/store/memory.hpp"

namespace vcp::store {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::Pair;

using Records = std::vector<std::pair<std::string, std::string>>;

/// A disk on which files with a certain text in their paths can be written, but not synced.
class FailingDisk final : public rocksdb::FileSystemWrapper {
 public:
  FailingDisk() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}

  /// Makes syncs of the matching files fail after the given number of further syncs.
  void fail(const char* part_of_path, int good_syncs) {
    good_syncs_ = good_syncs;
    failing_ = part_of_path;
  }
  void mend() { failing_ = nullptr; }

  [[nodiscard]] const char* Name() const override { return "FailingDisk"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* context) override {
    rocksdb::IOStatus status = target()->NewWritableFile(path, options, file, context);
    if (status.ok()) *file = std::make_unique<File>(*this, path, std::move(*file));
    return status;
  }

 private:
  class File final : public rocksdb::FSWritableFileOwnerWrapper {
   public:
    File(FailingDisk& disk, std::string path, std::unique_ptr<rocksdb::FSWritableFile> file)
        : FSWritableFileOwnerWrapper(std::move(file)), disk_(disk), path_(std::move(path)) {}

    rocksdb::IOStatus Sync(const rocksdb::IOOptions& /*options*/,
                           rocksdb::IODebugContext* /*context*/) override {
      const char* const failing = disk_.failing_;
      const bool fails = failing != nullptr && path_.contains(failing) && disk_.good_syncs_-- <= 0;
      return fails ? rocksdb::IOStatus::IOError("the disk is broken") : rocksdb::IOStatus::OK();
    }

   private:
    FailingDisk& disk_;
    std::string path_;
  };

  std::atomic<const char*> failing_ = nullptr;
  std::atomic<int> good_syncs_ = 0;
};

template <class Store>
Records records_of(const Store& store, Table table, std::string_view first = "",
                   std::string_view last = "", Order order = Order::ascending) {
  Records records;
  EXPECT_TRUE(store.scan(table, first, last, order, [&records](auto key, auto value) {
    records.emplace_back(key, value);
    return true;
  }));
  return records;
}

class BufferedDatabaseTest : public testing::Test {
 protected:
  static constexpr std::size_t kSmallBuffer = 4'096;

  void open(std::size_t buffer_bytes = BufferedDatabase::kDefaultBufferBytes) {
    database_.reset();
    rocksdb::DBOptions options = database_options();
    options.create_if_missing = true;
    options.env = env_.get();
    Result<Database> opened = open_database(path(), options);
    ASSERT_TRUE(opened) << opened.error().message;
    const auto flushed = [this](const rocksdb::DB&, std::uint64_t record) {
      if (on_flush_) on_flush_(record);
    };
    database_.emplace(std::move(*opened), flushed, buffer_bytes);
  }

  /// Makes the same write to two tables. The two writes must be visible atomically.
  Result<> write(std::string_view key, std::optional<std::string_view> value) {
    Batch batch;
    for (const Table table : {Table::active, Table::finished}) {
      value ? batch.put(table, key, *value) : batch.erase(table, key);
    }
    return database_->add(batch, ++record_);
  }

  [[nodiscard]] fs::path path() const { return directory_.path() / "rocksdb"; }

  TemporaryDirectory directory_;
  std::shared_ptr<FailingDisk> disk_ = std::make_shared<FailingDisk>();
  std::unique_ptr<rocksdb::Env> env_ = make_ingestion_env(disk_);
  std::function<void(std::uint64_t)> on_flush_;
  std::uint64_t record_ = 0;
  std::optional<BufferedDatabase> database_;
};

TEST_F(BufferedDatabaseTest, IsLikeAMapThroughFlushesCompactionsAndRestarts) {
  SeededRandom random(1);
  MemoryBackend model;
  open(kSmallBuffer);
  for (std::uint64_t step = 1; step <= 1'500; ++step) {
    // Half of the keys grow with time, as ids do, so that some files overlap no others.
    const auto any_key = [&] {
      const bool grows = random.below(2) == 0;
      return std::to_string(grows ? 2'000 + step / 4 + random.below(8) : 1'000 + random.below(30));
    };
    const auto any_table = [&] { return random.below(2) == 0 ? Table::active : Table::nodes; };
    Batch batch;
    for (std::uint64_t writes = random.below(5); writes > 0; --writes) {
      const Table table = any_table();
      const std::string key = any_key();
      const std::uint64_t kind = random.below(3);
      kind == 0 ? batch.erase(table, key) : batch.put(table, key, kind == 1 ? "" : any_key());
    }
    ASSERT_TRUE(model.commit(batch));
    ASSERT_TRUE(database_->add(batch, step));
    if (step % 400 == 0) open(kSmallBuffer);

    const Table table = any_table();
    const std::string first = any_key();
    const std::string last = random.below(3) == 0 ? "" : any_key();
    const Order order = random.below(2) == 0 ? Order::ascending : Order::descending;
    ASSERT_EQ(database_->get(table, first).value(), model.get(table, first).value()) << step;
    ASSERT_EQ(records_of(*database_, table, first, last, order),
              records_of(model, table, first, last, order))
        << step;
  }
}

TEST_F(BufferedDatabaseTest, AScanSeesNothingOfWhatHappensDuringIt) {
  open();
  for (const char* key : {"a", "c", "e"}) ASSERT_TRUE(write(key, "in a file"));
  ASSERT_TRUE(database_->flush());
  for (const char* key : {"b", "d", "f", "h"}) ASSERT_TRUE(write(key, "in memory"));
  const Records before = records_of(*database_, Table::active);
  Records seen;
  const auto visit = [&](std::string_view key, std::string_view value) {
    seen.emplace_back(key, value);
    for (const char* other : {"c", "f", "g", "i"}) EXPECT_TRUE(write(other, "later"));
    for (const char* other : {"e", "h"}) EXPECT_TRUE(write(other, std::nullopt));
    return database_->flush().has_value();
  };
  ASSERT_TRUE(database_->scan(Table::active, "", "", Order::ascending, visit));
  EXPECT_EQ(seen, before);
}

TEST_F(BufferedDatabaseTest, ReadersSeeWholeBatchesAndNeverGoBack) {
  constexpr std::uint64_t kKeys = 8;
  constexpr std::uint64_t kBatches = 300;
  open(kSmallBuffer);
  const std::jthread writer([this] {
    for (std::uint64_t number = 1; number <= kBatches; ++number) {
      Batch batch;
      for (std::uint64_t key = 0; key < kKeys; ++key) {
        batch.put(Table::active, std::to_string(key), std::to_string(number));
      }
      EXPECT_TRUE(database_->add(batch, number));
    }
  });
  for (std::uint64_t newest = 0; newest < kBatches;) {
    const Records records = records_of(*database_, Table::active);
    if (newest == 0 && records.empty()) continue;
    ASSERT_EQ(records.size(), kKeys);
    ASSERT_THAT(records, testing::Each(Pair(testing::_, records.front().second)));
    ASSERT_GE(std::stoull(records.front().second), newest);
    newest = std::stoull(database_->get(Table::active, "0").value().value());
    ASSERT_GE(newest, std::stoull(records.front().second));
  }
}

TEST_F(BufferedDatabaseTest, TellsHowFarTheFilesGoAndKeepsThatInThem) {
  std::vector<std::uint64_t> told;
  on_flush_ = [&told](std::uint64_t record) { told.push_back(record); };
  open();
  for (const char* key : {"a", "b", "c"}) ASSERT_TRUE(write(key, ""));
  ASSERT_TRUE(database_->flush());
  ASSERT_TRUE(database_->flush());
  EXPECT_THAT(told, ElementsAre(3));
  EXPECT_EQ(database_->buffered_bytes(), 0U);
  EXPECT_EQ(read_u64(database_->get(Table::meta, kAppliedKey).value().value()), 3U);
}

TEST_F(BufferedDatabaseTest, WhatComesAndGoesBetweenTwoFlushesReachesNoFile) {
  open();
  ASSERT_TRUE(write("a", "stays"));
  ASSERT_TRUE(database_->flush());
  ASSERT_TRUE(write("b", "goes"));
  ASSERT_TRUE(write("b", std::nullopt));
  ASSERT_TRUE(database_->flush());
  std::vector<rocksdb::LiveFileMetaData> files;
  database_->files().GetLiveFilesMetaData(&files);
  EXPECT_EQ(std::ranges::count(files, "active", &rocksdb::LiveFileMetaData::column_family_name), 1);
}

TEST_F(BufferedDatabaseTest, AWriterWaitsWhileTheFilesAreBehind) {
  std::promise<void> go_on;
  on_flush_ = [allowed = go_on.get_future().share()](std::uint64_t) { allowed.wait(); };
  open(kSmallBuffer);
  auto writer = std::async(std::launch::async, [this] {
    const std::string value(kSmallBuffer / 4, 'x');
    for (int key = 0; key < 50; ++key) EXPECT_TRUE(write(std::to_string(key), value));
  });
  EXPECT_EQ(writer.wait_for(std::chrono::milliseconds(100)), std::future_status::timeout);
  EXPECT_LE(database_->buffered_bytes(), 6 * kSmallBuffer);
  go_on.set_value();
  writer.get();
  EXPECT_EQ(records_of(*database_, Table::active).size(), 50U);
}

TEST_F(BufferedDatabaseTest, FilesInUseSurviveWhatACrashHasLeftOfThem) {
  open();
  ASSERT_TRUE(write("a", "1"));
  ASSERT_TRUE(database_->flush());
  std::vector<rocksdb::LiveFileMetaData> files;
  database_->files().GetLiveFilesMetaData(&files);
  const auto active =
      std::ranges::find(files, "active", &rocksdb::LiveFileMetaData::column_family_name);
  const fs::path incoming = path().string() + ".incoming";
  fs::create_directory(incoming);
  fs::create_hard_link(path() / active->relative_filename,
                       incoming / std::to_string(std::to_underlying(Table::active)));
  ASSERT_TRUE(write("b", "2"));
  open();
  EXPECT_THAT(records_of(*database_, Table::active), ElementsAre(Pair("a", "1"), Pair("b", "2")));
  EXPECT_FALSE(fs::exists(incoming));
}

struct Failure {
  const char* name;
  const char* path;
  int good_syncs;
};

class FailingFlushTest : public BufferedDatabaseTest,
                         public testing::WithParamInterface<Failure> {};

INSTANTIATE_TEST_SUITE_P(All, FailingFlushTest,
                         testing::Values(Failure{"FirstFile", ".incoming", 0},
                                         Failure{"LastFile", ".incoming", 2},
                                         Failure{"ListBeforeTheFiles", "MANIFEST", 0},
                                         Failure{"ListOfTheFiles", "MANIFEST", 1}),
                         [](const auto& parameter) { return parameter.param.name; });

TEST_P(FailingFlushTest, WritesEndReadsGoOnAndARestartFindsAllOfItOrNone) {
  open();
  ASSERT_TRUE(write("a", "old"));
  ASSERT_TRUE(database_->flush());
  ASSERT_TRUE(write("a", "new"));
  on_flush_ = [](std::uint64_t) { ADD_FAILURE() << "the log would be cut"; };
  disk_->fail(GetParam().path, GetParam().good_syncs);
  const Result<> flushed = database_->flush();
  ASSERT_FALSE(flushed);
  EXPECT_EQ(flushed.error().code, Code::io);
  disk_->mend();
  EXPECT_FALSE(write("b", ""));
  EXPECT_THAT(records_of(*database_, Table::active), ElementsAre(Pair("a", "new")));

  ASSERT_NO_FATAL_FAILURE(open());
  const std::uint64_t applied = read_u64(database_->get(Table::meta, kAppliedKey).value().value());
  for (const Table table : {Table::active, Table::finished}) {
    EXPECT_THAT(records_of(*database_, table),
                ElementsAre(Pair("a", applied == 2 ? "new" : "old")));
  }
}

}  // namespace
}  // namespace vcp::store

// SPDX-License-Identifier: Apache-2.0
// A power failure can lose any of the sectors that RocksDB has appended to its manifest and not yet
// synced. Each test lets the operation finish, and then reverts the changes made after that sync.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include "lib/store/directory.hpp"
#include "lib/store/ledger.hpp"
#include "lib/store/old_store.hpp"
#include "rocksdb/commit_log.hpp"
#include "rocksdb/commit_marker.hpp"
#include "rocksdb/rocks_database.hpp"

namespace vcp::store {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

class TornManifestTest : public testing::Test {
 protected:
  /// A write to all of these gives the manifest several records over several sectors.
  static constexpr std::array kWritten = {Table::nodes, Table::finished, Table::tokens,
                                          Table::modules, Table::blobs};

  [[nodiscard]] fs::path image() const { return directory_.path() / "image"; }
  [[nodiscard]] fs::path earlier() const { return directory_.path() / "earlier"; }
  [[nodiscard]] fs::path store() const { return directory_.path() / "store"; }

  static fs::path manifest_of(const fs::path& store) {
    std::string name = read_file(store / "rocksdb" / "CURRENT");
    name.pop_back();
    return store / "rocksdb" / name;
  }

  /// Commits ten more numbers of the ledger, and the last of them to each table in kWritten.
  void commit_more(Backend& backend) {
    Batch batch;
    for (const Table table : kWritten) batch.put(table, "last", std::to_string(last_ + 10));
    ASSERT_TRUE(backend.commit(batch));
    commit_ledger(backend, last_ + 1, last_ + 10);
    last_ += 10;
  }

  /// Copies a file or directory of `earlier` into the image.
  void put_back(const fs::path& name) const { copy_as_killed(earlier() / name, image() / name); }

  /// Leaves an image whose last ingestion is not in the mark.
  void ingest(const RocksOptions& options = {}) {
    commit_more(*open_good(image(), options));
    {
      const auto backend = open_good(image(), options);
      commit_more(*backend);
      copy_as_killed(image(), earlier());
    }
    put_back("acknowledged");
    synced_ = fs::file_size(manifest_of(earlier()));
  }

  /// Leaves an image of a start that has begun a new manifest and replayed the log of `earlier`.
  void restart() {
    commit_more(*open_good(store()));
    const auto backend = open_good(store());
    commit_more(*backend);
    copy_as_killed(store(), earlier());
    copy_as_killed(earlier(), image());
    ASSERT_TRUE(open_database(image() / "rocksdb", database_options()));
    synced_ = fs::file_size(manifest_of(image()));
    copy_as_killed(earlier(), image());
    ASSERT_TRUE(open_good(image()));
    put_back("acknowledged");
    put_back("log");
  }

  /// Leaves an image whose last compaction is not in the mark. Its inputs are only in `earlier`.
  void compact() {
    for (int i = 0; i < 2; ++i) commit_more(*open_good(image()));
    const Database database = open_database(image() / "rocksdb", database_options()).value();
    copy_as_killed(image(), earlier());
    synced_ = fs::file_size(manifest_of(image()));
    for (const Table table : kWritten) {
      ASSERT_TRUE(database.db->CompactRange({}, database[table], nullptr, nullptr).ok());
    }
  }

  /// Copies the image to `store`, with `filler` in place of the manifest's bytes [first, last).
  void overwrite(std::size_t first, std::size_t last, char filler = '\0') const {
    copy_as_killed(image(), store());
    std::string bytes = read_file(manifest_of(store()));
    std::fill_n(bytes.begin() + static_cast<std::ptrdiff_t>(first), last - first, filler);
    write_file(manifest_of(store()), bytes);
  }

  /// Calls `check` with a `store` for each combination of lost sectors after `synced_`, for a
  /// manifest that ends at each of those sectors, and for one with old data in the first of them.
  void for_each_loss(const std::function<void()>& check) const {
    const std::string whole = read_file(manifest_of(image()));
    const std::size_t first = synced_ / kSectorBytes;
    const std::size_t sectors = (whole.size() - 1) / kSectorBytes + 1 - first;
    ASSERT_GT(whole.size(), synced_);
    ASSERT_LE(sectors, 6U);
    const auto start = [&](std::size_t sector) {
      return std::clamp((first + sector) * kSectorBytes, synced_, whole.size());
    };
    const auto check_with = [&](const std::string& manifest, const std::string& what) {
      SCOPED_TRACE(what);
      copy_as_killed(image(), store());
      write_file(manifest_of(store()), manifest);
      check();
    };
    const auto fill = [&](std::string& bytes, std::size_t sector, char filler) {
      const std::size_t length = start(sector + 1) - start(sector);
      bytes.replace(start(sector), length, length, filler);
    };
    for (std::size_t lost = 0; lost < std::size_t{1} << sectors; ++lost) {
      std::string bytes = whole;
      for (std::size_t sector = 0; sector < sectors; ++sector) {
        if ((lost >> sector & 1U) != 0) fill(bytes, sector, '\0');
      }
      check_with(bytes, "mask of lost sectors " + std::to_string(lost));
    }
    for (std::size_t sector = 0; sector < sectors; ++sector) {
      check_with(whole.substr(0, start(sector)), "ends at sector " + std::to_string(sector));
    }
    std::string stale = whole;
    fill(stale, 0, 'x');
    check_with(stale, "old data");
  }

  void expect_all(const Backend& backend, std::uint64_t last) const {
    EXPECT_EQ(last_commit(backend).value(), last);
    EXPECT_EQ(read_ledger(backend, last), Ledger::whole);
    for (const Table table : kWritten) {
      EXPECT_EQ(backend.get(table, "last").value(), std::to_string(last));
    }
  }

  void expect_starts_with_all() const {
    const auto backend = open_good(store());
    ASSERT_TRUE(backend);
    expect_all(*backend, last_);
  }

  void expect_refused_unchanged() const {
    const auto before = files_below(store());
    const auto opened = open_rocksdb(store());
    ASSERT_FALSE(opened);
    EXPECT_EQ(opened.error().code, Code::corrupt) << opened.error().message;
    EXPECT_THAT(opened.error().message, HasSubstr(manifest_of(store()).string()));
    EXPECT_TRUE(files_below(store()) == before);
  }

  TemporaryDirectory directory_;
  std::uint64_t last_ = 0;  ///< the last acknowledged commit
  std::size_t synced_ = 0;  ///< bytes of the image's manifest that are safe from a power failure
};

TEST_F(TornManifestTest, AnIngestionLosesNothing) {
  ingest();
  for_each_loss([this] { expect_starts_with_all(); });
}

TEST_F(TornManifestTest, TheFlushAtAStartLosesNothing) {
  restart();
  for_each_loss([this] { expect_starts_with_all(); });
}

TEST_F(TornManifestTest, ACompactionLosesNothing) {
  compact();
  fs::copy(earlier() / "rocksdb", image() / "rocksdb",
           fs::copy_options::recursive | fs::copy_options::skip_existing);
  for_each_loss([this] { expect_starts_with_all(); });
}

TEST_F(TornManifestTest, ANewManifestThatIsNotInUseYetLosesNothing) {
  restart();
  const fs::path name = fs::path("rocksdb") / manifest_of(image()).filename();
  overwrite(kSectorBytes, 2 * kSectorBytes);
  const std::string torn = read_file(store() / name);
  copy_as_killed(earlier(), store());
  write_file(store() / name, torn);
  expect_starts_with_all();
}

TEST_F(TornManifestTest, AReplicaIsAsAtAnEarlierCommit) {
  ingest({.is_copy = true});
  for_each_loss([this] {
    const auto backend = open_good(store(), {.is_copy = true});
    ASSERT_TRUE(backend);
    const bool is_torn = last_commit(*backend).value() < last_;
    expect_all(*backend, is_torn ? last_ - 10 : last_);
  });
}

TEST_F(TornManifestTest, AStoreOfTheFirstReleaseLosesNothing) {
  {
    OldStore old(image());
    commit_more(old);
    copy_as_killed(image(), earlier());
    old.move_to_tables();
  }
  synced_ = fs::file_size(manifest_of(earlier()));
  put_back("acknowledged");
  fs::copy(earlier() / "rocksdb", image() / "rocksdb",
           fs::copy_options::recursive | fs::copy_options::skip_existing);
  overwrite(synced_, synced_ + 20);
  expect_starts_with_all();
}

TEST_F(TornManifestTest, TheStoreGoesOnAfterwards) {
  ingest();
  overwrite(synced_, synced_ + 20);
  {
    const auto backend = open_good(store());
    ASSERT_TRUE(backend);
    commit_more(*backend);
    ASSERT_TRUE(backend->copy_to(directory_.path() / "copy", [](auto) { return Result<>(); }));
  }
  expect_starts_with_all();
  expect_all(*open_good(directory_.path() / "copy"), last_);
}

TEST_F(TornManifestTest, DamageThatTheMarkCoversIsRefused) {
  ingest();
  overwrite(synced_ - 20, synced_, 'x');
  expect_refused_unchanged();
}

TEST_F(TornManifestTest, DamageToASyncedCompactionIsRefusedThoughTheMarkIsOlder) {
  compact();
  overwrite(synced_, synced_ + 20);
  expect_refused_unchanged();
}

TEST_F(TornManifestTest, DamageToASyncedIngestionIsRefusedOnceItsLogIsGone) {
  commit_more(*open_good(image()));
  {
    const auto backend = open_good(image());
    copy_as_killed(image(), earlier());
    commit_more(*backend);
  }
  put_back("acknowledged");
  synced_ = fs::file_size(manifest_of(earlier()));
  overwrite(synced_, synced_ + 20);
  // The log had moved on to a new file, whose first record did not reach the disk. Each round
  // of commit_more is 11 records.
  fs::remove_all(store() / "log");
  fs::create_directory(store() / "log");
  write_file(store() / "log" / "0000000000000017.log", "");
  expect_refused_unchanged();
}

TEST_F(TornManifestTest, DamageToTheStartOfANewManifestIsRefusedThoughTheMarkIsOlder) {
  restart();
  for (std::size_t at = 0; at < synced_ / 2; at += kSectorBytes) {
    SCOPED_TRACE(at);
    overwrite(at, at + kSectorBytes);
    expect_refused_unchanged();
  }
}

TEST_F(TornManifestTest, AcceptingLossOpensAManifestThatIsDamagedInItsMiddle) {
  commit_more(*open_good(image()));
  {
    const auto backend = open_good(image());
    synced_ = fs::file_size(manifest_of(image()));
    commit_more(*backend);
  }
  overwrite(synced_, synced_ + 20);
  expect_refused_unchanged();
  ASSERT_TRUE(open_good(store(), {.accept_data_loss = true}));
  expect_starts_with_all();
}

TEST_F(TornManifestTest, AFirstStartThatLeftPartOfTheMarkIsRepeated) {
  fs::create_directory(image());
  ASSERT_TRUE(CommitMarker::open(image() / "acknowledged").value().set({}));
  const std::string mark = read_file(image() / "acknowledged");
  for (const std::string& part : {mark.substr(0, 24), std::string(mark.size(), '\0'),
                                  std::string(kSectorBytes, '\0') + mark.substr(kSectorBytes)}) {
    copy_as_killed(image(), store());
    write_file(store() / "acknowledged", part);
    EXPECT_TRUE(open_good(store()));
  }
}

TEST_F(TornManifestTest, ALogWithoutAStoreOrAMarkIsNoFirstStart) {
  commit_more(*open_good(store()));
  fs::remove_all(store() / "rocksdb");
  write_file(store() / "acknowledged", "");
  const auto opened = open_rocksdb(store());
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message, HasSubstr("is missing"));
}

}  // namespace
}  // namespace vcp::store

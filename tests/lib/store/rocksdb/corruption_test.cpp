// SPDX-License-Identifier: Apache-2.0
// Whatever happens to whichever file: all that was acknowledged is there, or words say it is not.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <functional>
#include <future>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "lib/store/directory.hpp"
#include "lib/store/ledger.hpp"
#include "lib/store/old_store.hpp"
#include "vcp/base/big_endian.hpp"

namespace vcp::store {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

constexpr std::uint64_t kInTables = 100;
constexpr std::uint64_t kLast = 200;

/// Which log has the newest commits.
struct LogKind {
  const char* name;

  /// A store in a new directory, with the first half of the ledger in table files and none in logs.
  std::function<std::unique_ptr<Backend>(const fs::path&)> make;

  /// Where each record ends.
  std::function<std::vector<std::size_t>(std::string_view)> ends;

  const char* next;  ///< a file that would come after the first one
};

const LogKind kOurs = {"Ours",
                       [](const fs::path& directory) {
                         commit_ledger(*open_good(directory), 1, kInTables);
                         return open_good(directory);
                       },
                       [](std::string_view log) {
                         std::vector<std::size_t> ends;
                         for (std::size_t at = 0;
                              at < log.size() && read_u64(log.substr(at + 8)) > 0;) {
                           at += (32 + read_u64(log.substr(at + 16)) + 511) / 512 * 512;
                           ends.push_back(at);
                         }
                         return ends;
                       },
                       "log/ffff.log"};

/// As stores had it before format 9. Its records are within one 32-KiB block, where each is whole:
/// 4 bytes of checksum, 2 of length, 1 of type, the payload.
const LogKind kRocksDbs = {"RocksDbs",
                           [](const fs::path& directory) {
                             auto store = std::make_unique<OldStore>(directory);
                             commit_ledger(*store, 1, kInTables);
                             store->move_to_tables();
                             return store;
                           },
                           [](std::string_view log) {
                             std::vector<std::size_t> ends;
                             for (std::size_t at = 0; at < log.size(); ends.push_back(at)) {
                               at += 7 + static_cast<unsigned char>(log.at(at + 4)) +
                                     256U * static_cast<unsigned char>(log.at(at + 5));
                             }
                             return ends;
                           },
                           "rocksdb/000900.log"};

/// A store as after `kill -9`: the first half of the ledger in table files, the second in the log.
class CorruptionTest : public testing::Test {
 protected:
  explicit CorruptionTest(const LogKind& kind = kOurs) : kind_(kind) {}

  void SetUp() override {
    backend_ = kind_.make(directory_.path() / "made");
    older_mark_ = read_file(made() / "acknowledged");
    commit_ledger(*backend_, kInTables + 1, kLast);
    copy_as_killed(made(), image());
  }

  [[nodiscard]] fs::path made() const { return directory_.path() / "made"; }
  [[nodiscard]] fs::path image() const { return directory_.path() / "image"; }
  [[nodiscard]] fs::path store() const { return directory_.path() / "store"; }

  /// The files of the image, relative to it, whose names contain `kind` and that are not empty.
  [[nodiscard]] std::vector<fs::path> files(std::string_view kind) const {
    std::vector<fs::path> found;
    for (const auto& entry : fs::recursive_directory_iterator(image())) {
      const bool named = entry.path().filename().string().find(kind) != std::string::npos;
      if (named && entry.is_regular_file() && entry.file_size() > 0) {
        found.push_back(fs::relative(entry.path(), image()));
      }
    }
    return found;
  }

  [[nodiscard]] fs::path log() const {
    const std::vector<fs::path> logs = files(".log");
    EXPECT_EQ(logs.size(), 1U);
    return logs.front();
  }

  /// A fresh copy of the image with one file replaced by what `damage` makes of it.
  void damage(const fs::path& file, const std::function<std::string(std::string)>& change) {
    copy_as_killed(image(), store());
    write_file(store() / file, change(read_file(store() / file)));
  }

  const LogKind& kind_;
  TemporaryDirectory directory_;
  std::unique_ptr<Backend> backend_;  ///< of which the image was made
  std::string older_mark_;            ///< from before the second half
};

/// Whole, or refused with words, at opening or at reading.
void expect_whole_or_refused(const fs::path& store) {
  const auto opened = open_rocksdb(store);
  if (opened) {
    EXPECT_NE(read_ledger(**opened, kLast), Ledger::wrong);
  } else {
    EXPECT_EQ(opened.error().code, Code::corrupt) << opened.error().message;
    EXPECT_THAT(opened.error().message, HasSubstr("--accept-data-loss"));
  }
}

std::string flipped(std::string bytes, std::size_t at) {
  bytes[at] = static_cast<char>(bytes[at] ^ 0x10);
  return bytes;
}

struct Damage {
  const char* name;
  std::function<void(const fs::path&)> apply;
};

void change(const fs::path& file, const std::function<std::string(std::string)>& to) {
  write_file(file, to(read_file(file)));
}

const std::vector<Damage>& damages() {
  static const std::vector<Damage> all = {
      {"FlippedInTheMiddle",
       [](const fs::path& file) {
         change(file, [](std::string bytes) { return flipped(bytes, bytes.size() / 2); });
       }},
      {"FlippedAtTheStart",
       [](const fs::path& file) {
         change(file, [](std::string bytes) { return flipped(bytes, 0); });
       }},
      {"FlippedNearTheEnd",
       [](const fs::path& file) {
         change(file, [](std::string bytes) {
           return flipped(bytes, bytes.size() - std::min<std::size_t>(bytes.size(), 9));
         });
       }},
      {"CutInHalf",
       [](const fs::path& file) {
         change(file, [](const std::string& bytes) { return bytes.substr(0, bytes.size() / 2); });
       }},
      {"CutByAByte",
       [](const fs::path& file) {
         change(file, [](const std::string& bytes) { return bytes.substr(0, bytes.size() - 1); });
       }},
      {"Zeroed",
       [](const fs::path& file) {
         change(file, [](const std::string& bytes) { return std::string(bytes.size(), '\0'); });
       }},
      {"Emptied", [](const fs::path& file) { change(file, [](const auto&) { return ""; }); }},
      {"Deleted", [](const fs::path& file) { fs::remove(file); }},
  };
  return all;
}

constexpr std::array kKinds = {".log",    ".sst",     "MANIFEST",     "CURRENT",
                               "OPTIONS", "IDENTITY", "acknowledged", "LOCK"};

using FileDamage = std::tuple<const char*, Damage, const LogKind*>;

class AnyFile : public CorruptionTest, public testing::WithParamInterface<FileDamage> {
 protected:
  AnyFile() : CorruptionTest(*std::get<2>(GetParam())) {}
};

INSTANTIATE_TEST_SUITE_P(All, AnyFile,
                         testing::Combine(testing::ValuesIn(kKinds), testing::ValuesIn(damages()),
                                          testing::Values(&kOurs, &kRocksDbs)),
                         [](const auto& parameter) {
                           std::string kind = std::get<0>(parameter.param);
                           std::erase(kind, '.');
                           return kind + std::get<1>(parameter.param).name +
                                  std::get<2>(parameter.param)->name;
                         });

TEST_P(AnyFile, IsWholeOrRefused) {
  const auto& [kind, damage, log] = GetParam();
  for (const fs::path& file : files(kind)) {
    SCOPED_TRACE(file);
    copy_as_killed(image(), store());
    damage.apply(store() / file);
    expect_whole_or_refused(store());
  }
}

TEST_F(CorruptionTest, TheImageItselfIsWhole) {
  copy_as_killed(image(), store());
  EXPECT_EQ(read_ledger(*open_good(store()), kLast), Ledger::whole);
}

/// Opens with loss, checks that commits up to `kept` are there, goes on and opens normally.
void expect_goes_on_from(const fs::path& store, std::uint64_t kept) {
  {
    const auto opened = open_good(store, {.accept_data_loss = true});
    ASSERT_TRUE(opened);
    EXPECT_EQ(last_commit(*opened).value(), kept);
    EXPECT_EQ(read_ledger(*opened, kept), Ledger::whole);
    commit_ledger(*opened, kept + 1, kept + 10);
  }
  EXPECT_EQ(read_ledger(*open_good(store), kept + 10), Ledger::whole);
}

/// What happens to the log, whichever it is.
class LogDamageTest : public CorruptionTest, public testing::WithParamInterface<const LogKind*> {
 protected:
  LogDamageTest() : CorruptionTest(*GetParam()) {}

  void SetUp() override {
    CorruptionTest::SetUp();
    records_ = read_file(image() / log());
    ends_ = kind_.ends(records_);
    ASSERT_EQ(ends_.size(), kLast - kInTables);
    records_.resize(ends_.back());  // without the zeros that may follow
  }

  /// A fresh copy of the image with these bytes as its log.
  void replace_log(std::string_view bytes) {
    damage(log(), [bytes](const auto&) { return std::string(bytes); });
  }

  /// Has the log go on in a new file, and leaves out the records [first, last) between the two.
  void split(std::size_t first, std::size_t last) {
    replace_log(records_.substr(0, ends_[first - 1]));
    write_file(store() / kind_.next, records_.substr(ends_[last - 1]));
  }

  std::string records_;
  std::vector<std::size_t> ends_;  ///< where each record ends
};

INSTANTIATE_TEST_SUITE_P(All, LogDamageTest, testing::Values(&kOurs, &kRocksDbs),
                         [](const auto& parameter) { return parameter.param->name; });

TEST_P(LogDamageTest, ACutLogIsRefusedWithTheNumberOfCommitsThatAreMissing) {
  replace_log(records_.substr(0, ends_[98] + 50));
  const auto opened = open_rocksdb(store());
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message, HasSubstr("1 acknowledged commits are missing"));
}

TEST_P(LogDamageTest, AnEmptiedLogIsRefused) {
  replace_log("");
  const auto opened = open_rocksdb(store());
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message, HasSubstr("100 acknowledged commits are missing"));
}

TEST_P(LogDamageTest, ARefusalChangesNothing) {
  replace_log(records_.substr(0, records_.size() / 2));
  const std::string before = read_file(store() / log());
  ASSERT_FALSE(open_rocksdb(store()));
  ASSERT_FALSE(open_rocksdb(store()));
  EXPECT_EQ(read_file(store() / log()), before);
  write_file(store() / log(), records_);
  EXPECT_EQ(read_ledger(*open_good(store()), kLast), Ledger::whole);
}

TEST_P(LogDamageTest, ATornRecordThatWasNeverAcknowledgedIsDropped) {
  replace_log(records_.substr(0, ends_[98] + 50));
  write_file(store() / "acknowledged", older_mark_);
  const auto reopened = open_good(store());
  EXPECT_EQ(read_ledger(*reopened, kLast - 1), Ledger::whole);
  EXPECT_EQ(last_commit(*reopened).value(), kLast - 1);
}

TEST_P(LogDamageTest, TwoLogsThatJoinAreReplayed) {
  split(50, 50);
  EXPECT_EQ(read_ledger(*open_good(store()), kLast), Ledger::whole);
}

TEST_P(LogDamageTest, AHoleBetweenTwoLogsIsRefused) {
  split(50, 51);
  const auto opened = open_rocksdb(store());
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message, HasSubstr("commits are missing"));
}

TEST_P(LogDamageTest, ALogThatIsGoneBeforeAnotherIsRefused) {
  split(50, 50);
  fs::remove(store() / log());
  const auto opened = open_rocksdb(store());
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message, HasSubstr("commits are missing"));
}

TEST_P(LogDamageTest, AcceptingLossKeepsWhatStandsBeforeTheHole) {
  split(50, 51);
  const auto reopened = open_good(store(), {.accept_data_loss = true});
  const std::uint64_t kept = last_commit(*reopened).value();
  EXPECT_EQ(kept, kInTables + 50);
  EXPECT_EQ(read_ledger(*reopened, kept), Ledger::whole);
  EXPECT_FALSE(reopened->get(Table::active, ledger_key(kLast)).value());
}

TEST_P(LogDamageTest, AcceptingLossGoesOnAfterACutLog) {
  replace_log(records_.substr(0, ends_[98] + 50));
  expect_goes_on_from(store(), kLast - 1);
}

TEST_P(LogDamageTest, AcceptingLossGoesOnAfterAnEmptiedLog) {
  replace_log("");
  expect_goes_on_from(store(), kInTables);
}

TEST_P(LogDamageTest, AcceptingLossGoesOnBeforeAFlippedByte) {
  replace_log(flipped(records_, ends_[49] + 20));
  ASSERT_FALSE(open_rocksdb(store()));
  expect_goes_on_from(store(), kInTables + 50);
}

/// The power went while the last record was written, whose pages reach the disk in any order.
class PowerCutTest : public LogDamageTest {
 protected:
  static constexpr std::size_t kPage = 4096;

  void SetUp() override {
    LogDamageTest::SetUp();
    mark_ = read_file(image() / "acknowledged");
    begin_ = ends_.back();
    Batch batch;
    for (int i = 0; i < 10; ++i) {
      batch.put(Table::active, "long " + std::to_string(i), std::string(3'600, 'x'));
    }
    Committer committer(*backend_);
    std::promise<void> written;
    committer.commit(kLast + 1, std::move(batch),
                     [&written](const Result<>&) { written.set_value(); });
    written.get_future().wait();
    copy_as_killed(made(), image());
    records_ = read_file(image() / log());
  }

  /// Leaves zeros where the log's bytes [first, last) were, and this mark beside it.
  void lose(std::size_t first, std::size_t last, const std::string& mark) {
    last = std::min(last, records_.size());
    std::string bytes = records_;
    replace_log(bytes.replace(first, last - first, last - first, '\0'));
    write_file(store() / "acknowledged", mark);
  }

  std::string mark_;       ///< as it was while the last record was written
  std::size_t begin_ = 0;  ///< where the last record begins
};

INSTANTIATE_TEST_SUITE_P(All, PowerCutTest, testing::Values(&kOurs, &kRocksDbs),
                         [](const auto& parameter) { return parameter.param->name; });

TEST_P(PowerCutTest, TheLastRecordIsLeftOutWhicheverOfItsPagesAreMissing) {
  constexpr std::size_t kContentBytes = 36'000;
  std::size_t first = begin_;
  for (std::size_t next = begin_ / kPage * kPage + kPage; first < begin_ + kContentBytes;
       next += kPage) {
    SCOPED_TRACE(first);
    lose(first, next, mark_);
    const auto reopened = open_good(store());
    ASSERT_TRUE(reopened);
    EXPECT_EQ(last_commit(*reopened).value(), kLast);
    EXPECT_EQ(read_ledger(*reopened, kLast), Ledger::whole);
    EXPECT_FALSE(reopened->get(Table::active, "long 0").value());
    first = next;
  }
}

TEST_P(PowerCutTest, TheStoreGoesOnAfterIt) {
  lose(begin_ + 100, begin_ + 200, older_mark_);
  commit_ledger(*open_good(store()), kLast + 1, kLast + 20);
  EXPECT_EQ(read_ledger(*open_good(store()), kLast + 20), Ledger::whole);
}

TEST_P(PowerCutTest, ARecordThatSomebodyWasToldOfIsMissed) {
  lose(begin_ + 100, begin_ + 200, read_file(image() / "acknowledged"));
  const auto opened = open_rocksdb(store());
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message, HasSubstr("1 acknowledged commits are missing"));
}

TEST_P(PowerCutTest, ARecordBeforeTheLastIsMissedThoughTheMarkIsOlder) {
  lose(ends_[98] + 10, ends_[98] + 20, older_mark_);
  const auto opened = open_rocksdb(store());
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, Code::corrupt);
}

TEST_F(CorruptionTest, AnUnfinishedRecordAtTheEndOfTheListOfTableFilesIsLeftOut) {
  const fs::path list = files("MANIFEST").front();
  const std::string record = std::string("\1\2\3\4\x64\0\1", 7) + std::string(100, '\0');
  for (const std::size_t written : {record.size(), std::size_t{50}, std::size_t{3}}) {
    damage(list, [&](const std::string& bytes) { return bytes + record.substr(0, written); });
    EXPECT_EQ(read_ledger(*open_good(store()), kLast), Ledger::whole);
  }
  // A refusal for another reason leaves it as it was.
  damage(list, [&](const std::string& bytes) { return bytes + record; });
  write_file(store() / log(), "");
  const std::string before = read_file(store() / list);
  EXPECT_FALSE(open_rocksdb(store()));
  EXPECT_EQ(read_file(store() / list), before);
}

TEST_F(CorruptionTest, AListOfTableFilesThatIsCutAnywhereIsRefused) {
  const fs::path list = files("MANIFEST").front();
  for (std::size_t size = 0; size < fs::file_size(image() / list); size += 13) {
    SCOPED_TRACE(size);
    damage(list, [size](const std::string& bytes) { return bytes.substr(0, size); });
    EXPECT_FALSE(open_rocksdb(store()));
  }
}

TEST_F(CorruptionTest, AMarkThatIsGoneIsRefusedBecauseNothingIsKnown) {
  copy_as_killed(image(), store());
  fs::remove(store() / "acknowledged");
  for (int attempt = 0; attempt < 2; ++attempt) {
    const auto opened = open_rocksdb(store());
    ASSERT_FALSE(opened);
    EXPECT_THAT(opened.error().message, HasSubstr("no way to tell"));
  }
}

TEST_F(CorruptionTest, AMarkOlderThanTheStoreIsFine) {
  damage("acknowledged", [this](const auto&) { return older_mark_; });
  EXPECT_EQ(read_ledger(*open_good(store()), kLast), Ledger::whole);
}

TEST_F(CorruptionTest, AStoreThatIsGoneIsNotReplacedByANewOne) {
  copy_as_killed(image(), store());
  fs::remove_all(store() / "rocksdb");
  const auto opened = open_rocksdb(store());
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, Code::corrupt);
  EXPECT_THAT(opened.error().message, HasSubstr("is missing"));
}

TEST_F(CorruptionTest, AcceptingLossGoesOnWithAListOfTableFilesThatIsCut) {
  const fs::path list = files("MANIFEST").front();
  damage(list, [](const std::string& bytes) { return bytes.substr(0, bytes.size() - 1); });
  ASSERT_FALSE(open_rocksdb(store()));
  EXPECT_TRUE(open_good(store(), {.accept_data_loss = true}));
  EXPECT_TRUE(open_good(store()));
}

TEST_F(CorruptionTest, AcceptingLossGoesOnWithoutAMark) {
  copy_as_killed(image(), store());
  fs::remove(store() / "acknowledged");
  expect_goes_on_from(store(), kLast);
}

TEST_F(CorruptionTest, AcceptingLossGoesOnWithADamagedMark) {
  damage("acknowledged", [](const std::string& bytes) { return flipped(bytes, 12); });
  expect_goes_on_from(store(), kLast);
}

TEST_F(CorruptionTest, AcceptingLossStartsAnewWhereTheStoreIsGone) {
  copy_as_killed(image(), store());
  fs::remove_all(store() / "rocksdb");
  expect_goes_on_from(store(), 0);
}

TEST_F(CorruptionTest, AcceptingLossDoesNotOpenWhatCannotBeRead) {
  damage(files("CURRENT").front(), [](const auto&) { return ""; });
  const auto opened = open_rocksdb(store(), {.accept_data_loss = true});
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message, HasSubstr("restore a backup"));
}

}  // namespace
}  // namespace vcp::store

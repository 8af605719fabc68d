// SPDX-License-Identifier: Apache-2.0
#include "rocksdb/commit_log.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/store/directory.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::store {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;

constexpr LogSecret kSecret{1, 2, 3};

std::vector<std::uint64_t> numbers_in(std::string_view bytes) {
  std::vector<std::uint64_t> numbers;
  LogReader reader(kSecret, bytes);
  while (const auto record = reader.next()) numbers.push_back(record->number);
  return numbers;
}

TEST(LogReader, FindsRecordsAmongZerosAndTheirContents) {
  const std::string large(5'000, 'x');
  const std::string log =
      LogRecord(kSecret, 7, "").joined() + LogRecord(kSecret, 8, large).joined() +
      std::string(3 * kSectorBytes, '\0') + LogRecord(kSecret, 9, "end").joined();
  LogReader reader(kSecret, log);
  EXPECT_EQ(reader.next()->contents, "");
  EXPECT_EQ(reader.next()->contents, large);
  EXPECT_EQ(reader.next()->contents, "end");
  EXPECT_FALSE(reader.next());
}

TEST(LogReader, ReadsARecordOfStoreFormat11) {
  const std::string head =
      from_hex("9d4a914749f51c1100000000000000070000000000000003c8d37ac4e487f0bf").value();
  EXPECT_THAT(numbers_in(head + "old"), ElementsAre(7));
  EXPECT_THAT(numbers_in(head + "odd"), ElementsAre());
}

TEST(LogReader, TakesNoRecordOfAnotherLog) {
  EXPECT_THAT(numbers_in(LogRecord({4, 5, 6}, 1, "contents").joined()), ElementsAre());
}

TEST(LogReader, TakesNothingInsideARecordForOne) {
  std::string forged = LogRecord({}, 9, "what a user submits").joined();
  std::string log = LogRecord(kSecret, 1, std::string(480, 'x') + forged).joined();
  log[0] ^= 1;
  EXPECT_THAT(numbers_in(log), ElementsAre());
}

/// Simulates the damage that a power failure does to unsynced sectors.
void disturb(std::string& bytes, std::size_t first, Random& random) {
  const std::size_t sectors = (bytes.size() - first) / kSectorBytes;
  const auto sector = [&] {
    return bytes.begin() +
           static_cast<std::ptrdiff_t>(first + random.below(sectors) * kSectorBytes);
  };
  const auto end = [](auto begin) { return begin + kSectorBytes; };
  const auto one = sector();
  const auto other = sector();
  switch (random.below(4)) {
    case 0:  // lost
      std::fill(one, end(one), '\0');
      break;
    case 1:  // written to the wrong sector
      std::swap_ranges(one, end(one), other);
      break;
    case 2:  // partially written
      std::fill(one + static_cast<std::ptrdiff_t>(random.below(kSectorBytes)), end(one), '\0');
      break;
    default:  // lost, along with all later sectors
      std::fill(one, bytes.end(), '\0');
  }
}

TEST(LogReader, HasAllRecordsButTheOneThatWasBeingWritten) {
  SeededRandom random(21);
  for (int round = 0; round < 2'000; ++round) {
    std::string log;
    std::vector<std::uint64_t> written;
    std::string last;
    for (std::uint64_t number = 1; number <= 4; ++number) {
      std::string contents(random.below(4'000), '\0');
      random.fill(std::as_writable_bytes(std::span(contents)));
      last = LogRecord(kSecret, number, contents).joined();
      log += last;
      written.push_back(number);
    }
    const std::string whole = log;
    disturb(log, log.size() - last.size(), random);
    if (log != whole) written.pop_back();
    ASSERT_EQ(numbers_in(log), written) << "round " << round;
  }
}

class CommitLogTest : public testing::Test {
 protected:
  [[nodiscard]] fs::path log() const { return directory_.path() / "log"; }

  [[nodiscard]] std::size_t files() const {
    return static_cast<std::size_t>(
        std::distance(fs::directory_iterator(log()), fs::directory_iterator()));
  }

  /// The contents after record number `covered`.
  std::vector<std::string> read(std::uint64_t covered) {
    std::vector<std::string> found;
    end_ = read_log(log(), kSecret, covered, [&found](std::string_view contents) -> Result<> {
             found.emplace_back(contents);
             return {};
           }).value();
    return found;
  }

  TemporaryDirectory directory_;
  LogEnd end_;
};

TEST_F(CommitLogTest, GivesBackWhatWasAdded) {
  const auto log = CommitLog::begin(this->log(), kSecret, 41).value();
  ASSERT_TRUE(log->append("one"));
  ASSERT_TRUE(log->append(std::string(1 << 20, 'x')));
  ASSERT_TRUE(log->append("three"));
  EXPECT_THAT(read(41), ElementsAre("one", std::string(1 << 20, 'x'), "three"));
  EXPECT_EQ(end_.last, 44U);
  EXPECT_THAT(read(43), ElementsAre("three"));
  EXPECT_FALSE(end_.hole);
}

TEST_F(CommitLogTest, WritesZerosAheadOfSmallRecordsOnly) {
  const auto log = CommitLog::begin(this->log(), kSecret, 0).value();
  const auto size = [this] { return fs::directory_iterator(this->log())->file_size(); };
  const std::string large(100'000, 'x');
  ASSERT_TRUE(log->append(large));
  EXPECT_EQ(size(), LogRecord(kSecret, 1, large).joined().size());
  ASSERT_TRUE(log->append("small"));
  const auto with_zeros = size();
  ASSERT_TRUE(log->append("small"));
  ASSERT_TRUE(log->append(large));
  EXPECT_EQ(size(), with_zeros);
  EXPECT_THAT(read(0), ElementsAre(large, "small", "small", large));
}

TEST_F(CommitLogTest, TellsOfRecordsThatAreMissing) {
  const auto log = CommitLog::begin(this->log(), kSecret, 41).value();
  ASSERT_TRUE(log->append("one"));
  EXPECT_THAT(read(40), ElementsAre());
  EXPECT_TRUE(end_.hole);
}

TEST_F(CommitLogTest, HoldsNothingWhereThereIsNoDirectory) {
  EXPECT_THAT(read(5), ElementsAre());
  EXPECT_EQ(end_.last, 5U);
}

TEST_F(CommitLogTest, RemovesFilesThatAreNotNeededAnyMore) {
  constexpr std::size_t kRecord = 6 << 20;  // three fill a file
  const auto log = CommitLog::begin(this->log(), kSecret, 0).value();
  for (int i = 0; i < 7; ++i) ASSERT_TRUE(log->append(std::string(kRecord, 'x')));
  EXPECT_EQ(files(), 3U);
  ASSERT_TRUE(log->cut(2));
  EXPECT_EQ(files(), 3U);
  ASSERT_TRUE(log->cut(3));
  EXPECT_EQ(files(), 2U);
  ASSERT_TRUE(log->cut(7));
  EXPECT_EQ(files(), 1U);
  ASSERT_TRUE(log->append("goes on"));
  EXPECT_THAT(read(7), ElementsAre("goes on"));
}

}  // namespace
}  // namespace vcp::store

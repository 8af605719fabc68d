// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "lib/store/log_file.hpp"

namespace vcp::store {
namespace {

TEST(LogTail, OfAWholeFileIsItsEnd) {
  LogFile log;
  for (const std::size_t size : {10, 0, 100'000, 3}) log.add(size);
  const LogTail tail = tail_of(log.bytes);
  EXPECT_EQ(tail.end, log.bytes.size());
  EXPECT_FALSE(tail.damaged);
}

TEST(LogTail, OfARecordThatWasBeingWrittenIsTheEndOfTheOneBefore) {
  LogFile log;
  log.add(10);
  log.add(100'000);
  const LogTail tail = tail_of(std::string_view(log.bytes).substr(0, 70'000));
  EXPECT_EQ(tail.end, log.ends[0]);
  EXPECT_TRUE(tail.damaged);
  EXPECT_FALSE(tail.has_later_record);
}

TEST(LogTail, GoesOnWhereARecordFollowsTheDamage) {
  LogFile log;
  for (int i = 0; i < 3; ++i) log.add(10);
  log.bytes[log.ends[0] + 8] = 'y';
  const LogTail tail = tail_of(log.bytes);
  EXPECT_EQ(tail.end, log.ends[0]);
  EXPECT_TRUE(tail.has_later_record);
}

TEST(LogTail, GoesOnWhereARecordBeginsWithTheNextBlock) {
  LogFile log;
  log.add(LogFile::kBlockBytes - LogFile::kHeaderBytes);
  log.add(10);
  log.bytes[100] = 'y';
  EXPECT_TRUE(tail_of(log.bytes).has_later_record);
}

}  // namespace
}  // namespace vcp::store

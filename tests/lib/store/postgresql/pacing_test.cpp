// SPDX-License-Identifier: Apache-2.0
#include "postgresql/libpq/pacing.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "coordinator.hpp"
#include "server.hpp"

namespace vcp::store {
namespace {

std::string random_bytes(std::size_t size) {
  std::string bytes(size, '\0');
  SystemRandom().fill(std::as_writable_bytes(std::span(bytes)));
  return bytes;
}

TEST(Pacing, StepsSettleAtWhatTheLineCarriesInUnderASecond) {
  for (const std::size_t bytes_per_second : {64'000U, 1'000'000U, 4'000'000U}) {
    for (const std::size_t writers : {1U, 4U, 64U}) {
      std::size_t step = kFirstStepBytes / writers;
      std::chrono::milliseconds delay{};
      for (int round = 0; round < 20; ++round) {
        delay = std::chrono::milliseconds(1'000 * step * writers / bytes_per_second);
        ASSERT_LT(delay.count(), 1'000);
        step = next_step_bytes(step, step, delay, writers);
      }
      EXPECT_GT(delay.count(), 100);
    }
  }
}

TEST(Pacing, DeletesExactlyTheChosenRowsInSeveralSteps) {
  const std::string url = PostgresServer::get().new_schema();
  ASSERT_TRUE(PostgresServer::query(url,
                                    "create table t as select n::bigint, repeat('x', 900) as piece"
                                    " from generate_series(-1000, 1000) as n"));
  Connection connection = Connection::open(url, [](auto) { return true; }).value();
  int flushes = 0;
  Pacer pacer([&]() -> Result<std::chrono::steady_clock::duration> {
    ++flushes;
    return std::chrono::milliseconds(1);
  });
  const Deletion rows{.table = "t", .key = "n", .column = "piece", .condition = "n < $1::bigint"};
  ASSERT_TRUE(delete_in_steps(connection, pacer, rows, std::uint64_t{991}));
  EXPECT_EQ(PostgresServer::text(url, "select count(*) || ' from ' || min(n) from t"),
            "10 from 991");
  EXPECT_GT(flushes, 10);
}

class LargeWrites : public testing::Test {
 protected:
  [[nodiscard]] std::string count(const std::string& rows) const {
    return PostgresServer::text(database_, "select count(*)::text from " + rows);
  }
  void sql(const std::string& statement) const {
    ASSERT_TRUE(PostgresServer::query(database_, statement)) << statement;
  }
  /// Makes inserts into the table fail with a full disk if the condition holds.
  void fill(const std::string& table, const std::string& condition) const {
    sql("create function no_room() returns trigger language plpgsql as"
        " $$ begin raise 'no room' using errcode = 'disk_full'; end $$");
    sql("create trigger no_room before insert on " + table + " for each row when (" + condition +
        ") execute function no_room()");
  }

  std::string database_ = PostgresServer::get().new_schema();
  std::string large_ = random_bytes(2'000'000);
};

TEST_F(LargeWrites, ACommitInPartsReachesTheNextLeaderWhole) {
  SharingCoordinator first(database_, 1 << 30);
  first.lead();
  ASSERT_TRUE(first.put("a", large_));
  EXPECT_NE(count("vcp_log where position < 0"), "0");
  first.resign();
  SharingCoordinator second(database_);
  second.lead();
  EXPECT_TRUE(second.get("a") == large_);
}

TEST_F(LargeWrites, ACommitWithAMissingPartIsReportedAsDamage) {
  SharingCoordinator first(database_, 1 << 30);
  first.lead();
  ASSERT_TRUE(first.put("a", large_));
  first.resign();
  sql("delete from vcp_log where position = (select min(position) from vcp_log)");
  SharingCoordinator second(database_);
  EXPECT_EQ(second.store().stand_by("b", {}).error().code, Code::corrupt);
}

TEST_F(LargeWrites, ACommitInPartsIsRepeatedOnANewConnection) {
  SharingCoordinator first(database_, 1 << 30);
  first.lead();
  ASSERT_TRUE(first.put("a", "1"));
  sql("select pg_terminate_backend(pid, 10000) from pg_stat_activity"
      " where query like 'with leader%'");
  ASSERT_TRUE(first.put("a", large_));
  first.resign();
  SharingCoordinator second(database_);
  second.lead();
  EXPECT_TRUE(second.get("a") == large_);
}

TEST_F(LargeWrites, ADeposedLeaderLeavesNoParts) {
  SharingCoordinator first(database_, 1 << 30);
  first.lead();
  sql("update vcp_mesh set term = 7");
  EXPECT_FALSE(first.put("a", large_.substr(0, 33'000)));
  EXPECT_EQ(count("vcp_log where position <> 0"), "0");
}

TEST_F(LargeWrites, SnapshotsKeepLargeRecordsAndCutTheirParts) {
  SharingCoordinator first(database_, 100'000);
  first.lead();
  ASSERT_TRUE(first.put("a", large_));
  while (count("vcp_log where position between -2097152 and 1") != "0") {
    ASSERT_TRUE(first.put("b", large_.substr(0, 200'000)));
  }
  first.resign();
  SharingCoordinator second(database_);
  second.lead();
  EXPECT_TRUE(second.get("a") == large_);
}

TEST_F(LargeWrites, AFailedCommitKeepsTheLeadUntilTheDatabaseHasRoomAgain) {
  SharingCoordinator first(database_);
  first.lead();
  fill("vcp_log", "true");
  EXPECT_EQ(first.put("a", "1").error().code, Code::no_space);
  EXPECT_TRUE(first.records().outage());
  EXPECT_TRUE(first.leads().holds());
  sql("drop trigger no_room on vcp_log");
  while (first.leads().holds()) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  first.resign();
  first.lead();
  EXPECT_TRUE(first.put("a", "2"));
}

TEST_F(LargeWrites, AnUploadThatFailsHalfwayLeavesNothing) {
  SharingCoordinator first(database_);
  TemporaryDirectory directory;
  SystemRandom random;
  first.lead();
  fill("vcp_content", "new.number = 2");
  auto contents = ContentStore::open(directory.path(), random, &first.leads().contents());
  EXPECT_EQ(contents->put(large_).error().code, Code::no_space);
  EXPECT_EQ(count("vcp_content"), "0");
}

TEST_F(LargeWrites, TheSameContentCanBeUploadedSeveralTimesAtOnce) {
  SharingCoordinator first(database_);
  TemporaryDirectory directory;
  SystemRandom random;
  first.lead();
  auto contents = ContentStore::open(directory.path(), random, &first.leads().contents());
  {
    std::vector<std::jthread> uploads(3);
    for (auto& upload : uploads) upload = std::jthread([&] { EXPECT_TRUE(contents->put(large_)); });
  }
  EXPECT_EQ(PostgresServer::text(database_, "select sum(length(piece))::text from vcp_content"),
            "2000000");
  ASSERT_TRUE(contents->remove(sha256(large_)));
  EXPECT_EQ(count("vcp_content"), "0");
}

}  // namespace
}  // namespace vcp::store

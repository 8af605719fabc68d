// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <stop_token>
#include <string>
#include <thread>

#include "coordinator.hpp"
#include "postgresql/election/leader_lease.hpp"
#include "postgresql/follower.hpp"
#include "postgresql/libpq/postgres_tables.hpp"
#include "postgresql/replica.hpp"
#include "server.hpp"
#include "vcp/store/committer.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::store {
namespace {

using testing::HasSubstr;

/// Returns false if the condition has not come true within two minutes.
bool comes_true(const std::function<bool()>& condition) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::minutes(2);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > until) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  return true;
}

class SharedStoreTest : public testing::Test {
 protected:
  void sql(const std::string& statement) {
    ASSERT_TRUE(PostgresServer::query(database_, statement)) << statement;
  }

  /// Makes `event` fail with that error for the rows that meet the condition.
  void refuse(const std::string& event, const std::string& error,
              const std::string& when = "true") {
    sql("create or replace function refuse() returns trigger language plpgsql as"
        " $$ begin raise " +
        error + "; end $$");
    sql("create or replace trigger refuse before " + event + " for each row when (" + when +
        ") execute function refuse()");
  }

  [[nodiscard]] std::string pieces() const {
    return PostgresServer::text(database_, "select count(*)::text from vcp_content");
  }

  /// Returns the error from a coordinator that cannot use the database.
  static std::string refusal(const std::string& database) {
    TemporaryDirectory directory;
    SystemRandom random;
    const auto opened = SharedStore::open(
        {.database = database, .directory = directory.path(), .check_note = {}}, random);
    return opened ? "none" : opened.error().message;
  }

  std::string database_ = PostgresServer::get().new_schema();
};

TEST_F(SharedStoreTest, TheNextLeaderHasWhatWasCommitted) {
  SharingCoordinator first(database_);
  SharingCoordinator second(database_);
  first.lead();
  ASSERT_TRUE(first.put("a", "1"));
  first.resign();
  second.lead();
  EXPECT_EQ(second.get("a"), "1");
  ASSERT_TRUE(second.put("a", "2"));
  second.resign();
  first.lead();
  EXPECT_EQ(first.get("a"), "2");
}

TEST_F(SharedStoreTest, WhoeverIsDeposedCommitsNothingMore) {
  SharingCoordinator first(database_);
  first.lead();
  ASSERT_TRUE(first.put("a", "1"));
  sql("update vcp_mesh set term = 7");  // as if both clocks were wrong
  const Result<> refused = first.put("a", "2");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unavailable);
  EXPECT_FALSE(first.leads().holds());
  EXPECT_EQ(first.get("a"), "1");
  EXPECT_FALSE(first.put("b", "1"));
}

TEST_F(SharedStoreTest, ADatabaseThatWentBackInTimeEndsTheLeadAndIsFollowed) {
  SharingCoordinator first(database_);
  first.lead();
  ASSERT_TRUE(first.put("a", "1"));
  ASSERT_TRUE(first.put("a", "2"));
  sql("delete from vcp_log where position = 2");  // as if a standby had missed it
  EXPECT_FALSE(first.put("b", "1"));
  first.resign();
  first.lead();
  EXPECT_EQ(first.get("a"), "1");
  EXPECT_EQ(first.get("b"), "nothing");
}

TEST_F(SharedStoreTest, ACommitGoesOnAfterTheDatabaseCrashed) {
  SharingCoordinator first(database_);
  first.lead();
  ASSERT_TRUE(first.put("a", "1"));
  PostgresServer::get().crash_and_restart();
  if (!first.put("a", "2")) {  // the write outlasted the lease
    first.resign();
    first.lead();
    ASSERT_TRUE(first.put("a", "2"));
  }
  SharingCoordinator second(database_);
  first.resign();
  second.lead();
  EXPECT_EQ(second.get("a"), "2");
}

TEST_F(SharedStoreTest, WhatTheStandbyDidNotConfirmIsNotAcknowledged) {
  SharingCoordinator first(database_);
  first.lead();
  ASSERT_TRUE(first.put("a", "1"));
  sql("alter system set synchronous_standby_names = 'nobody'");
  sql("select pg_reload_conf()");
  // The next lease renewal shows that commits are now blocked.
  const std::string waits =
      "select 1 / (select count(*) from pg_stat_activity where wait_event = 'SyncRep')";
  while (!PostgresServer::query(database_, waits)) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  {
    // Simulate an impatient operator. The commits then succeed with a warning.
    const std::jthread cancels([this](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        sql("select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'");
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
      }
    });
    EXPECT_FALSE(first.put("a", "2"));
  }
  sql("alter system reset synchronous_standby_names");
  sql("select pg_reload_conf()");
  first.resign();
  first.lead();
  ASSERT_TRUE(first.put("a", "3"));
  EXPECT_EQ(first.get("a"), "3");
}

TEST_F(SharedStoreTest, ANewCoordinatorBeginsWithASnapshotAndTheLogAfterIt) {
  SharingCoordinator first(database_, 100'000);
  first.lead();
  const std::string value(10'000, 'x');
  // Write enough to truncate the log, which requires two snapshots.
  const std::string cut = "select 1 / (select count(*) from vcp_log where position = 0)";
  int number = 0;
  while (PostgresServer::query(database_, cut)) {
    ++number;
    ASSERT_TRUE(first.put("key " + std::to_string(number % 50), value + std::to_string(number)));
  }
  ASSERT_TRUE(first.put("last", "1"));
  first.resign();
  SharingCoordinator second(database_);
  second.lead();
  for (int key = std::max(1, number - 49); key <= number; ++key) {
    EXPECT_EQ(second.get("key " + std::to_string(key % 50)), value + std::to_string(key));
  }
  EXPECT_EQ(second.get("last"), "1");
}

TEST_F(SharedStoreTest, ADamagedLocalCopyIsRebuiltWithAllRecords) {
  SharingCoordinator first(database_);
  first.lead();
  ASSERT_TRUE(first.put("a", "1"));
  ASSERT_TRUE(first.put("b", "2"));
  first.stop();
  const std::filesystem::path current = first.directory() / "records/rocksdb/CURRENT";
  ASSERT_TRUE(std::filesystem::exists(current));
  write_file(current, "damaged");
  first.start();
  ASSERT_FALSE(HasFailure());
  first.lead();
  EXPECT_EQ(first.get("a"), "1");
  EXPECT_EQ(first.get("b"), "2");
}

TEST_F(SharedStoreTest, AFollowerNeitherSkipsAGapInTheLogNorTakesOver) {
  SharingCoordinator first(database_);
  first.lead();
  for (const char* value : {"1", "2", "3"}) ASSERT_TRUE(first.put("a", value));
  first.resign();
  sql("delete from vcp_log where position = 2");
  const TemporaryDirectory directory;
  const auto replica = RocksReplica::open(directory.path(), {}).value();
  ConnectionPool pool(database_);
  PostgresTables tables(pool, [](auto) { return true; });
  const BootClock clock;
  SystemRandom random;
  Follower follower(tables, clock, random, *replica, "second",
                    [](const Leader&) { return Result<>(); });
  const Result<bool> leads = follower.poll();
  ASSERT_FALSE(leads.has_value());
  EXPECT_THAT(leads.error().message, HasSubstr("log was truncated"));
  EXPECT_EQ(replica->records().get(Table::active, "a").value(), "1");
}

TEST_F(SharedStoreTest, DamagedContentInTheCacheIsRefusedAndThenFetchedAgain) {
  SharingCoordinator first(database_);
  const TemporaryDirectory directory;
  SystemRandom random;
  first.lead();
  auto contents = ContentStore::open(directory.path(), random, &first.leads().contents(), 1 << 20);
  const Digest digest = contents->put("some bytes").value();
  write_file(contents->path(digest), "some b1tes");
  const Result<std::string> refused = contents->read(digest);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unavailable);
  EXPECT_EQ(contents->read(digest).value(), "some bytes");
}

TEST_F(SharedStoreTest, ContentIsThereForTheNextLeader) {
  SharingCoordinator first(database_);
  SharingCoordinator second(database_);
  TemporaryDirectory here;
  TemporaryDirectory there;
  SystemRandom random;
  const std::string large(3'000'000, 'x');
  first.lead();
  auto written = ContentStore::open(here.path(), random, &first.leads().contents());
  const Digest digest = written->put(large).value();
  const Digest empty = written->put("").value();
  const Digest removed = written->put("removed").value();
  ASSERT_TRUE(written->remove(removed));
  first.resign();
  second.lead();
  auto read = ContentStore::open(there.path(), random, &second.leads().contents());
  EXPECT_EQ(read->read(digest).value(), large);
  EXPECT_EQ(read->read(empty).value(), "");
  EXPECT_EQ(read->read(removed).error().code, Code::not_found);
  EXPECT_TRUE(std::filesystem::exists(read->path(digest)));
}

TEST_F(SharedStoreTest, WhoeverIsDeposedRemovesNoContent) {
  SharingCoordinator first(database_);
  TemporaryDirectory directory;
  SystemRandom random;
  first.lead();
  auto contents = ContentStore::open(directory.path(), random, &first.leads().contents());
  const Digest digest = contents->put("needed").value();
  sql("update vcp_mesh set term = 7");
  EXPECT_FALSE(contents->remove(digest));
  first.resign();
  sql("update vcp_mesh set leader = ''");
  first.lead();
  const TemporaryDirectory empty;
  EXPECT_EQ(
      ContentStore::open(empty.path(), random, &first.leads().contents())->read(digest).value(),
      "needed");
}

TEST_F(SharedStoreTest, NoContentIsRemovedAfterACommitWithAnUnknownOutcome) {
  SharingCoordinator first(database_);
  TemporaryDirectory directory;
  SystemRandom random;
  first.lead();
  auto contents = ContentStore::open(directory.path(), random, &first.leads().contents());
  const Digest digest = contents->put("needed").value();
  refuse("insert on vcp_log", "disk_full");
  ASSERT_FALSE(first.put("a", "1"));
  EXPECT_FALSE(contents->remove(digest));
  const TemporaryDirectory empty;
  EXPECT_EQ(
      ContentStore::open(empty.path(), random, &first.leads().contents())->read(digest).value(),
      "needed");
}

TEST_F(SharedStoreTest, ARemovalThatKeepsFailingDoesNotHoldUpOthers) {
  SharingCoordinator first(database_);
  TemporaryDirectory directory;
  SystemRandom random;
  first.lead();
  auto contents = ContentStore::open(directory.path(), random, &first.leads().contents());
  refuse("delete on vcp_content", "internal_error", "old.piece like 'stuck%'");
  for (const char* bytes : {"stuck 1", "free", "stuck 2"}) {
    ASSERT_TRUE(contents->remove(contents->put(bytes).value()));
  }
  EXPECT_TRUE(comes_true([this] { return pieces() == "2"; }));
}

TEST_F(SharedStoreTest, AnOutageHasTheReasonOfTheLastProbe) {
  SharingCoordinator first(database_);
  first.lead();
  refuse("insert on vcp_log", "disk_full");
  ASSERT_FALSE(first.put("a", "1"));
  refuse("insert on vcp_log", "'another reason'");
  EXPECT_TRUE(comes_true(
      [&] { return first.store().outage().value_or(Error{}).message.contains("another reason"); }));
}

TEST_F(SharedStoreTest, ATakeoverEndsTheTransactionsOfTheLastLeaderOnly) {
  const std::string other_mesh = PostgresServer::get().new_schema();
  SharingCoordinator first(database_);
  const SharingCoordinator other(other_mesh);
  const auto begin_upload = [](const std::string& url) {
    Connection connection = Connection::open(url, [](auto) { return true; }).value();
    EXPECT_TRUE(connection.execute("set idle_in_transaction_session_timeout = 0"));
    EXPECT_TRUE(connection.execute("begin"));
    EXPECT_TRUE(connection.execute("insert into vcp_content values ('a', 0, '')"));
    return connection;
  };
  Connection frozen = begin_upload(database_);
  Connection unrelated = begin_upload(other_mesh);
  first.lead();
  sql("insert into vcp_content values ('a', 0, '')");
  EXPECT_FALSE(frozen.execute("commit"));
  EXPECT_TRUE(unrelated.execute("commit"));
}

TEST_F(SharedStoreTest, ALeaderThatCannotConnectStepsDownUntilItCan) {
  sql("create role cut_off login superuser");
  std::string as_cut_off = database_;
  as_cut_off.replace(as_cut_off.find("user=vcp"), 8, "user=cut_off");
  SharingCoordinator first(as_cut_off);
  first.lead();
  ASSERT_TRUE(comes_true([this] {
    return PostgresServer::text(database_, "select beat::text from vcp_mesh") != "0";
  }));
  sql("alter role cut_off nologin");
  sql("select pg_terminate_backend(pid, 10000) from pg_stat_activity"
      " where usename = 'cut_off' and query not like 'update vcp_mesh%'");
  ASSERT_FALSE(first.put("a", "1"));
  ASSERT_TRUE(comes_true([&] { return !first.leads().holds(); }));
  first.resign();
  {
    std::stop_source stop;
    const std::jthread stops([&stop] {
      std::this_thread::sleep_for(std::chrono::seconds(2));  // long enough for several elections
      stop.request_stop();
    });
    EXPECT_EQ(first.store().stand_by("a", stop.get_token()).value(), nullptr);
  }
  sql("alter role cut_off login");
  first.lead();
  EXPECT_TRUE(first.put("a", "2"));
}

TEST_F(SharedStoreTest, ALateRenewalDoesNotReviveAnExpiredLease) {
  struct SetClock final : BootClock {
    [[nodiscard]] time_point now() const override { return time; }
    time_point time;
  } clock;
  const SharingCoordinator creates_tables(database_);
  LeaderLease lease(clock, 0, clock.time);
  ConnectionPool pool(database_);
  // The lease expires while the renewal waits for the database.
  PostgresTables tables(pool, [&](auto) {
    clock.time = BootClock::time_point(kLeaseDuration);
    EXPECT_FALSE(lease.holds());
    return true;
  });
  sql("create function slow() returns trigger language plpgsql as"
      " $$ begin perform pg_sleep(0.5); return null; end $$");
  sql("create trigger slow after update on vcp_mesh execute function slow()");
  clock.time += kLeaseDuration / 2;
  ASSERT_TRUE(lease.renew(tables));
  EXPECT_EQ(lease.holds(), clock.time < BootClock::time_point(kLeaseDuration));
}

TEST(Replica, StaysOpenIfItCannotBeSetAside) {
  const TemporaryDirectory directory;
  const auto replica = RocksReplica::open(directory.path(), []() -> Result<std::filesystem::path> {
                         return fail(Code::no_space, "no room");
                       }).value();
  ASSERT_TRUE(replica->apply({}, {.number = 1, .term = 1}));
  EXPECT_EQ(replica->set_aside().error().code, Code::no_space);
  EXPECT_TRUE(replica->apply({}, {.number = 2, .term = 1}));
}

TEST_F(SharedStoreTest, SaysWhyADatabaseCannotBeUsed) {
  EXPECT_THAT(refusal("postgresql:///postgres?user=vcp&host=/nowhere"), HasSubstr("/nowhere"));
  EXPECT_THAT(refusal("postgresql://a:b:c"), HasSubstr("invalid"));
  EXPECT_EQ(refusal(database_), "none");
  sql("update vcp_mesh set schema = 99");
  EXPECT_THAT(refusal(database_), HasSubstr("written by a newer vcpd"));
}

TEST_F(SharedStoreTest, SaysThatTheRoleMayNotCreateTables) {
  sql("create role guest login");
  std::string as_guest = database_;
  as_guest.replace(as_guest.find("user=vcp"), 8, "user=guest");
  EXPECT_THAT(refusal(as_guest), HasSubstr("cannot create the tables"));
}

TEST_F(SharedStoreTest, SaysThatADatabaseHasAnotherEncodingOrIsReadOnly) {
  sql("create database latin encoding 'LATIN1' template template0");
  std::string latin = database_;
  latin.replace(latin.find("/postgres?"), 10, "/latin?");
  EXPECT_THAT(refusal(latin), HasSubstr("encoding LATIN1"));
  EXPECT_THAT(refusal(database_ + "%20-cdefault_transaction_read_only%3Don"),
              HasSubstr("read-only"));
}

}  // namespace
}  // namespace vcp::store

// SPDX-License-Identifier: Apache-2.0
#include "postgres_tables.hpp"

#include <utility>

#include "log_parts.hpp"
#include "schema.hpp"
#include "snapshot.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

// Inserts nothing if there is another leader, or if the previous row is missing, which means that
// the database has reverted to an earlier state.
constexpr const char* kInsert =
    "with leader as (select from vcp_mesh where term = $1 for key share)"
    " insert into vcp_log select $2, $1, $3::bytea from leader, vcp_log as last"
    " where last.position = $2::bigint - 1 returning position";

// `beat` is random rather than a counter. A standby promoted without the latest renewals would
// repeat a counter value that followers have already seen, and they would conclude that renewals
// had stopped.
constexpr const char* kRenew =
    "update vcp_mesh set beat = (random() * 9e15)::bigint where term = $1 returning beat";

// A leader that froze or died while sending a statement keeps its locks, and no server timeout
// covers that state. Only the leader writes to these tables.
constexpr const char* kEndOldWriters =
    "select pg_terminate_backend(pid) from pg_stat_activity"
    " where usename = session_user and datname = current_database() and xact_start < now()"
    " and pid in (select pid from pg_locks where mode = 'RowExclusiveLock' and relation in"
    " ('vcp_log'::regclass, 'vcp_snapshot'::regclass, 'vcp_content'::regclass))";

/// The network speed is measured again after this time.
constexpr std::chrono::seconds kStepSizeLifetime{2};

}  // namespace

PostgresTables::PostgresTables(ConnectionPool& pool, WaitPolicy wait_policy, Pacer* pacer)
    : pool_(pool),
      wait_policy_(std::move(wait_policy)),
      pacer_(pacer),
      connection_(pool.take_idle(wait_policy_)) {}

void PostgresTables::release() {
  if (connection_) pool_.give_back(std::move(*connection_));
  connection_.reset();
}

Result<Leader> PostgresTables::leader() {
  VCP_TRY_ASSIGN(
      const auto row,
      run("select term, beat, schema, leader, note from vcp_mesh where 4 = (select count(*)"
          " from pg_index where indisprimary and indrelid in ('vcp_mesh'::regclass,"
          " 'vcp_log'::regclass, 'vcp_snapshot'::regclass, 'vcp_content'::regclass))"));
  if (row.count() == 0) return fail(Code::unavailable, std::string(kBeingRestored));
  if (row.count() != 1) return fail(Code::corrupt, "the database's table vcp_mesh is damaged");
  return Leader{.term = row.number(0, 0),
                .beat = row.number(0, 1),
                .schema = row.number(0, 2),
                .url = std::string(row.bytes(0, 3)),
                .note = std::string(row.bytes(0, 4))};
}

Result<SharedTables::Outcome> PostgresTables::take_over(const Leader& last, std::uint64_t term,
                                                        const std::string& url) {
  Result<Outcome> taken = change(
      "update vcp_mesh set term = $1, schema = greatest(schema, $2), leader = $3"
      " where term = $4 and beat = $5 returning beat",
      {term, kSchema, url, last.term, last.beat});
  if (taken != Outcome::confirmed) return taken;
  if (const auto ended = run(kEndOldWriters); !ended) {
    spdlog::warn("cannot end the last leader's transactions: {}", ended.error().message);
  }
  return taken;
}

Result<SharedTables::Outcome> PostgresTables::renew(std::uint64_t term) {
  return change(kRenew, {term});
}

Result<SharedTables::Outcome> PostgresTables::resign(std::uint64_t term) {
  return change("update vcp_mesh set leader = '' where term = $1 returning beat", {term});
}

Result<SharedTables::Outcome> PostgresTables::append(Position row, std::string_view batch) {
  if (!needs_parts(batch)) return change(kInsert, {row.term, row.number, batch});
  VCP_TRY(run("begin"));
  VCP_TRY(write_parts(row, batch));
  VCP_TRY_ASSIGN(const auto inserted,
                 run(kInsert, {row.term, row.number, length_marker(batch.size())}));
  return end_transaction(inserted.count() == 1);
}

Result<SharedTables::Outcome> PostgresTables::settle(Position row, std::string_view batch) {
  // Nothing large is sent under the lock below: freezing halfway through would block a takeover.
  step_bytes_ = 0;
  VCP_TRY(run("begin"));
  Result<bool> there = has(row);
  VCP_TRY(there);
  // Write the parts before taking the lock, because it blocks the renewals that pace them.
  const bool in_parts = !*there && needs_parts(batch);
  if (in_parts) {
    VCP_TRY(write_parts(row, batch));
  }
  // The lock waits for any statement from a broken connection that the database is still running.
  VCP_TRY_ASSIGN(const auto leads,
                 run("select from vcp_mesh where term = $1 for update", {row.term}));
  if (!*there) there = has(row);
  VCP_TRY(there);
  if (leads.count() == 0) return end_transaction(false);
  if (!*there) {
    const std::string marker = length_marker(batch.size());
    VCP_TRY_ASSIGN(const auto inserted,
                   run(kInsert, {row.term, row.number, in_parts ? marker : batch}));
    if (inserted.count() == 0) return end_transaction(false);
  }
  VCP_TRY(run(kRenew, {row.term}));
  return end_transaction(true);
}

std::size_t PostgresTables::step_bytes() const {
  return std::chrono::steady_clock::now() < step_expires_ ? step_bytes_ : 0;
}

bool PostgresTables::needs_parts(std::string_view batch) const {
  return pacer_ != nullptr && batch.size() > kFirstStepBytes && batch.size() > step_bytes();
}

Result<> PostgresTables::write_parts(Position row, std::string_view batch) {
  Pace pace(*pacer_, step_bytes());
  Result<> sent =
      use([&](Connection& connection) { return insert_parts(connection, pace, row, batch); });
  step_bytes_ = sent ? pace.step_bytes() : 0;
  step_expires_ = std::chrono::steady_clock::now() + kStepSizeLifetime;
  return sent;
}

/// Commits if the row was written. Otherwise rolls back, so its parts cannot block the next leader.
Result<SharedTables::Outcome> PostgresTables::end_transaction(bool is_written) {
  Result<Outcome> ended = change(is_written ? "commit" : "rollback", {});
  if (!ended || *ended == Outcome::unconfirmed) return ended;
  return is_written ? Outcome::confirmed : Outcome::refused;
}

Result<bool> PostgresTables::has(Position row) {
  VCP_TRY_ASSIGN(const auto found, run("select from vcp_log where position = $1 and term = $2",
                                       {row.number, row.term}));
  return found.count() == 1;
}

Result<> PostgresTables::rows_after(std::uint64_t number, const VisitRow& visit) {
  return use([&](Connection& connection) {
    return connection.for_each(kSelectRowsAfter, {number}, [&visit](const Connection::Rows& row) {
      return visit({.number = row.number(0, 0), .term = row.number(0, 1)}, row.bytes(0, 2));
    });
  });
}

Result<Position> PostgresTables::snapshot(
    const std::function<Result<>(Position)>& begin,
    const std::function<Result<>(std::string_view batch)>& visit) {
  VCP_TRY(run("begin isolation level repeatable read read only"));
  VCP_TRY_ASSIGN(
      const auto from,
      run("select position, vcp_log.term from vcp_log join vcp_mesh on position = snapshot"));
  if (from.count() != 1) {
    connection_.reset();
    return fail(Code::corrupt, "the database has no row for its snapshot");
  }
  const Position row{.number = from.number(0, 0), .term = from.number(0, 1)};
  Result<> read = begin(row);
  if (read) read = use([&](Connection& connection) { return read_snapshot(connection, visit); });
  if (!read) {
    connection_.reset();  // also aborts the transaction
    return std::unexpected(read.error());
  }
  VCP_TRY(run("commit"));
  return row;
}

Result<Connection::Rows> PostgresTables::run(const char* statement, Connection::Values values) {
  Connection::Rows rows(nullptr);
  const Result<> done = use([&](Connection& connection) -> Result<> {
    VCP_TRY_ASSIGN(Connection::Rows found, connection.run(statement, values));
    rows = std::move(found);
    return {};
  });
  VCP_TRY(done);
  return rows;
}

/// Runs a statement that returns a row if it changes anything, and reports the outcome.
Result<SharedTables::Outcome> PostgresTables::change(const char* statement,
                                                     Connection::Values values) {
  VCP_TRY_ASSIGN(const auto rows, run(statement, values));
  if (!connection_ || connection_->warned()) return Outcome::unconfirmed;
  return rows.count() == 0 ? Outcome::refused : Outcome::confirmed;
}

Result<> PostgresTables::use(const std::function<Result<>(Connection&)>& work) {
  if (!connection_) {
    VCP_TRY_ASSIGN(Connection taken, pool_.take(wait_policy_));
    connection_.emplace(std::move(taken));
  }
  Result<> done = work(*connection_);
  if (!done) {
    connection_.reset();
    pool_.close_idle();
  }
  return done;
}

}  // namespace vcp::store

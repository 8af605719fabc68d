// SPDX-License-Identifier: Apache-2.0
#include "postgresql/postgres_tables.hpp"

#include <utility>

#include "postgresql/schema.hpp"

namespace vcp::store {
namespace {

// Writes nothing if there is another leader, or if the row before is not there: then the database
// has gone back in time.
constexpr const char* kInsert =
    "with leader as (select from vcp_mesh where term = $1 for key share)"
    " insert into vcp_log select $2, $1, $3::bytea from leader, vcp_log as last"
    " where last.position = $2::bigint - 1 returning position";

// Renewals are random numbers: a standby that lacked some and was promoted never comes to one that
// others have seen before. They would take it for silence.
constexpr const char* kRenew =
    "update vcp_mesh set beat = (random() * 9e15)::bigint where term = $1 returning beat";

}  // namespace

Result<Leader> PostgresTables::leader() {
  const auto row =
      run("select term, beat, schema, leader, note from vcp_mesh where 4 = (select count(*)"
          " from pg_index where indisprimary and indrelid in ('vcp_mesh'::regclass,"
          " 'vcp_log'::regclass, 'vcp_snapshot'::regclass, 'vcp_content'::regclass))");
  if (!row) return std::unexpected(row.error());
  if (row->count() == 0) return fail(Code::unavailable, std::string(kBeingRestored));
  if (row->count() != 1) return fail(Code::corrupt, "the database's table vcp_mesh is damaged");
  return Leader{.term = row->number(0, 0),
                .beat = row->number(0, 1),
                .schema = row->number(0, 2),
                .url = std::string(row->bytes(0, 3)),
                .note = std::string(row->bytes(0, 4))};
}

Result<SharedTables::Outcome> PostgresTables::take_over(const Leader& last, std::uint64_t term,
                                                        const std::string& url) {
  return change(
      "update vcp_mesh set term = $1, schema = greatest(schema, $2), leader = $3"
      " where term = $4 and beat = $5 returning beat",
      {term, kSchema, url, last.term, last.beat});
}

Result<SharedTables::Outcome> PostgresTables::renew(std::uint64_t term) {
  return change(kRenew, {term});
}

Result<SharedTables::Outcome> PostgresTables::resign(std::uint64_t term) {
  return change("update vcp_mesh set leader = '' where term = $1 returning beat", {term});
}

Result<SharedTables::Outcome> PostgresTables::append(Position row, std::string_view batch) {
  return change(kInsert, {row.term, row.number, batch});
}

Result<SharedTables::Outcome> PostgresTables::settle(Position row, std::string_view batch) {
  if (const auto begun = run("begin"); !begun) return std::unexpected(begun.error());
  // Waits for the statement of a connection that broke, should the database still be at it.
  const auto leads = run("select from vcp_mesh where term = $1 for update", {row.term});
  if (!leads) return std::unexpected(leads.error());
  const Result<bool> there = has(row);
  if (!there) return std::unexpected(there.error());
  bool written = leads->count() == 1 && *there;
  if (!written) {
    const auto inserted = run(kInsert, {row.term, row.number, batch});
    if (!inserted) return std::unexpected(inserted.error());
    written = inserted->count() == 1;
  }
  const auto renewed = run(kRenew, {row.term});
  if (!renewed) return std::unexpected(renewed.error());
  const Result<Outcome> committed = change("commit", {});
  if (!committed || *committed == Outcome::unconfirmed) return committed;
  return written ? Outcome::confirmed : Outcome::refused;
}

Result<bool> PostgresTables::has(Position row) {
  const auto found =
      run("select from vcp_log where position = $1 and term = $2", {row.number, row.term});
  if (!found) return std::unexpected(found.error());
  return found->count() == 1;
}

Result<> PostgresTables::rows_after(std::uint64_t number, const VisitRow& visit) {
  return for_each("select position, term, batch from vcp_log where position > $1 order by position",
                  {number}, [&visit](const Connection::Rows& row) {
                    return visit({.number = row.number(0, 0), .term = row.number(0, 1)},
                                 row.bytes(0, 2));
                  });
}

Result<Position> PostgresTables::snapshot(
    const std::function<Result<>(Position)>& begin,
    const std::function<Result<>(std::string_view batch)>& visit) {
  const auto begun = run("begin isolation level repeatable read read only");
  if (!begun) return std::unexpected(begun.error());
  const auto from =
      run("select position, vcp_log.term from vcp_log join vcp_mesh on position = snapshot");
  if (!from) return std::unexpected(from.error());
  if (from->count() != 1) return fail(Code::corrupt, "the database has no row for its snapshot");
  const Position row{.number = from->number(0, 0), .term = from->number(0, 1)};
  Result<> read = begin(row);
  if (read) {
    read = for_each("select piece from vcp_snapshot order by number", {},
                    [&visit](const Connection::Rows& piece) { return visit(piece.bytes(0, 0)); });
  }
  if (!read) {
    connection_.reset();  // and the transaction with it
    return std::unexpected(read.error());
  }
  if (const auto ended = run("commit"); !ended) return std::unexpected(ended.error());
  return row;
}

Result<Connection::Rows> PostgresTables::run(const char* statement, Connection::Values values) {
  if (const Result<> connected = connect(); !connected) return std::unexpected(connected.error());
  Result<Connection::Rows> rows = connection_->run(statement, values);
  if (!rows) connection_.reset();
  return rows;
}

Result<> PostgresTables::for_each(const char* statement, Connection::Values values,
                                  const std::function<Result<>(const Connection::Rows&)>& visit) {
  if (Result<> connected = connect(); !connected) return connected;
  Result<> done = connection_->for_each(statement, values, visit);
  if (!done) connection_.reset();
  return done;
}

/// A statement that gives a row if it changes something.
Result<SharedTables::Outcome> PostgresTables::change(const char* statement,
                                                     Connection::Values values) {
  if (connection_) (void)connection_->warned();
  const auto rows = run(statement, values);
  if (!rows) return std::unexpected(rows.error());
  if (connection_->warned()) return Outcome::unconfirmed;
  return rows->count() == 0 ? Outcome::refused : Outcome::confirmed;
}

Result<> PostgresTables::connect() {
  if (connection_) return {};
  Result<Connection> opened = Connection::open(database_, patience_);
  if (!opened) return std::unexpected(opened.error());
  connection_.emplace(std::move(*opened));
  return {};
}

}  // namespace vcp::store

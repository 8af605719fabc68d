// SPDX-License-Identifier: Apache-2.0
#include "snapshot.hpp"

#include <string>
#include <utility>

#include "log_parts.hpp"
#include "postgresql/database_error.hpp"
#include "postgresql/replica.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

/// Sends records in batches, each the size of one pacing step.
class Pieces {
 public:
  Pieces(Connection& connection, Pacer& pacer) : connection_(connection), pace_(pacer) {}

  Result<> add(Table table, std::string_view key, std::string_view value) {
    if (batch_.bytes() + key.size() + value.size() > pace_.step_bytes()) {
      VCP_TRY(send());
    }
    batch_.put(table, key, value);
    return {};
  }

  Result<> send() {
    if (batch_.empty()) return {};
    const std::string_view bytes = batch_.encoded();
    const bool is_too_large = batch_.size() == 1 && bytes.size() > pace_.step_bytes();
    Result<> sent = is_too_large ? send_in_parts(bytes) : send_whole(bytes);
    bytes_ += bytes.size();
    batch_.clear();
    return sent ? pace_.wait() : sent;
  }

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  /// Tables differ in how well they compress, so the pace is based on the size actually stored.
  Result<> send_whole(std::string_view bytes) {
    VCP_TRY(pace_.wait());
    VCP_TRY(insert(bytes));
    VCP_TRY_ASSIGN(
        const auto stored,
        connection_.run(
            "select coalesce(sum(pg_column_size(piece)), 0) from vcp_snapshot where number = $1",
            {number_ - 1}));
    pace_.wrote(bytes.size(), stored.number(0, 0));
    return {};
  }

  Result<> send_in_parts(std::string_view bytes) {
    VCP_TRY(insert(length_marker(bytes.size())));
    for (std::string_view rest = bytes; !rest.empty();) {
      const std::string_view part = rest.substr(0, pace_.step_bytes());
      Result<> sent = send_whole(part);
      if (sent) sent = pace_.wait();
      VCP_TRY(sent);
      rest.remove_prefix(part.size());
    }
    return {};
  }

  Result<> insert(std::string_view piece) {
    return connection_.execute("insert into vcp_snapshot values ($1, $2)", {number_++, piece});
  }

  Connection& connection_;
  Pace pace_;
  Batch batch_;
  std::uint64_t number_ = 0;
  std::uint64_t bytes_ = 0;
};

Result<> send_table(const Backend& records, Table table, Pieces& pieces) {
  Result<> sent;
  const Result<> scanned = records.scan(table, "", "", Order::ascending,
                                        [&](std::string_view key, std::string_view value) {
                                          if (!is_replica_metadata(table, key))
                                            sent = pieces.add(table, key, value);
                                          return sent.has_value();
                                        });
  return scanned ? sent : scanned;
}

/// Replaces the snapshot's pieces with `records`, and returns their size in bytes.
Result<std::uint64_t> replace_pieces(Connection& connection, Pacer& pacer, const Backend& records) {
  const Deletion old{.table = "vcp_snapshot",
                     .key = "number",
                     .column = "piece",
                     .condition = "number >= $1::bigint"};
  Result<> sent = delete_in_steps(connection, pacer, old, std::uint64_t{0});
  Pieces pieces(connection, pacer);
  for (std::size_t table = 0; sent && table < kTables; ++table) {
    sent = send_table(records, static_cast<Table>(table), pieces);
  }
  if (sent) sent = pieces.send();
  VCP_TRY(sent);
  return pieces.bytes();
}

}  // namespace

Result<std::uint64_t> write_snapshot(Connection& connection, Pacer& pacer, const Backend& records,
                                     std::uint64_t from, std::uint64_t term) {
  VCP_TRY_ASSIGN(const auto last,
                 connection.run("select snapshot from vcp_mesh where term = $1", {term}));
  if (last.count() == 0) return leadership_lost();
  // Keep the log back to the previous snapshot, for followers that are behind.
  Result<> done = cut_log(connection, pacer, last.number(0, 0));
  if (done) done = connection.execute("begin");
  VCP_TRY(done);
  Result<std::uint64_t> bytes = replace_pieces(connection, pacer, records);
  VCP_TRY(bytes);
  VCP_TRY_ASSIGN(
      const auto noted,
      connection.run("update vcp_mesh set snapshot = $1 where term = $2 returning snapshot",
                     {from, term}));
  if (noted.count() == 0) return leadership_lost();
  done = connection.commit("commit");
  VCP_TRY(done);
  return bytes;
}

Result<> read_snapshot(Connection& connection,
                       const std::function<Result<>(std::string_view batch)>& visit) {
  std::string parts;
  std::uint64_t length = 0;  // the length of the batch being reassembled
  Result<> read = connection.for_each("select piece from vcp_snapshot order by number", {},
                                      [&](const Connection::Rows& row) -> Result<> {
                                        const std::string_view piece = row.bytes(0, 0);
                                        if (length == 0) {
                                          if (piece.size() != kLengthMarkerBytes)
                                            return visit(piece);
                                          length = row.number(0, 0);
                                          return {};
                                        }
                                        parts += piece;
                                        if (parts.size() < length) return {};
                                        length = 0;
                                        return visit(std::exchange(parts, {}));
                                      });
  if (read && length > 0) return fail(Code::corrupt, "the database's snapshot is incomplete");
  return read;
}

}  // namespace vcp::store

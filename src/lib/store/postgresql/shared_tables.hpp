// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::store {

/// The maximum size of the pieces in which large data is sent to the database.
inline constexpr std::size_t kPieceBytes = 1 << 20;

/// The initial delay before a failed database operation is retried.
inline constexpr std::chrono::milliseconds kRetryInterval{100};

/// A row of the log: its number, and the term in which it was written.
struct Position {
  std::uint64_t number = 0;
  std::uint64_t term = 0;

  friend bool operator==(const Position&, const Position&) = default;
};

/// The state of the current leader, as stored in the database.
struct Leader {
  std::uint64_t term = 0;  ///< 0 if there has never been a leader
  std::uint64_t beat = 0;  ///< changes with each renewal
  std::uint64_t schema = 0;
  std::string url;   ///< empty if the last leader has resigned
  std::string note;  ///< see SharedStore::Leadership::set_note
};

/// The operations on the shared tables that leader election and commits need. Each call is one
/// transaction. After a `database_error`, the transaction may have committed or may still commit.
/// Not thread-safe.
class SharedTables {
 public:
  virtual ~SharedTables() = default;

  /// The outcome of a change. An unconfirmed change was committed on the primary, but may be lost
  /// if the database fails over to its standby.
  enum class Outcome : std::uint8_t { confirmed, refused, unconfirmed };

  [[nodiscard]] virtual Result<Leader> leader() = 0;

  /// Starts `term`, unless the term or beat has changed since `last` was read.
  [[nodiscard]] virtual Result<Outcome> take_over(const Leader& last, std::uint64_t term,
                                                  const std::string& url) = 0;

  /// Renewing and resigning are refused once another term has started.
  [[nodiscard]] virtual Result<Outcome> renew(std::uint64_t term) = 0;
  [[nodiscard]] virtual Result<Outcome> resign(std::uint64_t term) = 0;

  /// Appends the row. Refused if another term has started or the previous row is missing.
  [[nodiscard]] virtual Result<Outcome> append(Position row, std::string_view batch) = 0;

  /// Retries an `append` or `settle` that failed or was unconfirmed, adding the row only if it is
  /// missing. Confirming this call also confirms all earlier writes.
  [[nodiscard]] virtual Result<Outcome> settle(Position row, std::string_view batch) = 0;

  [[nodiscard]] virtual Result<bool> has(Position row) = 0;

  using VisitRow = std::function<Result<>(Position row, std::string_view batch)>;
  [[nodiscard]] virtual Result<> rows_after(std::uint64_t number, const VisitRow& visit) = 0;

  /// Reads the snapshot. Calls `begin` with the last log row that it covers, then calls `visit`
  /// with batches that together contain all records. Returns that row.
  [[nodiscard]] virtual Result<Position> snapshot(
      const std::function<Result<>(Position)>& begin,
      const std::function<Result<>(std::string_view batch)>& visit) = 0;
};

}  // namespace vcp::store

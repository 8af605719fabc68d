// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::store {

/// What is large goes to the database in pieces of at most this size.
inline constexpr std::size_t kPieceBytes = 1 << 20;

/// What the database did not answer is tried again after so long.
inline constexpr std::chrono::milliseconds kBetweenAttempts{100};

/// A row of the log: its number, and the term in which it was written.
struct Position {
  std::uint64_t number = 0;
  std::uint64_t term = 0;

  friend bool operator==(const Position&, const Position&) = default;
};

/// What the database says of who leads.
struct Leader {
  std::uint64_t term = 0;  ///< 0 if nobody has led yet
  std::uint64_t beat = 0;  ///< another one after each renewal
  std::uint64_t schema = 0;
  std::string url;   ///< empty if the last leader has resigned
  std::string note;  ///< see SharedStore::Lead::set_note
};

/// The tables that coordinators share, as electing a leader and committing need them. Each call is
/// one transaction. After a `database_error` the transaction
/// may have happened, or may still happen. One thread at a time.
class SharedTables {
 public:
  virtual ~SharedTables() = default;

  /// What became of a change. An unconfirmed one was made, but goes if the database's standby takes
  /// the place of its primary.
  enum class Outcome : std::uint8_t { confirmed, refused, unconfirmed };

  [[nodiscard]] virtual Result<Leader> leader() = 0;

  /// Begins `term` unless anything has changed since `last` was read.
  [[nodiscard]] virtual Result<Outcome> take_over(const Leader& last, std::uint64_t term,
                                                  const std::string& url) = 0;

  /// These are refused once another term has begun.
  [[nodiscard]] virtual Result<Outcome> renew(std::uint64_t term) = 0;
  [[nodiscard]] virtual Result<Outcome> resign(std::uint64_t term) = 0;

  /// Adds the row; refused also if the one before it is not there.
  [[nodiscard]] virtual Result<Outcome> append(Position row, std::string_view batch) = 0;

  /// After an `append` or `settle` that gave no answer, or was not confirmed: adds the row unless
  /// it is there. Once this is confirmed, so is everything before it.
  [[nodiscard]] virtual Result<Outcome> settle(Position row, std::string_view batch) = 0;

  [[nodiscard]] virtual Result<bool> has(Position row) = 0;

  using VisitRow = std::function<Result<>(Position row, std::string_view batch)>;
  [[nodiscard]] virtual Result<> rows_after(std::uint64_t number, const VisitRow& visit) = 0;

  /// Calls `visit` with batches that make up all records, and returns the row whose successors they
  /// lack; `begin` is called before, with that row.
  [[nodiscard]] virtual Result<Position> snapshot(
      const std::function<Result<>(Position)>& begin,
      const std::function<Result<>(std::string_view batch)>& visit) = 0;
};

}  // namespace vcp::store

// SPDX-License-Identifier: Apache-2.0
#include "pacing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "postgresql/shared_tables.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

/// The total delay that the steps of all writers may add to a renewal.
constexpr std::chrono::duration<double> kTargetDelay{0.2};

constexpr std::size_t kMaxGrowthFactor = 4;

/// Deletions use a fixed step size, because one cheap step says nothing about the cost of the next.
constexpr std::size_t kDeletionStepBytes = 128 << 10;

// Deletes about $3 bytes of rows, and at least one row, starting at key $2. Returns the next key
// and the number of examined rows that remain.
constexpr std::string_view kDeleteStep =
    "with found as (select {1} as id, pg_column_size({2}) + 100 as size from {0}"
    "  where {3} and {1} >= $2::bigint order by {1} limit $3::bigint / 100 + 2),"
    " step as (select max(id) as id from (select id, sum(size) over (order by id) - size as before"
    "  from found) as sums where before < $3::bigint),"
    " gone as (delete from {0} where {3} and {1} between $2::bigint and (select id from step))"
    " select coalesce(min(found.id), 0), count(*) from found, step where found.id > step.id";

}  // namespace

std::size_t next_step_bytes(std::size_t size, std::size_t stored,
                            std::chrono::steady_clock::duration delay, std::size_t writers) {
  const double factor =
      kTargetDelay / std::max<std::chrono::duration<double>>(delay, std::chrono::milliseconds(1));
  const auto carried = static_cast<std::size_t>(static_cast<double>(stored) * factor);
  // Adding a constant evens out the shares of writers that began at different times.
  return std::min(std::min(carried, kMaxGrowthFactor * size) + kFirstStepBytes / writers,
                  kPieceBytes / writers);
}

Pace::Pace(Pacer& pacer, std::size_t step_bytes)
    : pacer_(pacer), step_bytes_(std::max(step_bytes, kFirstStepBytes / ++pacer.writers_)) {}

Result<> Pace::wait() {
  if (size_ > 0) {
    VCP_TRY_ASSIGN(const auto round_trip, pacer_.flush_());
    // Subtract one round trip for the step and one for the flush.
    const auto delay = std::chrono::steady_clock::now() - begun_ - 2 * round_trip;
    step_bytes_ = next_step_bytes(std::exchange(size_, 0), stored_, delay, pacer_.writers_);
  }
  begun_ = std::chrono::steady_clock::now();
  return {};
}

void Pace::wrote(std::size_t size, std::size_t stored) {
  size_ = size;
  stored_ = stored;
}

Result<> Pace::in_steps(std::uint64_t size,
                        const std::function<Result<>(std::uint64_t, std::size_t)>& write) {
  for (std::uint64_t offset = 0;;) {
    VCP_TRY(wait());
    const std::size_t length = std::min<std::uint64_t>(step_bytes_, size - offset);
    VCP_TRY(write(offset, length));
    wrote(length, length);
    offset += length;
    if (offset == size) return {};
  }
}

Result<> delete_in_steps(Connection& connection, Pacer& pacer, const Deletion& rows,
                         const Connection::Value& value) {
  const std::string statement =
      fmt::format(kDeleteStep, rows.table, rows.key, rows.column, rows.condition);
  Pace pace(pacer);
  std::uint64_t from = std::uint64_t{1} << 63;  // the smallest bigint
  while (true) {
    VCP_TRY_ASSIGN(const auto left,
                   connection.run(statement.c_str(), {value, from, kDeletionStepBytes}));
    if (left.number(0, 1) == 0) return {};
    from = left.number(0, 0);
    pace.wrote(kDeletionStepBytes, kDeletionStepBytes);
    VCP_TRY(pace.wait());
  }
}

}  // namespace vcp::store

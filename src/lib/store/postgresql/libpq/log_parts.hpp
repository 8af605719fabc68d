// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "connection.hpp"
#include "pacing.hpp"
#include "postgresql/shared_tables.hpp"

// A batch that is too large for one step of a paced write is stored in parts. The parts are rows of
// vcp_log with negative positions: part n of row r is at n - (r + 1) * 2^20. Row r holds the
// batch's length instead of the batch, and is written in the same transaction.
namespace vcp::store {

/// Returns the placeholder for a batch of `length` bytes that is stored in parts. It is too short
/// to be mistaken for a batch.
[[nodiscard]] std::string length_marker(std::uint64_t length);
inline constexpr std::size_t kLengthMarkerBytes = 8;

/// Inserts the parts of a row. Must be called inside a transaction.
[[nodiscard]] Result<> insert_parts(Connection& connection, Pace& pace, Position row,
                                    std::string_view batch);

/// Selects the position, term and reassembled batch of each row after `$1`. If a part is missing,
/// it returns the marker instead, which then fails to decode.
inline constexpr const char* kSelectRowsAfter =
    "select position, term, case when length(batch) <> 8 then batch else coalesce("
    " (select string_agg(part.batch, '' order by part.position) from vcp_log as part"
    "  where part.position >= -(whole.position + 1) * 1048576"
    "  and part.position < -whole.position * 1048576 and part.term = whole.term"
    "  having int8send(sum(length(part.batch))) = whole.batch), batch) end"
    " from vcp_log as whole where position > $1 order by position";

/// Returns the size in bytes of the log after the snapshot.
[[nodiscard]] Result<std::uint64_t> log_bytes_after_snapshot(Connection& connection);

/// Deletes the rows before `row`, and their parts.
[[nodiscard]] Result<> cut_log(Connection& connection, Pacer& pacer, std::uint64_t row);

}  // namespace vcp::store

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "postgresql/connection.hpp"
#include "postgresql/pacing.hpp"
#include "vcp/store/backend.hpp"

// A snapshot is all records as they were at some row of the log, or were made by a later one: with
// the rows that follow, each record ends up as the log has it. So it is written while others
// commit.
namespace vcp::store {

/// Cuts the log before the last snapshot, and replaces that with one of `records` in a single
/// transaction, unless `term` has ended. `from` is a row that the records have. Returns the
/// snapshot's size in bytes.
[[nodiscard]] Result<std::uint64_t> write_snapshot(Connection& connection, Pacer& pacer,
                                                   const Backend& records, std::uint64_t from,
                                                   std::uint64_t term);

/// Calls `visit` with each batch of the snapshot. A batch is one piece, or a `length_marker` and
/// the pieces that follow it.
[[nodiscard]] Result<> read_snapshot(Connection& connection,
                                     const std::function<Result<>(std::string_view batch)>& visit);

}  // namespace vcp::store

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "connection.hpp"
#include "pacing.hpp"
#include "vcp/store/backend.hpp"

// A snapshot holds every record as of some log row or a later one. Replaying the log after that row
// brings each record to its correct state, so a snapshot can be written while commits continue.
namespace vcp::store {

/// Truncates the log before the previous snapshot, then replaces that snapshot with `records` in a
/// single transaction. Fails if `term` has ended. `from` is a log row that `records` already
/// includes. Returns the snapshot's size in bytes.
[[nodiscard]] Result<std::uint64_t> write_snapshot(Connection& connection, Pacer& pacer,
                                                   const Backend& records, std::uint64_t from,
                                                   std::uint64_t term);

/// Calls `visit` with each batch of the snapshot. A batch is one piece, or a `length_marker` and
/// the pieces that follow it.
[[nodiscard]] Result<> read_snapshot(Connection& connection,
                                     const std::function<Result<>(std::string_view batch)>& visit);

}  // namespace vcp::store

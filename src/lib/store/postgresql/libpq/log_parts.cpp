// SPDX-License-Identifier: Apache-2.0
#include "log_parts.hpp"

#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {

std::string length_marker(std::uint64_t length) {
  std::string bytes;
  append_u64(bytes, length);
  return bytes;
}

Result<> insert_parts(Connection& connection, Pace& pace, Position row, std::string_view batch) {
  std::uint64_t number = 0;
  return pace.in_steps(batch.size(), [&](std::uint64_t offset, std::size_t length) {
    return connection.execute(
        "insert into vcp_log values ($1::bigint - ($2::bigint + 1) * 1048576, $3, $4)",
        {number++, row.number, row.term, batch.substr(offset, length)});
  });
}

Result<std::uint64_t> log_bytes_after_snapshot(Connection& connection) {
  VCP_TRY_ASSIGN(
      const auto bytes,
      connection.run("select coalesce(sum(length(batch)), 0)::bigint from vcp_log, vcp_mesh"
                     " where position > snapshot or position < -(snapshot + 1) * 1048576"));
  return bytes.number(0, 0);
}

/// Deletes rows before their parts, oldest first, so that readers see complete rows without gaps.
Result<> cut_log(Connection& connection, Pacer& pacer, std::uint64_t row) {
  Deletion rows{.table = "vcp_log",
                .key = "position",
                .column = "batch",
                .condition = "position >= 0 and position < $1::bigint"};
  VCP_TRY(delete_in_steps(connection, pacer, rows, row));
  rows.condition = "position < 0 and position >= -$1::bigint * 1048576";
  return delete_in_steps(connection, pacer, rows, row);
}

}  // namespace vcp::store

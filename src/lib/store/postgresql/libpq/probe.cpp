// SPDX-License-Identifier: Apache-2.0
#include "probe.hpp"

#include <span>
#include <string>

#include "vcp/base/random.hpp"

namespace vcp::store {
namespace {

/// Large enough not to fit into the free space in the pages of a table that cannot grow.
constexpr std::size_t kRoomProbeBytes = 64 << 10;

}  // namespace

Result<> probe(Connection& connection, Work work) {
  if (work == Work::download) return connection.execute("select piece from vcp_content limit 1");
  std::string bytes(kRoomProbeBytes, '\0');
  SystemRandom().fill(std::as_writable_bytes(std::span(bytes)));  // incompressible
  // No real row has these keys.
  const char* const insert = work == Work::commit ? "insert into vcp_log values (-1, 0, $1)"
                                                  : "insert into vcp_content values ('', 0, $1)";
  Result<> done = connection.execute("begin");
  if (done) done = connection.execute(insert, {bytes});
  if (done) done = connection.execute("set constraints all immediate");
  return done ? connection.execute("rollback") : done;
}

}  // namespace vcp::store

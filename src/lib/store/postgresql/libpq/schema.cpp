// SPDX-License-Identifier: Apache-2.0
// Table definitions. The names are unqualified, so the role's search path selects the schema.
#include "schema.hpp"

#include <array>
#include <string>
#include <utility>

#include "vcp/base/cause.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

// The single row of vcp_mesh identifies the leader, which picks a new random `term`. `term` is the
// key, so each commit can lock it against changes while `beat` remains writable. Renewals therefore
// do not wait for commits.
constexpr std::array kStatements = {
    "create table vcp_mesh (term bigint primary key, beat bigint not null, schema bigint not null,"
    " leader text not null, note text not null, snapshot bigint not null)",
    "create table vcp_log (position bigint primary key, term bigint not null, batch bytea not "
    "null)",
    "create table vcp_snapshot (number bigint primary key, piece bytea not null)",
    "create table vcp_content (digest bytea, number bigint, piece bytea not null,"
    " primary key (digest, number))",
    // Commits compress well, which reduces what the database writes and sends to its standby. A
    // server built without LZ4 stores them uncompressed, because its default method is too slow.
    "alter table vcp_log alter batch set storage external",
    "do $$ begin alter table vcp_log alter batch set compression lz4, alter batch set storage"
    " extended; exception when feature_not_supported then null; end $$",
    // Content rarely compresses well, or is already compressed.
    "alter table vcp_content alter piece set storage external",
    "insert into vcp_log values (0, 0, '')",
};

Result<> create(Connection& connection) {
  for (const char* statement : kStatements) {
    if (const auto done = connection.run(statement); !done) {
      if (done.error().code == Code::no_space) return std::unexpected(done.error());
      std::string message = "cannot create the tables: " + done.error().message;
      // The role may not create tables in the first schema, or there is no schema.
      const std::string_view sqlstate = cause_argument(done.error());
      if (sqlstate == "42501" || sqlstate == "3F000") {
        message += " (the role needs its own schema, first in its search_path)";
      }
      return fail(Code::forbidden, std::move(message));
    }
  }
  VCP_TRY(connection.run("insert into vcp_mesh values (0, 0, $1, '', '', 0)", {kSchema}));
  return {};
}

}  // namespace

Result<> prepare_schema(Connection& connection) {
  VCP_TRY_ASSIGN(const auto encoding, connection.run("select current_setting('server_encoding')"));
  if (encoding.bytes(0, 0) != "UTF8") {
    return fail(Code::invalid, "the database has the encoding " +
                                   std::string(encoding.bytes(0, 0)) +
                                   ": create one with the encoding UTF8");
  }
  // Take a lock, or two coordinators that start together would both create the tables.
  for (const char* statement :
       {"begin", "set local lock_timeout = 0", "select pg_advisory_xact_lock(8122018)"}) {
    VCP_TRY(connection.run(statement));
  }
  VCP_TRY_ASSIGN(const auto there,
                 connection.run("select coalesce(to_regclass('vcp_mesh')::text, '')"));
  if (there.bytes(0, 0).empty()) {
    VCP_TRY(create(connection));
  }
  const auto schema = connection.run("select schema from vcp_mesh");
  if (!schema) return fail(Code::forbidden, schema.error().message);
  if (schema->count() != 1) return fail(Code::unavailable, std::string(kBeingRestored));
  VCP_TRY(connection.commit("commit"));
  return check_schema(schema->number(0, 0));
}

Result<> check_schema(std::uint64_t schema) {
  if (schema == kIncompleteSchema) {
    return fail(Code::conflict,
                "the mesh was moved out of the database, or is still being moved in");
  }
  if (schema <= kSchema) return {};
  return fail(Code::conflict, "the database has version " + std::to_string(schema) +
                                  ", written by a newer vcpd; this one reads up to version " +
                                  std::to_string(kSchema));
}

}  // namespace vcp::store

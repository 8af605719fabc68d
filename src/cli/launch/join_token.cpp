// SPDX-License-Identifier: Apache-2.0
#include "join_token.hpp"

#include <nlohmann/json.hpp>
#include <utility>

#include "api/responses.hpp"
#include "base/json/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/token.hpp"

namespace vcp::cli {

Result<JoinToken> read_join_token(client::SessionOptions connection,
                                  const std::filesystem::path& file) {
  VCP_TRY_ASSIGN(connection.token, client::read_token_file(file.string()));
  VCP_TRY_ASSIGN(client::Token token, client::parse_token(connection.token));
  VCP_TRY_ASSIGN(const auto session, Session::open(connection));
  Result<std::string> who = session->get("/whoami");
  if (!who) who.error().message.insert(0, file.string() + ": ");
  VCP_TRY_ASSIGN(const std::string role, string_member(who, "role"));
  if (role != "join") {
    return fail(Code::invalid, "jobs get only a join token, but the one in " + file.string() +
                                   " has the role " + role);
  }
  VCP_TRY_ASSIGN(const Json members, parse_json(*who));
  if (!members.contains("ephemeral")) {
    return fail(
        Code::invalid,
        "the token in " + file.string() +
            " admits no ephemeral nodes; use one from vcp tokens create --role join --ephemeral");
  }
  VCP_TRY_ASSIGN(std::string owner, string_member(who, "owner"));
  token.authority = session->authority();
  return JoinToken{.text = client::to_text(token), .owner = std::move(owner)};
}

Result<JoinToken> reuse_or_create_join_token(Session& session,
                                             const client::SessionOptions& connection,
                                             const std::filesystem::path& file,
                                             const std::string& name) {
  if (std::error_code ignored; std::filesystem::exists(file, ignored)) {
    Result<JoinToken> kept = read_join_token(connection, file);
    if (kept || kept.error().code != Code::unauthenticated) return kept;
  }
  const Json body{{"role", "join"}, {"ephemeral", true}, {"name", name}};
  Result<std::string> created = session.post("/tokens", to_text(body), "application/json");
  if (!created && created.error().code == Code::forbidden) {
    created.error().message =
        "only an administrator can create a join token for the jobs. Ask for one from vcp tokens "
        "create --role join --ephemeral, and give it with --join-token-file";
  }
  VCP_TRY_ASSIGN(std::string secret, string_member(created, "token"));
  if (secret.empty()) return fail(Code::unavailable, "the join token's secret was lost; try again");
  VCP_TRY_ASSIGN(std::string owner, string_member(created, "owner"));
  const client::Token token{.secret = std::move(secret), .authority = session.authority()};
  return JoinToken{.text = client::to_text(token), .owner = std::move(owner)};
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <nlohmann/json.hpp>

#include "api/responses.hpp"
#include "command.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/token.hpp"

namespace vcp::cli {

namespace {

struct TokenArguments : CommonArguments {
  std::string role;
  std::string owner;
  std::string name;
  std::string expires_at;
  std::string job;
  std::string client;
  std::uint32_t max_nodes = 0;
  bool ephemeral = false;
};

/// Prints a new token. It carries the fingerprint that this session trusts, if there is one.
Result<Exit> print_new_token(const Session& session, const Result<std::string>& response) {
  VCP_TRY_ASSIGN(std::string secret, string_member(response, "token"));
  return print(client::to_text({.secret = std::move(secret), .authority = session.authority()}) +
               "\n");
}

Result<Exit> create_token(Session& session, const TokenArguments& arguments) {
  Json body{{"role", arguments.role}};
  if (!arguments.owner.empty()) body["owner"] = arguments.owner;
  if (!arguments.name.empty()) body["name"] = arguments.name;
  if (!arguments.expires_at.empty()) body["expires_at"] = arguments.expires_at;
  if (arguments.max_nodes > 0) body["max_nodes"] = arguments.max_nodes;
  if (arguments.ephemeral) body["ephemeral"] = true;
  if (!arguments.job.empty())
    body["fl"] = {{"job_id", arguments.job}, {"client_id", arguments.client}};
  const auto token = session.post("/tokens", to_text(body), "application/json");
  auto printed = arguments.json ? print_object(token, true) : print_new_token(session, token);
  if (printed || !token) return printed;
  // The token is shown only once, so revoke it if it could not be printed.
  const auto id = string_member(token, "token_id");
  const bool revoked = id && session.remove("/tokens/" + *id);
  if (revoked) printed.error().message += "; the new token has been revoked";
  return printed;
}

constexpr auto kTokenColumns = std::to_array<Column>({
    {"ID", "/token_id"},
    {"ROLE", "/role"},
    {"OWNER", "/owner"},
    {"NAME", "/name"},
    {"CREATED", "/created_at"},
    {"EXPIRES", "/expires_at"},
});

}  // namespace

void add_tokens(const Group& root) {
  const Group tokens = root.add_group("tokens", "Create, list and revoke tokens",
                                      {"TOKEN", "the token's id, from vcp tokens list"});
  auto arguments = std::make_shared<TokenArguments>();

  CLI::App* verb = tokens.add({"create", "Create a token and print it; it cannot be shown again",
                               kJson, "--role submitter --owner ada"},
                              arguments, create_token);
  verb->add_option("--role", arguments->role, "the token's role")
      ->check(CLI::IsMember({"admin", "submitter", "reader", "join", "fl_client"}))
      ->required();
  verb->add_option("--owner", arguments->owner, "the owner whose resources the token can see");
  verb->add_option("--name", arguments->name, "a name that says what the token is for");
  verb->add_option("--expires-at", arguments->expires_at,
                   "when the token expires, such as 2030-01-01T00:00:00Z")
      ->option_text("TIME");
  begin_options(*verb, "For particular roles");
  CLI::Option* job = verb->add_option("--job", arguments->job, "for the fl_client role: the job")
                         ->type_name("JOB");
  CLI::Option* client =
      verb->add_option("--client", arguments->client, "for the fl_client role: the client's id");
  job->needs(client);
  client->needs(job);
  verb->add_option("--max-nodes", arguments->max_nodes,
                   "for the join role: how many nodes may be registered with the token at a time")
      ->check(CLI::Range(1, 1'000'000));
  verb->add_flag("--ephemeral", arguments->ephemeral,
                 "for the join role: admit nodes that come and go, such as batch jobs");

  tokens.add({"revoke", "Revoke a token, and those that descend from it", kId}, arguments,
             remove_resource);

  tokens.add_list("List tokens, without their secrets", arguments, list_resources(kTokenColumns));
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <memory>
#include <nlohmann/json.hpp>

#include "api/print.hpp"
#include "api/responses.hpp"
#include "command.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/token.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

struct TokenArguments {
  std::string id;
  std::string role;
  std::string owner;
  std::string name;
  std::string expires_at;
  std::string job;
  std::string client;
  std::uint32_t max_nodes = 0;
  bool ephemeral = false;
  ListArguments list;
  bool json = false;
};

/// Prints a new token. It carries the fingerprint that this session trusts, if there is one.
Result<Exit> print_new_token(const Session& session, const Result<std::string>& response) {
  VCP_TRY_ASSIGN(std::string secret, string_member(response, "token"));
  return print(client::to_text({.secret = std::move(secret), .authority = session.authority()}) +
               "\n");
}

Result<Exit> create(Session& session, const TokenArguments& arguments) {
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

void add_tokens(CLI::App& app, Commands& commands) {
  CLI::App* tokens = app.add_subcommand("tokens", "Create, list and revoke tokens");
  auto arguments = std::make_shared<TokenArguments>();

  CLI::App* create_app =
      tokens->add_subcommand("create", "Create a token and print it; it cannot be shown again");
  create_app->add_option("--role", arguments->role, "the token's role")
      ->check(CLI::IsMember({"admin", "submitter", "reader", "join", "fl_client"}))
      ->required();
  create_app->add_option("--owner", arguments->owner,
                         "the owner whose resources the token can see");
  create_app->add_option("--name", arguments->name, "a name that says what the token is for");
  create_app->add_option("--expires-at", arguments->expires_at,
                         "when the token expires, such as 2030-01-01T00:00:00Z");
  CLI::Option* job =
      create_app->add_option("--job", arguments->job, "for the fl_client role: the job")
          ->type_name("JOB");
  CLI::Option* client = create_app->add_option("--client", arguments->client,
                                               "for the fl_client role: the client's id");
  job->needs(client);
  client->needs(job);
  create_app
      ->add_option("--max-nodes", arguments->max_nodes,
                   "for the join role: how many nodes may be registered with the token at a time")
      ->check(CLI::Range(1, 1'000'000));
  create_app->add_flag("--ephemeral", arguments->ephemeral,
                       "for the join role: admit nodes that come and go, such as batch jobs");
  create_app->add_flag("--json", arguments->json, "print JSON");
  commands.push_back({create_app, [arguments](Session& s) { return create(s, *arguments); }});

  CLI::App* revoke_app =
      tokens->add_subcommand("revoke", "Revoke a token, and those that descend from it");
  revoke_app->add_option("id", arguments->id, "the token's id, from vcp tokens list")
      ->type_name("TOKEN")
      ->required();
  commands.push_back({revoke_app, [arguments](Session& s) {
                        return to_exit(
                            s.remove("/tokens/" + client::percent_encode(arguments->id)));
                      }});

  add_list(
      *tokens, "List tokens, without their secrets", commands,
      [arguments](CLI::App& verb) { declare_list(verb, arguments->list); },
      [arguments](Session& s) { return print_list(s, "/tokens", arguments->list, kTokenColumns); });
}

}  // namespace vcp::cli

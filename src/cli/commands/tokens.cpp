// SPDX-License-Identifier: Apache-2.0
#include <memory>

#include "command.hpp"
#include "json/exact.hpp"
#include "output/print.hpp"
#include "vcp/base/json.hpp"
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
  ListArguments list;
  bool json = false;
};

Result<Exit> create(Session& session, const TokenArguments& arguments) {
  std::string body;
  json::Writer writer(body);
  writer.begin_object().member("role", arguments.role);
  if (!arguments.owner.empty()) writer.member("owner", arguments.owner);
  if (!arguments.name.empty()) writer.member("name", arguments.name);
  if (!arguments.expires_at.empty()) writer.member("expires_at", arguments.expires_at);
  if (arguments.max_nodes > 0) writer.member("max_nodes", arguments.max_nodes);
  if (!arguments.job.empty()) {
    writer.key("fl")
        .begin_object()
        .member("job_id", arguments.job)
        .member("client_id", arguments.client)
        .end_object();
  }
  writer.end_object();
  const auto token = session.post("/tokens", body, "application/json");
  auto printed = print_member(token, "token", arguments.json);
  if (printed || !token) return printed;
  // The token is shown only once, so revoke it if it could not be printed.
  json::Document document;
  const auto made = read(document, *token);
  const bool revoked = made && session.remove("/tokens/" + text_at(*made, "token_id"));
  if (revoked) printed.error().message += "; the new token has been revoked";
  return printed;
}

std::vector<std::string> row(const json::Value& token) {
  return {text_at(token, "token_id"), text_at(token, "role"),       text_at(token, "owner"),
          text_at(token, "name"),     text_at(token, "created_at"), text_at(token, "expires_at")};
}

Result<Exit> list(Session& session, const TokenArguments& arguments) {
  Columns columns{.header = {"ID", "ROLE", "OWNER", "NAME", "CREATED", "EXPIRES"}, .row = row};
  return print_list(session, "/tokens", arguments.list, columns);
}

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
  create_app->add_flag("--json", arguments->json, "print JSON");
  commands.push_back({create_app, [arguments](Session& s) { return create(s, *arguments); }});

  CLI::App* revoke_app = tokens->add_subcommand("revoke", "Revoke a token");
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
      [arguments](Session& s) { return list(s, *arguments); });
}

}  // namespace vcp::cli

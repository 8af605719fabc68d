// SPDX-License-Identifier: Apache-2.0
#include <memory>
#include <vector>

#include "api/print.hpp"
#include "command.hpp"
#include "invitations.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

struct NodeArguments {
  std::string id;
  std::string status;
  std::string region;
  std::string sort;
  ListArguments list;
  bool probation = false;
  bool json = false;
};

std::string path_of(const NodeArguments& arguments) {
  return "/nodes/" + client::percent_encode(arguments.id);
}

Result<Exit> list(Session& session, const NodeArguments& arguments) {
  std::string query;
  if (!arguments.status.empty()) query += "&status=" + client::percent_encode(arguments.status);
  if (!arguments.region.empty()) query += "&region=" + client::percent_encode(arguments.region);
  if (!arguments.sort.empty()) query += "&sort=" + arguments.sort;
  if (arguments.probation) query += "&probation=true";
  if (!query.empty()) query.front() = '?';
  std::vector<Column> columns(node_columns().begin(), node_columns().end());
  columns.push_back({"SHARE", "/share", as_rounded});
  columns.push_back({"PROBATION", "/probation_left"});
  if (arguments.probation) columns.push_back({"CAUGHT", "/caught_at", as_age});
  return print_list(session, "/nodes" + query, arguments.list, columns);
}

}  // namespace

void add_nodes(CLI::App& app, Commands& commands, const ConnectionSettings& settings) {
  CLI::App* nodes = app.add_subcommand("nodes", "Invite, launch, list, drain and remove nodes");
  auto arguments = std::make_shared<NodeArguments>();
  auto add_verb = [nodes, arguments](const char* name, const char* help) {
    CLI::App* verb = nodes->add_subcommand(name, help);
    verb->add_option("id", arguments->id, "the node")->type_name("NODE")->required();
    return verb;
  };
  auto add_json_verb = [add_verb, arguments](const char* name, const char* help) {
    CLI::App* verb = add_verb(name, help);
    verb->add_flag("--json", arguments->json, "print JSON");
    return verb;
  };

  add_invitations(*nodes, commands);
  add_launch(*nodes, commands, settings);
  commands.push_back({add_json_verb("show", "Show a node"), [arguments](Session& s) {
                        return print_object(s.get(path_of(*arguments)), arguments->json);
                      }});
  commands.push_back(
      {add_json_verb("drain", "Stop giving a node new work"), [arguments](Session& s) {
         auto response = s.post(path_of(*arguments) + "/drain", {}, {});
         return print_object(response, arguments->json);
       }});
  commands.push_back(
      {add_json_verb("undrain", "Give a drained node work again"), [arguments](Session& s) {
         auto response = s.post(path_of(*arguments) + "/undrain", {}, {});
         return print_object(response, arguments->json);
       }});
  commands.push_back({add_verb("rm", "Remove a node; its tasks move to other nodes"),
                      [arguments](Session& s) { return to_exit(s.remove(path_of(*arguments))); }});

  auto declare_filter = [arguments](CLI::App& verb) {
    verb.add_option("--status", arguments->status, "only nodes in this state")
        ->check(CLI::IsMember({"online", "safe_mode", "draining", "offline"}));
    verb.add_option("--region", arguments->region, "only nodes in this region");
    verb.add_flag("--probation", arguments->probation,
                  "only nodes on probation, with the time since each was caught");
    verb.add_option("--sort", arguments->sort, "show the least healthy or the busiest first")
        ->check(CLI::IsMember({"health", "load"}));
    declare_list(verb, arguments->list);
  };
  add_list(*nodes, "List nodes", commands, declare_filter,
           [arguments](Session& s) { return list(s, *arguments); });
}

}  // namespace vcp::cli

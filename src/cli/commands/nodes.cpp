// SPDX-License-Identifier: Apache-2.0
#include <vector>

#include "command.hpp"

namespace vcp::cli {

namespace {

struct NodeArguments : CommonArguments {
  std::string status;
  std::string region;
  std::string sort;
  bool probation = false;
};

Result<Exit> list_nodes(Session& session, const NodeArguments& arguments) {
  const std::string query = query_of({{"status", arguments.status},
                                      {"region", arguments.region},
                                      {"sort", arguments.sort},
                                      {"probation", arguments.probation ? "true" : ""}});
  std::vector<Column> columns(node_columns().begin(), node_columns().end());
  columns.push_back({"SHARE", "/share", as_rounded});
  columns.push_back({"PROBATION", "/probation_left"});
  if (arguments.probation) columns.push_back({"CAUGHT", "/caught_at", as_age});
  return print_list(session, "/nodes" + query, arguments.list, columns);
}

void declare_node_filters(CLI::App& verb, NodeArguments& arguments) {
  verb.add_option("--status", arguments.status, "only nodes in this state")
      ->check(CLI::IsMember({"online", "safe_mode", "draining", "offline"}));
  verb.add_option("--region", arguments.region, "only nodes in this region");
  verb.add_flag("--probation", arguments.probation,
                "only nodes on probation, with the time since each was caught");
  verb.add_option("--sort", arguments.sort, "show the least healthy or the busiest first")
      ->check(CLI::IsMember({"health", "load"}));
}

}  // namespace

void add_nodes(const Group& root, const ConnectionSettings& settings) {
  const Group nodes = root.add_group("nodes", "Invite, launch, list, drain and remove nodes",
                                     {"NODE", "the node", "garage"});
  auto arguments = std::make_shared<NodeArguments>();
  add_invitations(nodes);
  add_launch(nodes, settings);
  nodes.add({"show", "Show a node", kId | kJson}, arguments, show_resource);
  nodes.add({"drain", "Stop giving a node new work", kId | kJson}, arguments, post_action("drain"));
  nodes.add({"undrain", "Give a drained node work again", kId | kJson}, arguments,
            post_action("undrain"));
  nodes.add({"rm", "Remove a node; its tasks move to other nodes", kId}, arguments,
            remove_resource);
  nodes.add_list("List nodes", arguments, list_nodes, declare_node_filters);
}

}  // namespace vcp::cli

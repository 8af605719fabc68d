// SPDX-License-Identifier: Apache-2.0
#include <iostream>
#include <string>
#include <vector>

#include "api/release.hpp"
#include "api/responses.hpp"
#include "base/output/warning.hpp"
#include "command.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

struct NodeArguments : CommonArguments {
  std::string status;
  std::string region;
  std::string sort;
  bool probation = false;
  bool is_confirmed = false;
  bool with_earlier = false;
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

bool confirm_distrust(const std::string& node) {
  std::cerr
      << "All results that rest on the word of node " << plain_text(node)
      << " become suspect, for every owner, and it goes on probation. This cannot be undone.\n"
         "Distrust it? [y/N] ";
  std::string answer;
  if (!std::getline(std::cin, answer)) std::cerr << '\n';
  return answer == "y" || answer == "Y" || answer == "yes";
}

Result<Exit> distrust_node(Session& session, const NodeArguments& arguments) {
  VCP_TRY(require_release(session, kReleaseWithChecks, "this command needs", "changed"));
  if (!arguments.is_confirmed && !confirm_distrust(arguments.id)) {
    return fail(Code::conflict, "nothing was changed; answer y, or give --yes");
  }
  const std::string route = "/nodes/" + client::percent_encode(arguments.id) + "/distrust" +
                            (arguments.with_earlier ? "?earlier=true" : "");
  VCP_TRY_ASSIGN(const std::string response, session.post(route, "", ""));
  if (arguments.json) return print(response + '\n');
  VCP_TRY_ASSIGN(const auto node, parse_response<DistrustedNode>(response));
  std::string text =
      "Node " + plain_text(arguments.id) + (node.has_left ? ", which has left," : "");
  text += node.was_caught ? " had been caught already." : " now counts as caught.";
  text += " `vcp tasks list --suspect` lists the results to repair.\n";
  if (!node.has_left) {
    text +=
        "It still gets work, tasks without verification take its word, and its new results "
        "are trusted once it has served its probation; `vcp nodes drain " +
        plain_text(arguments.id) + "` stops that.\n";
  }
  if (node.earlier_nodes > 0) {
    print_warning(counted(node.earlier_nodes, "earlier node has", "earlier nodes have") +
                  " had this name, and such results are still trusted; if that was the same "
                  "machine, run `vcp nodes distrust " +
                  plain_text(arguments.id) + " --earlier`");
  }
  return print(text);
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
  // The name is not completed like an id, because a node that has left is no longer listed.
  CLI::App* const verb = nodes.add(
      {"distrust", "Treat a node as caught, so that its results become suspect", kJson, "garage"},
      arguments, distrust_node);
  verb->add_option("name", arguments->id, "the node's whole name; it may have left")->required();
  verb->add_flag("--earlier", arguments->with_earlier, "also all earlier nodes of this name");
  verb->add_flag("--yes", arguments->is_confirmed, "do not ask first");
  nodes.add({"rm", "Remove a node; its tasks move to other nodes", kId}, arguments,
            remove_resource);
  nodes.add_list("List nodes", arguments, list_nodes, declare_node_filters);
}

}  // namespace vcp::cli

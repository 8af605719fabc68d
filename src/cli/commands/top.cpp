// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <chrono>
#include <nlohmann/json.hpp>

#include "base/key_reader.hpp"
#include "command.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxNodes = 1000;
constexpr std::chrono::seconds kTopRefresh{2};

Result<std::string> picture(Session& session) {
  VCP_TRY_ASSIGN(auto response, session.get("/cluster/stats"));
  VCP_TRY_ASSIGN(const Json stats, parse_json(response));
  VCP_TRY_ASSIGN(auto nodes, session.list("/nodes", kMaxNodes));
  VCP_TRY_ASSIGN(auto table, table_of(nodes, node_columns()));
  const std::string paused = stats.contains("paused_nodes") ? cell(stats, "/paused_nodes") : "0";
  const std::string idle = paused == "0" ? "" : ", " + paused + " paused";
  return "nodes: " + cell(stats, "/healthy_nodes") + " healthy of " + cell(stats, "/total_nodes") +
         idle + "   tasks: " + cell(stats, "/pending_tasks") + " pending, " +
         cell(stats, "/running_tasks") + " running, " + cell(stats, "/completed_tasks") +
         " completed, " + cell(stats, "/failed_tasks") + " failed\n\n" + table;
}

/// Refreshes the overview until the user presses q. Keeps running through a temporary outage.
Result<Exit> watch(Session& session) {
  KeyReader keys;
  for (bool first = true;; first = false) {
    auto text = picture(session);
    if (!text && (first || !client::is_transient(text.error().code))) {
      return std::unexpected(std::move(text.error()));
    }
    const std::string seen = text ? *text : text.error().message + "\n";
    VCP_TRY(print(terminal::screen(seen, "q: quit")));
    if (keys.next(kTopRefresh) == 'q') return Exit::success;
  }
}

Result<Exit> show_overview(Session& session, bool as_json) {
  if (as_json) return print_object(session.get("/cluster/stats"), true);
  if (isatty(STDOUT_FILENO) != 0) return watch(session);
  VCP_TRY_ASSIGN(auto text, picture(session));
  return print(text);
}

}  // namespace

void add_top(const Group& root) {
  auto json = std::make_shared<bool>(false);
  CLI::App* top =
      root.add({"top", "Show a live overview of the mesh; q quits"}, json, show_overview);
  add_json(*top, *json, "print the statistics as JSON, once");
}

}  // namespace vcp::cli

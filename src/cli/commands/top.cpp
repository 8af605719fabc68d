// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <array>
#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>

#include "base/key_reader.hpp"
#include "base/output/warning.hpp"
#include "command.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxNodes = 1000;
constexpr std::chrono::seconds kTopRefresh{2};

constexpr auto kWaitingColumns = std::to_array<Column>({
    {"WAITING FOR", "/waiting_for"},
    {"TASKS", "/tasks"},
    {"OLDEST", "/oldest_since", as_age},
});

/// Returns a paragraph on the waiting tasks that the caller may see, or "" if there are none.
Result<std::string> waiting_paragraph(Session& session) {
  const auto response = session.get("/tasks/waiting");
  if (!response) {
    // Coordinators up to release 0.5.0 take the word for the id of a task.
    if (response.error().code == Code::not_found) return std::string();
    return "waiting tasks: " + terminal::strip_controls(response.error().message) + "\n\n";
  }
  VCP_TRY_ASSIGN(const Json waiting, parse_json(*response));
  if (!waiting.contains("reasons") || waiting.at("reasons").empty()) return std::string();
  std::vector<std::string> rows;
  for (const Json& group : waiting.at("reasons")) rows.push_back(to_text(group));
  VCP_TRY_ASSIGN(const auto table, table_of(rows, kWaitingColumns));
  return table + "Counted " + terminal::strip_controls(cell(waiting, "/counted_at", as_age)) +
         " ago. To list them: vcp tasks --waiting-for REASON\n\n";
}

/// Draws the totals and the nodes, and between them the waiting tasks if `with_waiting` is set.
Result<std::string> picture(Session& session, bool with_waiting) {
  VCP_TRY_ASSIGN(auto response, session.get("/cluster/stats"));
  VCP_TRY_ASSIGN(const Json stats, parse_json(response));
  VCP_TRY_ASSIGN(auto nodes, session.list_with_cursor("/nodes", kMaxNodes));
  VCP_TRY_ASSIGN(auto table, table_of(nodes.items, node_columns()));
  if (!nodes.next_cursor.empty() && !with_waiting) {
    print_warning("the list stops after " + std::to_string(kMaxNodes) +
                  " nodes; `vcp nodes list --limit N` shows more");
  }
  if (with_waiting) {
    VCP_TRY_ASSIGN(const auto waiting, waiting_paragraph(session));
    table.insert(0, waiting);
  }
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
    auto text = picture(session, /*with_waiting=*/true);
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
  VCP_TRY_ASSIGN(auto text, picture(session, /*with_waiting=*/false));
  // Scripts take all lines after the totals for the table of nodes.
  VCP_TRY_ASSIGN(const auto waiting, waiting_paragraph(session));
  std::cerr << waiting;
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

// SPDX-License-Identifier: Apache-2.0
// `vcp receipts export`: saves tasks in a folder that anyone can check and replay.
#include <chrono>
#include <string>
#include <utility>

#include "api/ids.hpp"
#include "commands/command.hpp"
#include "exports/exporter.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

/// Each file needs a request, and their round trips overlap on these connections.
constexpr std::size_t kExportConnections = 8;

/// How long an export waits out a restart of the coordinator, or its rate limit.
constexpr std::chrono::seconds kExportPatience{60};

struct ExportArguments {
  exports::Selection selection;
  std::string folder;
};

Result<Exit> export_command(const ExportArguments& arguments, const ConnectionSettings& settings) {
  exports::Selection selection = arguments.selection;
  if (selection.ids.empty() && selection.tags.empty()) {
    return usage_error("name the tasks or sets to export, or give --tag");
  }
  VCP_TRY_ASSIGN(const auto connection, find_connection(settings));
  exports::Sessions sessions(kExportConnections);
  for (auto& session : sessions) {
    VCP_TRY_ASSIGN(session, Session::open(connection));
  }
  // A wrong address or token should fail at once, and leave no folder behind.
  VCP_TRY(sessions.front()->list("/tasks", 1));
  for (std::string& id : selection.ids) {
    if (TaskId::parse(id)) continue;
    VCP_TRY_ASSIGN(id, find_id(*sessions.front(), *id_kind("TASK_OR_RUN"), id));
  }
  for (const auto& session : sessions) {
    wait_when_unreachable(*session, "the export waits, and continues if you repeat it",
                          kExportPatience);
  }
  return exports::export_folder(sessions, selection, arguments.folder);
}

}  // namespace

void add_receipts_export(const Group& receipts, const ConnectionSettings& settings) {
  const auto arguments = std::make_shared<ExportArguments>();
  const auto not_empty = [](const std::string& value) { return value.empty() ? "is empty" : ""; };
  CLI::App* verb = receipts.add(
      {"export", "Save results in a folder that anyone can verify and replay offline", kPlain,
       "0194f3a2 -o evidence"},
      arguments,
      [&settings](const ExportArguments& given) { return export_command(given, settings); });
  receipts.commands.back().needs_no_session = [] { return true; };
  add_repeated(*verb, "--id,IDS", arguments->selection.ids,
               "tasks or sets; the tasks that they read from are saved too")
      ->option_text("ID")
      ->type_name("TASK_OR_RUN")
      ->check(not_empty);
  add_repeated(*verb, "--tag", arguments->selection.tags,
               "save the tasks with this tag; if repeated, those with all of them")
      ->option_text("K=V")
      ->check(not_empty);
  verb->add_option("-o,--out", arguments->folder, "a new folder, or that of an interrupted export")
      ->type_name("DIR")
      ->check(not_empty)
      ->required();
  begin_options(*verb, "Trust in the log");
  declare_trust(*verb, arguments->selection.trust);
  declare_witness_wait(*verb, arguments->selection.trust);
}

}  // namespace vcp::cli

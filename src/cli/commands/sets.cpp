// SPDX-License-Identifier: Apache-2.0

#include <array>
#include <vector>

#include "base/output/warning.hpp"
#include "command.hpp"
#include "models/vectors.hpp"
#include "sets/job_repair.hpp"
#include "sets/set_results.hpp"
#include "sets/set_summary.hpp"
#include "sets/set_waiting.hpp"
#include "tasks/run_ids.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

struct SetArguments : CommonArguments {
  std::string status;
  SetTarget target;
  std::string npy;
  bool summary = false;
  bool levels = false;
};

constexpr auto kSetColumns = std::to_array<Column>({
    {"SET", "/set_id"},
    {"STATUS", "/status"},
    {"TASKS", "/tasks"},
    {"COMPLETED", "/completed"},
    {"FAILED", "/failed"},
    {"AGE", "/created_at", as_age},
    {"NAME", "/name"},
});

constexpr auto kSetTaskColumns = std::to_array<Column>({
    {"INDEX", "/set_index"},
    {"TASK", "/task_id"},
    {"STATUS", "/status"},
    {"PARAMETERS", "/parameters", as_pairs},
    {"FAILURE", "/failure/reason"},
});

std::string as_doubt(const Json& task) {
  if (cell(task, "/suspect") == "true") return "suspect";
  return cell(task, "/suspect_inputs") == "true" ? "suspect_inputs" : "";
}

Result<Exit> list_set_tasks(Session& session, const SetArguments& arguments) {
  const std::string target = arguments.path() + "/tasks" + query_of({{"status", arguments.status}});
  std::vector<Column> columns(kSetTaskColumns.begin(), kSetTaskColumns.end());
  if (arguments.levels) {
    columns.push_back({"LEVEL", "/verification_level"});
    columns.push_back({"DOUBT", "", as_doubt});
  }
  return print_list(session, target, arguments.list, columns);
}

Result<Exit> show_set(Session& session, const SetArguments& arguments) {
  if (arguments.json && !arguments.summary) return show_resource(session, arguments);
  return print_set_with_summary(session, arguments.id, arguments.json);
}

/// Carries out `--repair`, if it is given, and returns the set that has the results.
Result<std::string> repair_if_asked(Session& session, const std::string& set,
                                    const SetTarget& target) {
  if (!target.repair) return set;
  VCP_TRY(check_support_for_repair(session, "repaired or written"));
  VCP_TRY_ASSIGN(const auto sets, repair_job(session, {set}));
  return sets.front();
}

Result<Exit> wait_for_named_set(Session& session, const SetArguments& arguments) {
  VCP_TRY_ASSIGN(const std::string set, repair_if_asked(session, arguments.id, arguments.target));
  return wait_for_any_set(session, set, arguments.target.repair);
}

Result<Exit> write_outputs(Session& session, const SetArguments& arguments) {
  VCP_TRY_ASSIGN(const std::string named, run_or_same(session, arguments.id));
  VCP_TRY_ASSIGN(const std::string set, repair_if_asked(session, named, arguments.target));
  const std::uint64_t items = count_batched_items(session, set);
  // The check comes first, so that it cannot miss a set that ends while its outputs are written.
  if (items == 0) VCP_TRY(warn_of_missing_outputs(session, set));
  VCP_TRY_ASSIGN(const std::uint64_t completed,
                 collect_with_vectors(session, set, arguments.target, arguments.npy));
  if (completed < items) {
    print_warning("outputs are missing: " + std::to_string(completed) + " of " +
                  std::to_string(items) + " items completed; see `vcp sets show " + set + "`");
  }
  return Exit::success;
}

}  // namespace

void add_sets(const Group& root) {
  const Group sets = root.add_group(
      "sets", "Submit, follow, check, retry, cancel and delete sets of tasks", {"SET", "the set"});
  auto arguments = std::make_shared<SetArguments>();
  add_set_submit(sets);
  CLI::App* verb = sets.add({"show", "Show a set, and how its results were verified", kId | kJson},
                            arguments, show_set);
  verb->add_flag("--summary", arguments->summary,
                 "with --json, add the summary of the tasks, which the table always has");
  sets.add({"cancel", "Cancel all tasks of a set", kId | kJson}, arguments, post_action("cancel"));
  add_sets_retry(sets);
  add_check(sets, /*is_set=*/true);
  verb =
      sets.add({"wait", "Wait until a set has ended", kId | kWaits}, arguments, wait_for_named_set);
  declare_repair(*verb, arguments->target.repair)
      ->description("repair results that rest on a node that was caught, and fail if any is left");

  verb = sets.add(
      {"output", "Write the outputs of a set, in order", kId | kWaits, "--csv results.csv"},
      arguments, write_outputs);
  declare(*verb, arguments->target);
  declare_exit_codes(*verb, arguments->target);
  declare_npy(*verb, arguments->npy);

  verb = sets.add({"tasks", "List the tasks of a set, in order", kId | kList, "--status failed"},
                  arguments, list_set_tasks);
  verb->add_option("--status", arguments->status, "only tasks in this state")
      ->check(
          CLI::IsMember({"pending", "running", "verifying", "completed", "failed", "cancelled"}));
  verb->add_flag("--levels", arguments->levels,
                 "add columns that show how each result was verified, and whether it is in doubt");

  add_sets_rm(sets);
  sets.add_list("List sets, newest first", arguments, list_resources(kSetColumns));
}

}  // namespace vcp::cli

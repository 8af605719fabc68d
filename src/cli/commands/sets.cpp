// SPDX-License-Identifier: Apache-2.0

#include <array>

#include "base/output/warning.hpp"
#include "command.hpp"
#include "models/vectors.hpp"
#include "sets/set_results.hpp"
#include "sets/set_waiting.hpp"
#include "tasks/run_ids.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

struct SetArguments : CommonArguments {
  std::string status;
  SetTarget target;
  std::string npy;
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

Result<Exit> list_set_tasks(Session& session, const SetArguments& arguments) {
  const std::string target = arguments.path() + "/tasks" + query_of({{"status", arguments.status}});
  return print_list(session, target, arguments.list, kSetTaskColumns);
}

Result<Exit> write_outputs(Session& session, const SetArguments& arguments) {
  VCP_TRY_ASSIGN(const std::string set, run_or_same(session, arguments.id));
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
      "sets", "Submit, follow, retry, cancel and delete sets of tasks", {"SET", "the set"});
  auto arguments = std::make_shared<SetArguments>();
  add_set_submit(sets);
  sets.add({"show", "Show a set", kId | kJson}, arguments, show_resource);
  sets.add({"cancel", "Cancel all tasks of a set", kId | kJson}, arguments, post_action("cancel"));
  add_sets_retry(sets);
  sets.add({"wait", "Wait until a set has ended", kId | kWaits}, arguments,
           [](Session& s, const SetArguments& given) { return wait_for_any_set(s, given.id); });

  CLI::App* verb =
      sets.add({"output", "Write the outputs of a set, in order", kId, "--csv results.csv"},
               arguments, write_outputs);
  declare(*verb, arguments->target);
  declare_exit_codes(*verb, arguments->target);
  declare_npy(*verb, arguments->npy);

  verb = sets.add({"tasks", "List the tasks of a set, in order", kId | kList, "--status failed"},
                  arguments, list_set_tasks);
  verb->add_option("--status", arguments->status, "only tasks in this state")
      ->check(
          CLI::IsMember({"pending", "running", "verifying", "completed", "failed", "cancelled"}));

  add_sets_rm(sets);
  sets.add_list("List sets, newest first", arguments, list_resources(kSetColumns));
}

}  // namespace vcp::cli

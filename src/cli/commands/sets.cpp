// SPDX-License-Identifier: Apache-2.0

#include <array>
#include <memory>

#include "api/print.hpp"
#include "base/output/warning.hpp"
#include "command.hpp"
#include "models/vectors.hpp"
#include "sets/set_results.hpp"
#include "sets/set_waiting.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

struct SetArguments {
  std::string id;
  std::string status;
  SetTarget target;
  std::string npy;
  ListArguments list;
  bool json = false;
};

std::string path_of(const SetArguments& arguments) {
  return "/sets/" + client::percent_encode(arguments.id);
}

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

Result<Exit> list_tasks(Session& session, const SetArguments& arguments) {
  std::string target = path_of(arguments) + "/tasks";
  if (!arguments.status.empty()) target += "?status=" + client::percent_encode(arguments.status);
  return print_list(session, target, arguments.list, kSetTaskColumns);
}

Result<Exit> write_outputs(Session& session, const SetArguments& arguments) {
  const std::string& set = arguments.id;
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

void add_sets(CLI::App& app, Commands& commands) {
  CLI::App* sets =
      app.add_subcommand("sets", "Submit, follow, retry, cancel and delete sets of tasks");
  auto arguments = std::make_shared<SetArguments>();
  auto add_verb = [sets, arguments](const char* name, const char* help) {
    CLI::App* verb = sets->add_subcommand(name, help);
    verb->add_option("id", arguments->id, "the set")->type_name("SET")->required();
    return verb;
  };
  auto add_json_verb = [add_verb, arguments](const char* name, const char* help) {
    CLI::App* verb = add_verb(name, help);
    verb->add_flag("--json", arguments->json, "print JSON");
    return verb;
  };
  add_set_submit(*sets, commands);
  commands.push_back({add_json_verb("show", "Show a set"), [arguments](Session& s) {
                        return print_object(s.get(path_of(*arguments)), arguments->json);
                      }});
  commands.push_back(
      {add_json_verb("cancel", "Cancel all tasks of a set"), [arguments](Session& s) {
         return print_object(s.post(path_of(*arguments) + "/cancel", {}, {}), arguments->json);
       }});
  add_sets_retry(*sets, commands);
  commands.push_back({add_verb("wait", "Wait until a set has ended"),
                      [arguments](Session& s) { return wait_for_any_set(s, arguments->id); }});

  CLI::App* output_app = add_verb("output", "Write the outputs of a set, in order");
  declare(*output_app, arguments->target);
  declare_npy(*output_app, arguments->npy);
  commands.push_back(
      {output_app, [arguments](Session& s) { return write_outputs(s, *arguments); }});

  CLI::App* tasks_app = add_verb("tasks", "List the tasks of a set, in order");
  tasks_app->add_option("--status", arguments->status, "only tasks in this state")
      ->check(
          CLI::IsMember({"pending", "running", "verifying", "completed", "failed", "cancelled"}));
  declare_list(*tasks_app, arguments->list);
  commands.push_back({tasks_app, [arguments](Session& s) { return list_tasks(s, *arguments); }});

  add_sets_rm(*sets, commands);

  add_list(
      *sets, "List sets, newest first", commands,
      [arguments](CLI::App& verb) { declare_list(verb, arguments->list); },
      [arguments](Session& s) { return print_list(s, "/sets", arguments->list, kSetColumns); });
}

}  // namespace vcp::cli

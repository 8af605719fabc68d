// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <concepts>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "api/connection.hpp"
#include "api/print.hpp"
#include "api/wait_options.hpp"
#include "base/exit.hpp"
#include "base/options.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli {

/// A runnable subcommand: its argument parser and the function that runs it.
struct Command {
  CLI::App* app;
  std::function<Result<Exit>(Session&)> run;
  bool is_offline = false;  ///< if true, it sends no requests, so no credentials are read for it
  std::shared_ptr<WaitOptions> wait_options = {};  ///< set for a verb with `kWaits`
  /// If this returns true for the parsed arguments, the command is run as an offline one, and its
  /// ids are not expanded.
  std::function<bool()> needs_no_session = {};
};

// The traits of a verb, which can be combined with |.
inline constexpr unsigned kPlain = 0;
inline constexpr unsigned kId = 1;       ///< It first takes the id of a resource of its group.
inline constexpr unsigned kJson = 2;     ///< It takes `--json`.
inline constexpr unsigned kList = 4;     ///< It takes `--limit` and `--json`.
inline constexpr unsigned kOffline = 8;  ///< Its handler takes a session, but sends no requests.
inline constexpr unsigned kWaits = 16;   ///< It takes `--timeout` and `--keep-trying`.

/// The declaration of a command, apart from its own options.
struct Verb {
  std::string name;
  std::string summary;
  unsigned traits = kPlain;
  std::string example = {};  ///< the arguments for the help's example, without the id of `kId`
};

/// The base of the arguments of verbs with `kId`, `kJson` or `kList`.
struct CommonArguments {
  std::string collection;  ///< the route that lists the group's resources, such as "/tasks"
  std::string id;
  bool json = false;
  ListArguments list;

  /// Returns the route of the resource that `id` names.
  [[nodiscard]] std::string path() const;
};

/// The argument that `kId` stands for.
struct IdArgument {
  std::string type = {};  ///< see IdKind
  std::string help = {};
  std::string example = "0194f3a2";
};

/// A command that has subcommands, such as `vcp` itself or `vcp tasks`.
struct Group {
  CLI::App& app;
  std::vector<Command>& commands;
  IdArgument id = {};

  [[nodiscard]] Group add_group(const std::string& name, const std::string& summary,
                                IdArgument its_id = {}) const;

  /// Adds a verb, and returns its parser for further options. The verb calls `run(session,
  /// *arguments)`, or `run(*arguments)` if it works without a coordinator.
  template <class Arguments, class Run>
  CLI::App* add(const Verb& verb, const std::shared_ptr<Arguments>& arguments, Run run) const {
    CommonArguments* common = nullptr;
    if constexpr (std::derived_from<Arguments, CommonArguments>) common = arguments.get();
    CLI::App* const parser = declare(verb, common);
    if constexpr (std::invocable<Run, Arguments&>) {
      commands.push_back({parser, [=](Session&) { return run(*arguments); }, true});
    } else {
      const bool is_offline = (verb.traits & kOffline) != 0;
      commands.push_back({parser, [=](Session& s) { return run(s, *arguments); }, is_offline});
    }
    if ((verb.traits & kWaits) != 0) {
      commands.back().wait_options = std::make_shared<WaitOptions>();
      declare_wait_options(*parser, *commands.back().wait_options);
    }
    return parser;
  }

  /// Adds the verb `list`, which plain `vcp GROUP` runs too. Call it after adding the other verbs,
  /// because the first command that was parsed is run.
  template <class Arguments, class Run>
  void add_list(const std::string& summary, const std::shared_ptr<Arguments>& arguments, Run run,
                void (*declare_filters)(CLI::App&, Arguments&) = nullptr) const {
    CLI::App* const verb = add({"list", summary, kPlain, "--limit 10"}, arguments, run);
    commands.push_back({&app, commands.back().run});
    for (CLI::App* parser : {verb, &app}) {
      declare_list(*parser, arguments->list);
      begin_options(*parser, "Filters");
      if (declare_filters != nullptr) declare_filters(*parser, *arguments);
    }
  }

 private:
  CLI::App* declare(const Verb& verb, CommonArguments* common) const;
  static void declare_list(CLI::App& verb, ListArguments& arguments);
};

// These handlers suit the resources of any group.
using CommonHandler = std::function<Result<Exit>(Session&, const CommonArguments&)>;
[[nodiscard]] Result<Exit> show_resource(Session& session, const CommonArguments& arguments);
[[nodiscard]] Result<Exit> remove_resource(Session& session, const CommonArguments& arguments);
[[nodiscard]] CommonHandler post_action(const std::string& action);
[[nodiscard]] CommonHandler list_resources(Columns columns);

// Each function declares its commands in the group that its first parameter names.
void add_submit(const Group& root);
void add_exec(const Group& root, const ConnectionSettings& settings);
void add_run(const Group& root, const wasm::CompilerProgram& compiler);
void add_sets(const Group& root);
void add_models(const Group& root);
void add_tasks(const Group& root);
void add_nodes(const Group& root, const ConnectionSettings& settings);
void add_modules(const Group& root);
void add_blobs(const Group& root);
void add_circuits(const Group& root);
void add_proofs(const Group& root, const wasm::CompilerProgram& compiler);
void add_receipts(const Group& root, const ConnectionSettings& settings,
                  const wasm::CompilerProgram& compiler);
void add_fl(const Group& root);
void add_login(const Group& root, const ConnectionSettings& settings);
void add_open(const Group& root);
void add_tokens(const Group& root);
void add_webhooks(const Group& root);
void add_usage(const Group& root);
void add_top(const Group& root);
void add_backup(const Group& root);
void add_set_submit(const Group& sets);
void add_sets_retry(const Group& sets);
void add_check(const Group& sets_or_tasks, bool is_set);
void add_sets_rm(const Group& sets);
void add_tasks_retry(const Group& tasks);
void add_tasks_link(const Group& tasks);
void add_tasks_rm(const Group& tasks);
void add_blobs_rm(const Group& blobs);
void add_invitations(const Group& nodes);
void add_launch(const Group& nodes, const ConnectionSettings& settings);
void add_compile(const Group& circuits);
void add_setup(const Group& circuits);
void add_commit(const Group& proofs);
void add_proving(const Group& proofs, const wasm::CompilerProgram& compiler);
void add_receipts_export(const Group& receipts, const ConnectionSettings& settings);
void add_receipts_verify(const Group& receipts);
void add_receipts_monitor(const Group& receipts);
void add_receipts_replay(const Group& receipts, const wasm::CompilerProgram& compiler);
void add_fl_watch(const Group& jobs);
void add_fl_audit(const Group& jobs);

}  // namespace vcp::cli

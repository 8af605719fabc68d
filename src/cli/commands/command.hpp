// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/connection.hpp"
#include "api/session.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli {

/// The outcome of a command, used as the program's exit code.
enum class Exit : int { success = 0, failure = 1, usage = 2 };

/// A runnable subcommand: its argument parser and the function that runs it.
struct Command {
  CLI::App* app;
  std::function<Result<Exit>(Session&)> run;
  bool is_offline = false;  ///< if true, it sends no requests, so no credentials are read for it
};

/// Makes a command that works without a coordinator.
[[nodiscard]] inline Command offline_command(CLI::App* app, std::function<Result<Exit>()> run) {
  return {
      .app = app, .run = [run = std::move(run)](Session&) { return run(); }, .is_offline = true};
}

using Commands = std::vector<Command>;

/// Prints an argument error that CLI11 cannot detect, and returns Exit::usage.
[[nodiscard]] Exit usage_error(std::string_view message);

// Each function declares its subcommands in `app` and adds their handlers to `commands`.
void add_login(CLI::App& app, Commands& commands, const ConnectionSettings& settings);
void add_submit(CLI::App& app, Commands& commands);
void add_run(CLI::App& app, Commands& commands, const wasm::CompilerProgram& compiler);
void add_sets(CLI::App& app, Commands& commands);
void add_models(CLI::App& app, Commands& commands);
void add_tasks(CLI::App& app, Commands& commands);
void add_nodes(CLI::App& app, Commands& commands, const ConnectionSettings& settings);
void add_modules(CLI::App& app, Commands& commands);
void add_blobs(CLI::App& app, Commands& commands);
void add_circuits(CLI::App& app, Commands& commands);
void add_proofs(CLI::App& app, Commands& commands, const wasm::CompilerProgram& compiler);
void add_receipts(CLI::App& app, Commands& commands, const wasm::CompilerProgram& compiler);
void add_fl(CLI::App& app, Commands& commands);
void add_open(CLI::App& app, Commands& commands);
void add_tokens(CLI::App& app, Commands& commands);
void add_webhooks(CLI::App& app, Commands& commands);
void add_usage(CLI::App& app, Commands& commands);
void add_top(CLI::App& app, Commands& commands);
void add_backup(CLI::App& app, Commands& commands);

// These do the same within the group that the first parameter names.
void add_set_submit(CLI::App& sets, Commands& commands);
void add_sets_retry(CLI::App& sets, Commands& commands);
void add_tasks_retry(CLI::App& tasks, Commands& commands);
void add_tasks_link(CLI::App& tasks, Commands& commands);
void add_sets_rm(CLI::App& sets, Commands& commands);
void add_tasks_rm(CLI::App& tasks, Commands& commands);
void add_blobs_rm(CLI::App& blobs, Commands& commands);
void add_launch(CLI::App& nodes, Commands& commands, const ConnectionSettings& settings);
void add_compile(CLI::App& circuits, Commands& commands);
void add_setup(CLI::App& circuits, Commands& commands);

}  // namespace vcp::cli

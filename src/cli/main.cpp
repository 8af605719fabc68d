// SPDX-License-Identifier: Apache-2.0
// vcp: the command-line client of a coordinator.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "api/connection.hpp"
#include "api/ids.hpp"
#include "api/session.hpp"
#include "base/output/columns.hpp"
#include "commands/command.hpp"
#include "commands/completion.hpp"
#include "commands/help.hpp"
#include "tasks/advice.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/system/output.hpp"
#include "vcp/base/try.hpp"
#include "vcp/base/version.hpp"
#include "vcp/client/authority.hpp"
#include "vcp/config/config.hpp"
#include "vcp/wasm/process_limits.hpp"

namespace {

using Commands = std::vector<vcp::cli::Command>;
using vcp::cli::Exit;
using Settings = vcp::cli::ConnectionSettings;

/// Limits on shell completion: the number of ids fetched, and the time spent waiting for them.
constexpr std::size_t kMaxCompletions = 100;
constexpr unsigned kCompletionSeconds = 3;

void declare(CLI::App& app, Settings& settings) {
  app.set_version_flag("--version", "vcp " + std::string(vcp::kVersion));
  app.add_option("--server", settings.server,
                 "URL of the coordinator, or VCP_SERVER; separate several with commas")
      ->option_text("URL")
      ->default_str(vcp::client::SessionOptions().server);
  app.add_option("--token-file", settings.token_file,
                 "file with a bearer token; alternatively, set VCP_TOKEN to the token itself")
      ->type_name("FILE");
  app.add_option("--ca-file", settings.ca_file,
                 "PEM file of certificate authorities to trust in addition to the system's")
      ->type_name("FILE");
  app.add_option("--ca-fingerprint", settings.ca_fingerprint,
                 "trust only the mesh's own authority with this fingerprint (default: the one in "
                 "the token)")
      ->check(CLI::Validator(vcp::client::fingerprint_problem, "FINGERPRINT"));
  app.fallthrough();
  app.formatter_fn([](const CLI::App* command, const std::string&, CLI::AppFormatMode) {
    return vcp::cli::format_help(*command);
  });
}

void list_under(CLI::App& app, const std::string& heading, const std::vector<std::string>& names) {
  for (const std::string& name : names) app.get_subcommand(name)->group(heading);
}

void print(const vcp::Error& error) {
  std::cerr << "vcp: " << vcp::wasm::with_limit_hint(error.message)
            << vcp::cli::advice_on_refusal(error.message) << '\n';
  if (error.code == vcp::Code::unauthenticated) {
    std::cerr << "Your token comes from --token-file, VCP_TOKEN_FILE or VCP_TOKEN.\n"
                 "Without them, it is the one that vcp login remembered for this server.\n";
  }
  const auto fields = vcp::without_cause(error).fields;
  if (fields.size() < 2) return;  // The message already names a single field.
  for (const auto& [pointer, detail] : fields) {
    const std::string line = pointer + ": " + detail;
    std::cerr << "  " << line << vcp::cli::advice_on_refusal(line) << '\n';
  }
}

vcp::Result<std::unique_ptr<vcp::cli::Session>> open_session(const Settings& settings,
                                                             int attempts) {
  VCP_TRY_ASSIGN(auto connection, vcp::cli::find_connection(settings));
  connection.attempts = attempts;
  return vcp::cli::Session::open(connection);
}

/// Returns the help of the command named by `words`, stopping at the first unknown word.
std::string help_of(const CLI::App& app, const std::vector<std::string>& words) {
  const CLI::App* named = &app;
  for (const std::string& word : words) {
    const auto found = named->get_subcommands(
        [&word](const CLI::App* candidate) { return candidate->check_name(word); });
    if (found.empty()) break;
    named = found.front();
  }
  return vcp::cli::format_help(*named);
}

vcp::Result<Exit> run(const CLI::App& app, const Settings& settings, const Commands& commands,
                      const vcp::wasm::CompilerProgram& compiler) {
  auto command = std::ranges::find_if(
      commands, [](const vcp::cli::Command& candidate) { return candidate.app->parsed(); });
  if (command == commands.end()) {
    std::cerr << app.help();  // Lists the subcommands of the last command that was parsed.
    return Exit::usage;
  }
  const vcp::client::SessionOptions defaults;
  const bool is_alone = command->needs_no_session && command->needs_no_session();
  VCP_TRY_ASSIGN(auto session, command->is_offline || is_alone
                                   ? vcp::cli::Session::open(defaults)
                                   : open_session(settings, defaults.attempts));
  if (command->wait_options) vcp::cli::apply_wait_options(*session, *command->wait_options);
  if (!is_alone) VCP_TRY(vcp::cli::complete_ids(*session, *command->app, compiler));
  return command->run(*session);
}

/// Prints completions for a shell, one per line: the word, a tab and a description. Errors are
/// ignored, because the user would not see them.
void print_completions(CLI::App& app, const std::vector<std::string>& words,
                       const Settings& settings) {
  ::alarm(kCompletionSeconds);
  const auto list = [&settings](const vcp::cli::IdKind& kind) {
    std::vector<vcp::cli::Candidate> ids;
    const auto session = open_session(settings, 1);
    const auto items = session ? (*session)->list(std::string(kind.list), kMaxCompletions)
                               : std::unexpected(session.error());
    for (const std::string& item : items.value_or(std::vector<std::string>())) {
      const auto object = vcp::cli::parse_json(item);
      if (!object) continue;
      ids.push_back({vcp::cli::cell(*object, "/" + std::string(kind.member)),
                     vcp::cli::cell(*object, "/" + std::string(kind.description))});
    }
    return ids;
  };
  for (const auto& candidate : vcp::cli::complete(app, words, list)) {
    std::cout << candidate.word << '\t' << candidate.description << '\n';
  }
}

}  // namespace

int main(int argc, char** argv) {
  const auto compiler = vcp::wasm::CompilerProgram::enter(argc, argv);
  CLI::App app{"Submits tasks to a coordinator and manages its mesh.", "vcp"};
  Settings settings;
  declare(app, settings);
  Commands commands;
  const vcp::cli::Group root{app, commands};
  vcp::cli::add_submit(root);
  vcp::cli::add_exec(root, settings);
  vcp::cli::add_run(root, compiler);
  vcp::cli::add_sets(root);
  vcp::cli::add_models(root);
  vcp::cli::add_tasks(root);
  vcp::cli::add_nodes(root, settings);
  vcp::cli::add_modules(root);
  vcp::cli::add_blobs(root);
  vcp::cli::add_circuits(root);
  vcp::cli::add_proofs(root, compiler);
  vcp::cli::add_receipts(root, settings, compiler);
  vcp::cli::add_fl(root);
  vcp::cli::add_login(root, settings);
  vcp::cli::add_open(root);
  vcp::cli::add_tokens(root);
  vcp::cli::add_webhooks(root);
  vcp::cli::add_usage(root);
  vcp::cli::add_top(root);
  vcp::cli::add_backup(root);
  list_under(app, "Subcommands for checking results", {"circuits", "proofs", "receipts"});
  list_under(app, "Subcommands for access", {"login", "logout", "open", "tokens"});
  list_under(app, "Subcommands for operators", {"nodes", "usage", "top", "backup"});
  std::string shell;
  CLI::App* script = app.add_subcommand("completion", "Print a completion script for a shell");
  script->footer("bash")
      ->add_option("shell", shell, "the shell; for example: source <(vcp completion bash)")
      ->check(CLI::IsMember({"bash", "zsh", "fish"}))
      ->required();
  std::vector<std::string> words;
  CLI::App* completions = app.add_subcommand("complete", "Used by the completion scripts");
  completions->group("")->add_option("--word,WORDS", words)->allow_extra_args(false);
  CLI::App* help = app.add_subcommand("help", "Print the help of a command");
  help->group("")->add_option("--word,WORDS", words)->allow_extra_args(false);

  auto outcome = vcp::parse_settings(app, argc, argv, std::getenv, std::cout);
  if (!outcome) {
    std::cerr << "vcp: " << outcome.error().message << '\n';
    return std::to_underlying(Exit::usage);
  }
  if (outcome == vcp::Outcome::exit) return std::to_underlying(Exit::success);
  vcp::Result<Exit> exit = Exit::success;
  if (script->parsed()) {
    std::cout << vcp::cli::completion_script(shell);
  } else if (help->parsed()) {
    std::cout << help_of(app, words);
  } else if (completions->parsed()) {
    print_completions(app, words, settings);
  } else {
    exit = run(app, settings, commands, compiler);
  }
  // A command has failed if its output could not be written.
  if (const auto written = vcp::finish_output(std::cout); exit && !written) {
    exit = std::unexpected(written.error());
  }
  if (!exit) {
    print(exit.error());
    return std::to_underlying(Exit::failure);
  }
  return std::to_underlying(*exit);
}

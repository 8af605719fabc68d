// SPDX-License-Identifier: Apache-2.0
#include "settings.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iostream>

#include "api/login_file.hpp"
#include "task_template.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/base/version.hpp"
#include "vcp/client/authority.hpp"
#include "vcp/client/token.hpp"

namespace vcp::load {
namespace {

constexpr std::size_t kMaxTextBytes = std::size_t{16} << 20;
constexpr std::size_t kMaxFileBytes = std::size_t{1} << 30;

void declare_scenario(CLI::App& app, std::string& name) {
  std::string help = "what to do:";
  std::vector<std::string> names;
  for (const Scenario& scenario : scenarios()) {
    help.append(names.empty() ? "\n  " : ";\n  ")
        .append(scenario.name)
        .append(": ")
        .append(scenario.help);
    names.emplace_back(scenario.name);
  }
  app.add_option("scenario", name, help)->required()->check(CLI::IsMember(names));
}

void declare_file(CLI::App& app, const std::string& flag, std::string& file,
                  const std::string& help) {
  app.add_option(flag, file, help)->type_name("FILE");
}

void declare_connection(CLI::App& app, Settings& settings) {
  cli::ConnectionSettings& connection = settings.connection;
  app.add_option("--server", connection.server, "URL of the coordinator")
      ->default_str(client::SessionOptions().server);
  declare_file(app, "--token-file", connection.token_file,
               "file with a submitter's token, or an administrator's for register and mixed");
  declare_file(app, "--ca-file", connection.ca_file, "further certificate authorities to trust");
  app.add_option("--ca-fingerprint", connection.ca_fingerprint,
                 "trust only the mesh's own authority; its tokens already carry this")
      ->check(client::fingerprint_problem);
  app.add_flag("--login", settings.uses_login, "load the mesh that vcp login has remembered");
  app.add_option_function<unsigned>(
         "--timeout", [&settings](unsigned seconds) { settings.timeout.emplace(seconds); },
         "seconds to wait for a response under load (90 if not given), and for anything else, such "
         "as the next task to end (30)")
      ->check(CLI::Range(1, 3600));
}

void declare_workload(CLI::App& app, Settings& settings) {
  Workload& work = settings.workload;
  app.add_option("--count", work.volume.count, "number of requests, or of lines in a batch")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1'000'000'000}));
  app.add_option("--seconds", work.volume.seconds, "how long requests are sent")
      ->check(CLI::Range(0.01, 1e6));
  app.add_option("--rate", work.volume.rate,
                 "requests a second, at moments fixed in advance; else each connection sends the "
                 "next when it has its answer")
      ->check(CLI::Range(0.001, 1e7));
  app.add_option("--connections", work.volume.connections,
                 "connections to use; 1 for batch, e2e and latency if not given, and otherwise 64")
      ->check(CLI::Range(1, 60'000));
  declare_file(app, "--task", settings.task_file,
               "JSON of the task to submit, as for POST /tasks, instead of one that does nothing");
  app.add_flag("--check-results", work.checks_results,
               "wait for the tasks and check their results, as e2e and latency always do");
  declare_file(app, "--expect-output", settings.output_file,
               "the exact output that every task must have; implies --check-results");
  app.add_option("--target", work.path, "path for post, such as /api/v1/proofs/verify");
  declare_file(app, "--body", settings.body_file, "JSON that post sends");
  app.add_option("--expect-status", work.status, "status of every response to post")
      ->check(CLI::Range(200, 599))
      ->capture_default_str();
  app.add_option("--expect-text", work.text, "text in every response to post or health");
  app.add_flag("--cleanup", work.cleans_up,
               "remove the tasks, nodes and module that this run has created");
}

std::string flag_of(const Metric& metric) { return "--" + std::string(metric.name); }

void declare_results(CLI::App& app, Settings& settings) {
  for (const Metric& metric : kMetrics) {
    app.add_option(flag_of(metric))
        ->description(std::string(metric.help))
        ->type_name(metric.unit == Unit::microseconds ? "DURATION" : "N");
  }
  declare_file(app, "--json", settings.json_file, "file for all figures, over time too");
  declare_file(app, "--junit", settings.junit_file, "file for a JUnit report");
  declare_file(app, "--svg", settings.svg_file, "file for a picture of latency over time");
}

Result<> refuse_idle_options(const CLI::App& app, const Scenario& scenario) {
  const bool has_tasks = scenario.tasks != Scenario::Tasks::none;
  const bool is_post = scenario.name == "post";
  const std::initializer_list<std::pair<std::string, bool>> options{
      {"--task", has_tasks},
      {"--check-results", has_tasks},
      {"--expect-output", has_tasks},
      {"--expect-status", is_post},
      {"--expect-text", is_post || scenario.name == "health"},
      {"--junit", true},
      {"--cleanup", !is_post}};
  for (const auto& [flag, applies] : options) {
    if (app.count(flag) == 0) continue;
    if (!applies)
      return fail(Code::invalid, flag + " does not apply to " + std::string(scenario.name));
    // A variable that a script forgot to set must not turn a check off.
    if (app.get_option(flag)->results().back().empty())
      return fail(Code::invalid, flag + " is empty");
  }
  return {};
}

Result<> refuse_overwriting(const Settings& settings) {
  const std::array files{settings.task_file, settings.output_file, settings.junit_file,
                         settings.json_file};
  for (const std::string& file : files) {
    if (file.empty() || file.starts_with("/dev/") || std::ranges::count(files, file) == 1) continue;
    return fail(Code::invalid,
                file + " can be only one of --task, --expect-output, --junit and --json");
  }
  return {};
}

/// Reads a file or a pipe without converting it.
Result<std::string> read_bytes(const std::string& file) {
  std::ifstream stream(file, std::ios::binary);
  std::string bytes;
  std::array<char, 4096> part{};
  while (stream) {
    stream.read(part.data(), part.size());
    bytes.append(part.data(), static_cast<std::size_t>(stream.gcount()));
    if (bytes.size() > kMaxFileBytes) return fail(Code::too_large, file + " is larger than 1 GiB");
  }
  if (!stream.eof()) return fail(Code::io, "cannot read " + file);
  return bytes;
}

Result<client::SessionOptions> remembered_connection(const cli::ConnectionSettings& given) {
  VCP_TRY_ASSIGN(const auto login, cli::read_login());
  if (!login) return fail(Code::invalid, "--login: there is no login; run vcp login first");
  cli::ConnectionSettings settings = given;
  if (settings.server.empty()) settings.server = login->server;
  VCP_TRY_ASSIGN(auto connection, cli::find_connection(settings));
  if (connection.token == login->token) return connection;
  return fail(Code::invalid,
              "--login is for " + login->server +
                  ", but --server, --token-file or a VCP_ variable names another server or token");
}

}  // namespace

Result<Outcome> read_settings(Settings& settings, int argc, const char* const* argv) {
  CLI::App app{"Puts a coordinator under load, and checks its speed and its results.", "vcp-load"};
  app.set_version_flag("--version", "vcp-load " + std::string(kVersion));
  std::string name;
  declare_scenario(app, name);
  declare_connection(app, settings);
  declare_workload(app, settings);
  declare_results(app, settings);
  VCP_TRY_ASSIGN(const Outcome outcome, parse_settings(app, argc, argv, std::getenv, std::cout));
  if (outcome == Outcome::exit) return outcome;

  const Scenario& scenario = *std::ranges::find(scenarios(), name, &Scenario::name);
  VCP_TRY(refuse_idle_options(app, scenario));
  VCP_TRY(refuse_overwriting(settings));
  if (name == "latency" && settings.timeout == std::chrono::seconds(1)) {
    return fail(Code::invalid,
                "latency needs a --timeout of at least 2, because the server waits for a task in "
                "whole seconds");
  }
  settings.scenario = &scenario;
  if (!settings.uses_login && app.count("--server") == 0) {
    settings.connection.server = client::SessionOptions().server;
  }
  Workload& work = settings.workload;
  work.volume = work.volume.or_else(scenario.defaults);
  work.checks_results |=
      scenario.tasks == Scenario::Tasks::checked || !settings.output_file.empty();
  for (const Metric& metric : kMetrics) {
    for (const std::string& text : app.get_option(flag_of(metric))->results()) {
      VCP_TRY_ASSIGN(const Threshold threshold, Threshold::parse(metric, text));
      settings.thresholds.push_back(threshold);
    }
  }
  return outcome;
}

std::vector<std::string> warnings_about(const Settings& settings) {
  const Workload& work = settings.workload;
  std::vector<std::string> warnings;
  if (settings.scenario->name != "post" && !(work.path.empty() && settings.body_file.empty())) {
    warnings.emplace_back(
        "--target and --body apply only to post; to submit your own task, use --task");
  }
  if (settings.scenario->tasks != Scenario::Tasks::none && !work.checks_results) {
    warnings.emplace_back(
        "only the submissions are measured; to see whether the tasks succeed, add --check-results");
  }
  if (work.volume.count && work.volume.seconds) {
    warnings.emplace_back("the run ends at --count or at --seconds, whichever comes first");
  }
  for (const Threshold& each : settings.thresholds) {
    if (each.unit == Unit::per_second && work.volume.rate && each.limit >= *work.volume.rate) {
      warnings.emplace_back(
          "--min-rate should be below --rate, which the measured rate cannot exceed");
    }
  }
  return warnings;
}

Result<client::SessionOptions> connection_of(const Settings& settings) {
  const cli::ConnectionSettings& given = settings.connection;
  if (settings.uses_login) return remembered_connection(given);
  client::Token token;
  if (!given.token_file.empty()) {
    VCP_TRY_ASSIGN(const std::string text, read_text_file(given.token_file, kMaxTextBytes));
    if (text.empty()) return fail(Code::invalid, given.token_file + " is empty");
    VCP_TRY_ASSIGN(token, client::parse_token(client::find_token(text.substr(0, text.find('\n')))));
  }
  if (!given.ca_fingerprint.empty()) {
    VCP_TRY_ASSIGN(token.authority, client::parse_fingerprint(given.ca_fingerprint));
  }
  return client::SessionOptions{.server = given.server,
                                .ca_file = given.ca_file,
                                .token = token.secret,
                                .authority = token.authority};
}

Result<Workload> workload_of(const Settings& settings, const std::string& run_id) {
  Workload work = settings.workload;
  if (!settings.body_file.empty()) {
    VCP_TRY_ASSIGN(work.body, read_bytes(settings.body_file));
  }
  if (settings.task_file.empty()) {
    work.output = sha256("");  // The built-in task prints nothing.
  } else {
    VCP_TRY_ASSIGN(const std::string text, read_text_file(settings.task_file, kMaxTextBytes));
    Result<std::string> task = task_template(text, work.cleans_up ? run_id : "");
    if (!task) return fail(Code::invalid, settings.task_file + ": " + task.error().message);
    work.task = std::move(*task);
  }
  if (!settings.output_file.empty()) {
    VCP_TRY_ASSIGN(const std::string output, read_bytes(settings.output_file));
    work.output = sha256(output);
  }
  return work;
}

}  // namespace vcp::load

// SPDX-License-Identifier: Apache-2.0
// vcp-node turns a machine into a node of the mesh. This file wires its components together.
#include <malloc.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <optional>
#include <string>

#include "join/installation.hpp"
#include "join/join.hpp"
#include "join/leave.hpp"
#include "program/data_dir.hpp"
#include "program/lifetime.hpp"
#include "program/recorder.hpp"
#include "program/scratch_dir.hpp"
#include "program/serve.hpp"
#include "program/settings.hpp"
#include "program/shared_dir.hpp"
#include "program/status.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/authority.hpp"
#include "vcp/client/token.hpp"
#include "vcp/config/config.hpp"
#include "vcp/config/paths.hpp"
#include "vcp/node/agent.hpp"
#include "vcp/node/http_link.hpp"
#include "vcp/node/machine.hpp"
#include "vcp/node/private_cache.hpp"
#include "vcp/node/prove.hpp"
#include "vcp/node/train.hpp"
#include "vcp/node/wasm_execute.hpp"
#include "vcp/service/ownership.hpp"
#include "vcp/service/plain_formatter.hpp"
#include "vcp/service/systemd.hpp"
#include "vcp/wasm/cache.hpp"
#include "vcp/wasm/compiler.hpp"
#include "vcp/wasm/engine.hpp"
#include "vcp/wasm/installed_code.hpp"
#include "vcp/wasm/process_limits.hpp"
#include "vcp/wasm/self_test.hpp"

namespace {

namespace asio = vcp::asio;
namespace node = vcp::node;
using vcp::Code;
using vcp::fail;
using vcp::Result;

/// Stops glibc from returning the memory of each group of leases to the system, only to fault it in
/// again for the next. These are the thresholds that glibc adopts anyway after freeing large
/// blocks.
void keep_freed_memory() {
  mallopt(M_MMAP_THRESHOLD, 32 << 20);
  mallopt(M_TRIM_THRESHOLD, 64 << 20);
}

void warn_of_missing_sensors(const node::Settings& settings) {
  if (settings.sensors.empty() || !vcp::node::Sensors("/", settings.sensors).read().empty()) return;
  std::string known;
  for (const auto& reading : vcp::node::Sensors().read()) known += ' ' + reading.sensor + ';';
  spdlog::warn(
      "--sensor: none of these sensors exist, so the node will not pause when it overheats; "
      "available sensors:{}",
      known.empty() ? " none" : known);
}

/// Replaces a data directory that was given with the path that it stands for.
Result<> settle_data_dir(const CLI::App& app, node::Settings& settings) {
  if (settings.data_dir.empty()) return {};
  if (settings.ephemeral) {  // It has no earlier data that a wrong choice could miss.
    VCP_TRY_ASSIGN(settings.data_dir, vcp::expand_home(settings.data_dir));
    return {};
  }
  VCP_TRY_ASSIGN(const vcp::DataDirChoice choice,
                 vcp::choose_data_dir(app, settings.data_dir,
                                      {"lock", "node.id", "node.token", "registration.nonce"}));
  if (choice.risk == vcp::DataDirRisk::odd_name && app.got_subcommand("check")) {
    return fail(Code::invalid, choice.warning);
  }
  // A node that misses its data only has to join again, so that is no reason to refuse.
  if (!choice.warning.empty()) spdlog::warn("{}", choice.warning);
  settings.data_dir = choice.path;
  return {};
}

/// Locks and returns the node's data directory. That of an ephemeral node lives in `scratch`.
Result<std::filesystem::path> open_data_dir(const node::Settings& settings,
                                            std::optional<node::ScratchDir>& scratch) {
  if (settings.ephemeral) {
    VCP_TRY_ASSIGN(auto created, node::ScratchDir::create(settings.data_dir));
    return scratch.emplace(std::move(created)).path();
  }
  VCP_TRY_ASSIGN(const auto directory, settings.data_dir.empty()
                                           ? node::default_data_dir(settings.node_id)
                                           : Result<std::filesystem::path>(settings.data_dir));
  VCP_TRY(vcp::ownership::enter_data_dir(directory, node::kDataDirEntries));
  return node::lock_node_dir(settings.data_dir, settings.node_id, !settings.token_file.empty());
}

/// Returns the join token, if there is one, and the fingerprint from the flag or from that token.
Result<vcp::client::Token> read_join_token(const node::Settings& settings) {
  VCP_TRY_ASSIGN(const auto text, settings.token_file.empty()
                                      ? Result<std::string>("")
                                      : vcp::client::read_token_file(settings.token_file));
  VCP_TRY_ASSIGN(auto token, vcp::client::parse_token(text));
  if (!settings.ca_fingerprint.empty()) {
    VCP_TRY_ASSIGN(token.authority, vcp::client::parse_fingerprint(settings.ca_fingerprint));
  }
  return token;
}

Result<> run(const node::Settings& settings, vcp::node::AgentOptions options,
             vcp::node::Machine& machine, const vcp::wasm::CompilerProgram& compiler_program,
             node::OnHangup on_hangup) {
  const node::Lifetime lifetime = node::plan_lifetime(settings, options);
  std::optional<node::ScratchDir> scratch;
  VCP_TRY_ASSIGN(const auto data_dir, open_data_dir(settings, scratch));
  keep_freed_memory();
  warn_of_missing_sensors(settings);
  VCP_TRY_ASSIGN(auto coordinators, vcp::client::parse_urls(settings.coordinator));
  VCP_TRY_ASSIGN(const auto join_token, read_join_token(settings));
  options.cache_directory = data_dir / "content";
  node::SharedDir shared;
  if (!settings.shared_dir.empty()) {
    VCP_TRY_ASSIGN(shared, node::open_shared_dir(settings.shared_dir));
  }
  options.shared_downloads = shared.downloads;

  VCP_TRY_ASSIGN(auto data, node::training_data(settings));

  options.memory_mb =
      vcp::wasm::memory_for_tasks_mb(options.memory_mb, options.registration.threads);
  options.registration.capabilities.memory_gb = static_cast<double>(options.memory_mb) / 1024;

  VCP_TRY_ASSIGN(auto engine, vcp::wasm::Engine::create());
  options.registration.engine = engine.name();
  VCP_TRY_ASSIGN(const auto compiled,
                 shared.compiled.empty() ? node::prepare_private_cache(data_dir) : shared.compiled);
  const vcp::wasm::CacheOptions cache_options{
      .directory = compiled,
      .disk_bytes = options.cache_bytes,
      .shape = {.module_bytes = settings.max_module_mb << 20},
      .is_shared = !shared.compiled.empty(),
      .installed_code = vcp::wasm::installed_code_folders(settings.machine_code_dir)};
  vcp::wasm::CompileLimits limits{.cpu = std::chrono::seconds(settings.max_compile_sec)};
  limits.threads =
      std::min(limits.threads, static_cast<int>(options.registration.capabilities.cpu_cores));
  const vcp::wasm::Compiler compiler(compiler_program, limits);
  VCP_TRY_ASSIGN(auto modules, vcp::wasm::ModuleCache::open(engine, compiler, cache_options));
  options.modules = &modules;
  const vcp::wasm::SandboxUse use{.threads = options.registration.threads,
                                  .directories = data.directories};
  VCP_TRY(vcp::wasm::test_sandbox(engine, compiler, use));

  asio::io_context io(1);
  vcp::SystemClock clock;
  vcp::SystemRandom random;
  auto link = vcp::node::HttpLink::open(io,
                                        {.coordinators = std::move(coordinators),
                                         .ca_file = settings.ca_file,
                                         .node_id = settings.node_id,
                                         .host_name = node::default_node_id(data_dir),
                                         .join_token = join_token.secret,
                                         .data_dir = data_dir,
                                         .authority = join_token.authority,
                                         .buckets = node::allowed_buckets(settings)},
                                        random);
  VCP_TRY(link);
  VCP_TRY_ASSIGN(auto proofs, vcp::node::Proofs::open(engine, compiler,
                                                      {.compiled = cache_options,
                                                       .checked_keys = data_dir / "checked-zkeys",
                                                       .threads = options.registration.threads},
                                                      random));
  node::Recorder recorder(data_dir, settings.coordinator, clock);
  auto execute = vcp::node::with_training(
      proofs->after(vcp::node::wasm_execute(engine, modules, options.cache_directory)),
      std::move(data),
      [&link](const auto& round, std::string_view update, const std::stop_token& stop) {
        return (*link)->send_update(round, update, stop);
      });
  VCP_TRY_ASSIGN(auto agent, vcp::node::Agent::create(io, std::move(options), **link,
                                                      recorder.recording(std::move(execute)),
                                                      machine, clock, random));
  Result<> served = node::serve(io, *agent, recorder, on_hangup, lifetime);
  if (served && agent->summary().running > 0) {
    recorder.close();
    scratch.reset();
    // Don't wait for a task that could not be interrupted, such as one that is being compiled.
    std::quick_exit(0);
  }
  return served;
}

/// Decides what SIGHUP does, and arranges that until node::serve takes over. A guest expects a node
/// to end with its terminal, unless it runs under nohup. A node that was set up by hand goes on.
node::OnHangup prepare_for_hangups(bool has_joined_by_invitation) {
  const bool was_ignored = std::signal(SIGHUP, SIG_IGN) == SIG_IGN;
  if (was_ignored || !has_joined_by_invitation) return node::OnHangup::ignore;
  std::signal(SIGHUP, SIG_DFL);
  return node::OnHangup::stop;
}

int report(const vcp::Error& error, int status) {
  vcp::systemd::print_error("vcp-node: " + vcp::wasm::with_limit_hint(error.message));
  const auto fields = vcp::without_cause(error).fields;
  if (fields.size() < 2) return status;  // the message already names the field
  for (const auto& [pointer, detail] : fields) {
    vcp::systemd::print_error("  " + pointer + ": " + detail);
  }
  return status;
}

}  // namespace

int main(int argc, char** argv) {
  auto compiler_program = vcp::wasm::CompilerProgram::enter(argc, argv);
  spdlog::set_default_logger(spdlog::stderr_logger_mt("vcp-node"));
  spdlog::set_formatter(
      vcp::make_plain_formatter(std::make_unique<spdlog::pattern_formatter>("%+")));
  CLI::App app{"Makes this machine a node, which runs a coordinator's tasks in a sandbox."};
  node::Settings settings;
  node::declare(app, settings);
  bool as_json = false;
  CLI::App* const status = app.add_subcommand(
      "status", "show what this node has run, for whom, for how long, and what it cost");
  status->fallthrough()->add_flag("--json", as_json, "print the status as JSON");
  bool as_service = false;
  CLI::App* const join = app.add_subcommand(
      "join", "join a mesh with the invitation in VCP_INVITATION, save the settings, and start");
  join->fallthrough()->add_flag("--service", as_service,
                                "install a systemd service: the system's as root, else the user's");
  bool force = false;
  CLI::App* const leave = app.add_subcommand(
      "leave", "undo join: leave the mesh, and remove the service, the program and its data");
  leave->fallthrough()->add_flag(
      "--force", force, "go on if the coordinator cannot be reached, or the disk is a clone");
  app.add_subcommand("check", "check the names and values of the settings, and start nothing")
      ->fallthrough();
  app.require_subcommand(0, 1);
  vcp::UnusedSettings unused;
  auto outcome = vcp::parse_settings(app, argc, argv, std::getenv, std::cout, &unused);
  if (outcome == vcp::Outcome::exit) return 0;
  if (outcome) {
    if (const auto settled = settle_data_dir(app, settings); !settled) {
      return report(settled.error(), 2);
    }
    if (const auto warning = vcp::data_dir_override(unused, settings.data_dir)) {
      spdlog::warn("{}", *warning);
    }
    node::warn_of_memory_beyond_job(settings);
  }
  if (outcome && !app.get_subcommands().empty()) {
    if (join->parsed() && settings.ephemeral) {
      return report(
          {.code = Code::invalid, .message = "--ephemeral: needs a join token, not an invitation"},
          2);
    }
    Result<> done;
    if (status->parsed()) done = node::print_status(settings, as_json, std::cout);
    if (join->parsed()) done = node::join_mesh(app, settings, as_service, compiler_program);
    if (leave->parsed()) done = node::leave_mesh(settings.data_dir, force);
    return done ? 0 : report(done.error(), 1);
  }
  std::signal(SIGPIPE, SIG_IGN);  // the process that reads the log may exit first
  const auto installation = node::Installation::of_settings(settings.config);
  if (installation) {
    if (const auto own = installation->check_is_of_this_machine(); !own)
      return report(own.error(), 2);
  }
  const node::OnHangup on_hangup = prepare_for_hangups(installation.has_value());
  vcp::node::Machine machine(settings.sensors);
  auto options = outcome ? node::to_options(settings, machine)
                         : Result<vcp::node::AgentOptions>(std::unexpected(outcome.error()));
  if (!options) return report(options.error(), 2);
  spdlog::set_level(spdlog::level::from_str(settings.log_level));
  auto result = run(settings, std::move(*options), machine, compiler_program, on_hangup);
  if (result) return 0;
  return report(result.error(), 1);
}

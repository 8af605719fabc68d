// SPDX-License-Identifier: Apache-2.0
// vcpd is the coordinator. This file reads its settings and chooses what to do; daemon/term.cpp
// serves.
#include <CLI/CLI.hpp>
#include <csignal>
#include <cstdlib>
#include <iostream>

#include "daemon/authority/authority_file.hpp"
#include "daemon/authority/auto_tls.hpp"
#include "daemon/content/move_content.hpp"
#include "daemon/identity/mesh_guard.hpp"
#include "daemon/lifecycle.hpp"
#include "daemon/local_node.hpp"
#include "daemon/migrate.hpp"
#include "daemon/new_log.hpp"
#include "daemon/settings/addresses.hpp"
#include "daemon/settings/checks.hpp"
#include "daemon/settings/options.hpp"
#include "daemon/settings/review.hpp"
#include "daemon/standby.hpp"
#include "daemon/supervisor.hpp"
#include "daemon/term.hpp"
#include "daemon/witnesses/witnesses.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/output.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/authority.hpp"
#include "vcp/config/config.hpp"
#include "vcp/config/paths.hpp"
#include "vcp/service/ownership.hpp"
#include "vcp/service/systemd.hpp"
#include "vcp/store/shared.hpp"
#include "vcp/wasm/process_limits.hpp"

namespace {

using vcp::Result;
using vcp::daemon::Configuration;
namespace vcpd = vcp::daemon;

vcpd::MeshGuard::Options guard_options(const vcpd::Settings& settings,
                                       vcpd::AutoTls* auto_tls = nullptr) {
  return {.data_dir = settings.data_dir,
          .log_name = settings.log_name,
          .accept_data_loss = settings.accept_data_loss && !vcpd::is_shared(settings),
          .auto_tls = auto_tls};
}

/// Carries out --new-log-key or --new-log, and prints the new verifier keys.
Result<> change_log_keys(const vcpd::Settings& settings) {
  if (settings.new_log_key) {
    VCP_TRY(vcpd::make_data_dir(settings.data_dir));
  }
  const std::string database = vcpd::is_shared(settings) ? settings.store : "";
  VCP_TRY_ASSIGN(const auto keys, settings.new_log
                                      ? vcpd::begin_new_log(guard_options(settings), database)
                                      : vcpd::add_log_key(guard_options(settings)));
  std::cout << vcpd::verifier_lines(keys);
  return vcp::finish_output(std::cout);
}

/// Carries out --replace-authority or --retire-authority, and prints the current fingerprint.
Result<> change_authority(const vcpd::Settings& settings) {
  const bool replaces = !settings.replace_authority.empty();
  VCP_TRY_ASSIGN(const vcp::Digest old,
                 vcp::client::parse_fingerprint(replaces ? settings.replace_authority
                                                         : settings.retire_authority));
  VCP_TRY_ASSIGN(const vcp::Digest current, replaces
                                                ? vcpd::replace_authority(settings.data_dir, old)
                                                : vcpd::retire_authority(settings.data_dir, old));
  std::cout << current.to_string() << '\n';
  return vcp::finish_output(std::cout);
}

/// Alternates between standing by and leading until a stop is requested.
Result<> share(Configuration configuration, vcpd::MeshGuard& guard) {
  const vcpd::Settings& settings = configuration.settings;
  VCP_TRY_ASSIGN(auto store,
                 guard.open_shared(settings.store, configuration.supervisor.stop_token()));
  while (true) {
    VCP_TRY_ASSIGN(const auto lead, vcpd::stand_by(*store, configuration.server, settings.url,
                                                   configuration.supervisor));
    if (!lead) return {};
    const auto ended =
        vcpd::serve_term(configuration, guard, lead->records(), store.get(), lead.get());
    // If the database failed while the mesh was loading, the next term tries again.
    const bool deposed =
        ended ? *ended == vcpd::StopReason::lost_leadership : lead->records().outage().has_value();
    if (deposed) continue;
    VCP_TRY(ended);
    return {};
  }
}

Result<> run(const Configuration& configuration) {
  const vcpd::Settings& settings = configuration.settings;
  VCP_TRY(vcpd::make_data_dir(settings.data_dir));
  vcpd::MeshGuard::Options options = guard_options(settings, configuration.auto_tls);
  options.content = settings.content;
  VCP_TRY_ASSIGN(const auto guard, vcpd::MeshGuard::create(std::move(options)));
  if (vcpd::is_shared(settings)) return share(configuration, *guard);
  VCP_TRY_ASSIGN(auto store, guard->open_local());
  VCP_TRY(vcpd::serve_term(configuration, *guard, *store, nullptr, nullptr));
  return {};
}

/// Moves the content between the store and the bucket, or the mesh between the data directory and
/// the database. A mesh in the data directory can move into both at once.
Result<> move(const vcpd::Settings& settings) {
  VCP_TRY_ASSIGN(const auto guard, vcpd::MeshGuard::create(guard_options(settings)));
  const vcpd::DataDirectory& directory = guard->directory();
  const bool is_resumed = directory.is_moving_in();
  const bool moves_both = settings.move_in && vcpd::is_shared(settings) &&
                          (is_resumed || (directory.has_store && !directory.uses_database()));
  if (!settings.content.empty() && !(moves_both && is_resumed)) {
    const bool is_in_database = vcpd::is_shared(settings) && !moves_both;
    VCP_TRY(vcpd::move_content(*guard, {.bucket = settings.content,
                                        .database = is_in_database ? settings.store : "",
                                        .is_inward = settings.move_in,
                                        .cache_bytes = settings.content_cache_mb << 20,
                                        .accept_data_loss = settings.accept_data_loss}));
    std::cout << (settings.move_in ? "moved; the content is in "
                                   : "moved; this mesh no longer uses ")
              << settings.content << '\n';
    if (!moves_both) return vcp::finish_output(std::cout);
  }
  VCP_TRY_ASSIGN(const vcp::Digest moved, settings.move_in
                                              ? vcpd::move_in(*guard, settings.store)
                                              : vcpd::move_out(*guard, settings.store));
  std::cout << "moved; the digest of all records is " << moved.to_string() << '\n';
  return vcp::finish_output(std::cout);
}

/// Warns if old nodes, which do not follow the interval, would be marked offline between their
/// heartbeats.
void warn_of_short_heartbeats(const vcpd::Settings& settings) {
  if (3 * settings.heartbeat_interval_ms > vcpd::Settings().heartbeat_interval_ms) return;
  spdlog::warn(
      "heartbeat_interval_ms: with {} ms, nodes of releases up to 0.3.0 keep going offline unless "
      "you lower their heartbeat_sec too",
      settings.heartbeat_interval_ms);
}

int report(const vcp::Error& error, int status) {
  vcp::systemd::print_error("vcpd: " + vcp::wasm::with_limit_hint(error.message));
  return status;
}

/// Carries out --check-config, and returns the exit status.
int check_config(const vcpd::Settings& settings) {
  if (const auto mistakes = vcpd::find_mistakes(settings); !mistakes.empty()) {
    return report({.code = vcp::Code::invalid, .message = mistakes.front()}, 2);
  }
  if (settings.auto_tls) vcpd::warn_of_open_domains(vcpd::auto_tls_options(settings));
  std::cout << "the configuration is right\n";
  const auto printed = vcp::finish_output(std::cout);
  return printed ? 0 : report(printed.error(), 1);
}

}  // namespace

int main(int argc, char** argv) {
  const auto compiler_program = vcp::wasm::CompilerProgram::enter(argc, argv);
  vcpd::Supervisor::hold_sighup();
  CLI::App app{"The coordinator of a mesh that runs WebAssembly tasks."};
  vcpd::Settings settings;
  vcpd::declare(app, settings);
  vcp::UnusedSettings unused;
  const auto outcome = vcp::parse_settings(app, argc, argv, std::getenv, std::cout, &unused);
  if (!outcome) return report(outcome.error(), 2);
  if (*outcome == vcp::Outcome::exit) return 0;
  vcpd::set_up_log(settings);
  if (const Result<> settled = vcpd::settle_data_dir(app, settings); !settled) {
    return report(settled.error(), 2);
  }
  if (const auto warning = vcp::data_dir_override(unused, settings.data_dir)) {
    spdlog::warn("{}", *warning);
  }
  warn_of_short_heartbeats(settings);
  if (settings.check_config) return check_config(settings);
  for (const std::string& mistake : vcpd::tolerated_mistakes(settings)) {
    spdlog::warn("{}", mistake);
  }
  auto server_options = vcpd::server_options(settings);
  if (!server_options) return report(server_options.error(), 2);
  const auto options = vcpd::coordinator_options(settings);
  if (!options) return report(options.error(), 2);
  auto witnesses = vcpd::witness_options(settings);
  if (!witnesses) return report(witnesses.error(), 2);
  auto webhooks = vcpd::webhook_options(settings);
  if (!webhooks) return report(webhooks.error(), 2);
  std::signal(SIGPIPE, SIG_IGN);  // the process that reads the log may exit first
  const auto entered = vcp::ownership::enter_data_dir(
      settings.data_dir,
      {"store", "replica", "content", "backup", "rechecked", "local-node", "log.key", "admin.token",
       "mesh", "checkpoint", "authority.key", "authority.pem"},
      {"store.moved", "replica.move", "set-aside", "checked-zkeys", "pgpass", "certificate.key"});
  if (!entered) return report(entered.error(), 1);
  if (settings.new_log_key || settings.new_log) {
    const auto changed = change_log_keys(settings);
    return changed ? 0 : report(changed.error(), 1);
  }
  if (!settings.replace_authority.empty() || !settings.retire_authority.empty()) {
    const auto changed = change_authority(settings);
    return changed ? 0 : report(changed.error(), 1);
  }
  spdlog::info("settings other than the defaults: {}", vcp::describe_settings(app));
  if (settings.move_in || settings.move_out) {
    const auto moved = move(settings);
    return moved ? 0 : report(moved.error(), 1);
  }
  const Result<> loaded = vcpd::load_certificates(settings, *server_options, *witnesses, *webhooks);
  if (!loaded) return report(loaded.error(), 1);
  std::unique_ptr<vcpd::AutoTls> auto_tls;
  if (settings.auto_tls) {
    auto_tls = std::make_unique<vcpd::AutoTls>(vcpd::auto_tls_options(settings));
    server_options->certificate = auto_tls->certificate();
  }
  const vcpd::StartingSettings start{.arguments = std::vector<const char*>(argv, argv + argc),
                                     .file = settings.config,
                                     .values = vcp::values_of_settings(app),
                                     .overridden = unused.overridden};
  vcpd::Supervisor supervisor(
      server_options->certificate, [&start] { vcpd::review_settings(start); },
      vcpd::stop_timeout(vcpd::is_shared(settings),
                         std::chrono::milliseconds(settings.drain_timeout_ms)));
  const Result<> sandbox = vcpd::check_sandbox(compiler_program, settings.local_slots);
  if (!sandbox) return report(sandbox.error(), 1);
  const auto result = run({.settings = settings,
                           .server = *server_options,
                           .coordinator = *options,
                           .witnesses = *witnesses,
                           .webhooks = *webhooks,
                           .compiler_program = compiler_program,
                           .supervisor = supervisor,
                           .auto_tls = auto_tls.get()});
  return result ? 0 : report(result.error(), 1);
}

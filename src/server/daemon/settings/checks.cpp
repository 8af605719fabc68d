// SPDX-License-Identifier: Apache-2.0
#include "checks.hpp"

#include <filesystem>
#include <system_error>

#include "addresses.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/config/paths.hpp"
#include "vcp/http/tls.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::daemon {
namespace {

/// Fails if a file is in the way. Permissions are not checked, since a service is another user.
Result<> check_can_be_directory(const std::string& data_dir) {
  std::error_code error;
  static_cast<void>(std::filesystem::status(data_dir + "/.", error));
  if (error != std::errc::not_a_directory) return {};
  return fail(Code::invalid, "data_dir: " + data_dir + ": " + error.message());
}

}  // namespace

Result<> settle_data_dir(const CLI::App& app, Settings& settings) {
  VCP_TRY_ASSIGN(
      const DataDirChoice choice,
      choose_data_dir(app, settings.data_dir,
                      {"store", "replica", "backup", "log.key", "admin.token", "authority.key"}));
  if (choice.risk == DataDirRisk::data_elsewhere ||
      (choice.risk == DataDirRisk::odd_name && settings.check_config)) {
    return fail(Code::invalid, choice.warning);
  }
  if (!choice.warning.empty()) spdlog::warn("{}", choice.warning);
  settings.data_dir = choice.path;
  return {};
}

Result<> load_certificates(const Settings& settings, http::ServerOptions& server,
                           WitnessOptions& witnesses, client::GuardedHttp::Options& webhooks) {
  if (server.tls) {
    VCP_TRY_ASSIGN(auto certificate, http::Certificate::load(*server.tls));
    server.certificate = std::move(certificate);
  }
  if (!settings.webhook_hosts.empty()) {
    const Result<> trusted = webhooks.trust(settings.ca_file);
    if (!trusted) return fail(trusted.error().code, "ca_file: " + trusted.error().message);
  }
  return open_witness_clients(witnesses);
}

std::vector<std::string> find_mistakes(const Settings& settings) {
  std::vector<std::string> mistakes = tolerated_mistakes(settings);
  const auto note = [&mistakes](const auto& checked) {
    if (!checked) mistakes.push_back(checked.error().message);
  };
  auto server = server_options(settings);
  auto witnesses = witness_options(settings);
  auto webhooks = webhook_options(settings);
  note(server);
  note(coordinator_options(settings));
  note(witnesses);
  note(webhooks);
  note(check_can_be_directory(settings.data_dir));
  if (server && witnesses && webhooks) {
    note(load_certificates(settings, *server, *witnesses, *webhooks));
  }
  if (is_shared(settings)) note(store::SharedStore::check_url(settings.store));
  return mistakes;
}

}  // namespace vcp::daemon

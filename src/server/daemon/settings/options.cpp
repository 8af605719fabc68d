// SPDX-License-Identifier: Apache-2.0
#include "options.hpp"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <cmath>
#include <filesystem>
#include <sstream>

#include "addresses.hpp"
#include "daemon/content/mesh_bucket.hpp"
#include "daemon/json_log.hpp"
#include "daemon/lifecycle.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/cgroup.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/service/plain_formatter.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::daemon {
namespace {

bool is_loopback(const std::string& host) {
  boost::system::error_code no_address;
  const auto address = boost::asio::ip::make_address(host, no_address);
  return !no_address && address.is_loopback();
}

std::uint64_t quota(std::uint64_t most) { return most == 0 ? UINT64_MAX : most; }

/// Converts MiB to bytes, saturating on overflow.
std::uint64_t megabytes(std::uint64_t count) {
  return count > UINT64_MAX >> 20 ? UINT64_MAX : count << 20;
}

struct Quota {
  std::string_view name;
  std::uint64_t scheduler::OwnerPolicy::* most;
};
constexpr std::array<Quota, 5> kQuotas = {{
    {"max_pending", &scheduler::OwnerPolicy::max_pending},
    {"max_running", &scheduler::OwnerPolicy::max_running},
    {"max_stored_mb", &scheduler::OwnerPolicy::max_stored_bytes},
    {"max_objects", &scheduler::OwnerPolicy::max_objects},
    {"max_fl_jobs", &scheduler::OwnerPolicy::max_fl_jobs},
}};

/// Sets `weight=W`, `max_priority=P` or one of the quotas.
Result<> set_policy(std::string_view part, scheduler::OwnerPolicy& policy) {
  const std::size_t equals = std::min(part.find('='), part.size());
  const std::string_view name = part.substr(0, equals);
  const std::string_view text = part.substr(std::min(equals + 1, part.size()));
  if (name == "max_priority") {
    if (text.size() != 1 || text[0] < '0' || text[0] > '9') {
      return fail(Code::invalid, "owners: '" + std::string(part) + "' needs a value from 0 to 9");
    }
    policy.max_priority = static_cast<std::uint8_t>(text[0] - '0');
    return {};
  }
  const auto* const quota = std::ranges::find(kQuotas, name, &Quota::name);
  if (name != "weight" && quota == kQuotas.end()) {
    return fail(Code::invalid, "owners: unknown setting '" + std::string(name) + "'");
  }
  const double value = parse_number<double>(text).value_or(0);
  const bool whole = name == "weight" || value == std::floor(value);
  if (!(value > 0 && value <= 1e15) || !whole) {
    return fail(Code::invalid, "owners: '" + std::string(part) + "' needs a value above 0");
  }
  if (quota == kQuotas.end()) {
    policy.weight = value;
    return {};
  }
  const auto most = static_cast<std::uint64_t>(value);
  policy.*quota->most = name == "max_stored_mb" ? megabytes(most) : most;
  return {};
}

/// Parses `NAME:weight=W,max_pending=N,…`, where each part is optional. In environment variables,
/// commas also separate owners, so an owner's settings continue until the next name, regardless of
/// how the text was split.
Result<> add_owners(const std::vector<std::string>& texts, scheduler::Settings& settings) {
  scheduler::OwnerPolicy* owner = nullptr;
  for (const std::string& text : texts) {
    std::istringstream parts(text);
    for (std::string part; std::getline(parts, part, ',');) {
      std::string_view setting = part;
      if (const std::size_t colon = part.find(':'); colon != std::string::npos && colon > 0) {
        owner =
            &settings.owners.try_emplace(part.substr(0, colon), settings.any_owner).first->second;
        setting.remove_prefix(colon + 1);
        if (setting.empty()) continue;
      }
      if (owner == nullptr) {
        return fail(Code::invalid,
                    "owners: '" + text + "' is not of the form NAME:weight=W,max_pending=N");
      }
      VCP_TRY(set_policy(setting, *owner));
    }
  }
  return {};
}

Result<> check_auto_tls(const Settings& settings) {
  if (settings.auto_tls && !(settings.tls_certificate.empty() && settings.tls_key.empty())) {
    return fail(Code::invalid, "auto_tls: set either this, or tls_certificate and tls_key");
  }
  if (!settings.auto_tls && !settings.tls_names.empty()) {
    return fail(Code::invalid, "tls_names: only works with auto_tls");
  }
  if (!settings.auto_tls && !settings.tls_separate_names.empty()) {
    return fail(Code::invalid, "tls_separate_names: only works with auto_tls");
  }
  const bool replaces = !settings.replace_authority.empty();
  const bool retires = !settings.retire_authority.empty();
  const bool has_other_command = (replaces && retires) || settings.new_log ||
                                 settings.new_log_key || settings.move_in || settings.move_out;
  if ((replaces || retires) && has_other_command) {
    return fail(Code::invalid, std::string(replaces ? "replace_authority" : "retire_authority") +
                                   ": run it by itself, without another command");
  }
  return {};
}

Result<> check_content_settings(const Settings& settings) {
  const Settings defaults;
  if (!settings.content.empty()) {
    if (settings.move_in && settings.move_out) {
      return fail(Code::invalid, "move_in: set either this or move_out");
    }
    const bool needs_no_bucket = settings.new_log || settings.new_log_key ||
                                 !settings.replace_authority.empty() ||
                                 !settings.retire_authority.empty();
    return needs_no_bucket ? Result<>() : MeshBucket::check(settings.content);
  }
  if (settings.content_cache_mb != defaults.content_cache_mb) {
    return fail(Code::invalid, "content_cache_mb: only works with content");
  }
  if (settings.content_delete_after_sec != defaults.content_delete_after_sec) {
    return fail(Code::invalid, "content_delete_after_sec: only works with content");
  }
  return {};
}

Result<> check_store_settings(const Settings& settings) {
  if (settings.new_log && (settings.new_log_key || settings.move_in || settings.move_out)) {
    return fail(Code::invalid, "new_log: run it by itself, without another command");
  }
  if ((settings.move_in || settings.move_out) && !is_shared(settings) && settings.content.empty()) {
    return fail(Code::invalid,
                "store: name the database, as postgresql://…, or set content to a bucket");
  }
  if (const Result<> built = store::SharedStore::check_built(); is_shared(settings) && !built) {
    return fail(Code::invalid, "store: " + built.error().message);
  }
  const bool moves_content = (settings.move_in || settings.move_out) && !settings.content.empty();
  if (settings.accept_data_loss && is_shared(settings) && !moves_content) {
    return fail(Code::invalid, "accept_data_loss: only works with the store rocksdb");
  }
  return check_content_settings(settings);
}

std::optional<std::uint64_t> retained_tasks(const Settings& settings) {
  if (settings.retain_ended_tasks == 0) return std::nullopt;
  return settings.retain_ended_tasks;
}

}  // namespace

Result<http::ServerOptions> server_options(const Settings& settings) {
  VCP_TRY_ASSIGN(const auto address, parse_listen(settings.listen));
  http::ServerOptions options;
  options.host = address.first;
  options.port = address.second;
  options.secret_of = secret_of_token;
  VCP_TRY(check_auto_tls(settings));
  if (settings.tls_certificate.empty() != settings.tls_key.empty()) {
    return fail(Code::invalid, settings.tls_key.empty() ? "tls_key: required with tls_certificate"
                                                        : "tls_certificate: required with tls_key");
  }
  if (!settings.tls_key.empty()) {
    options.tls = http::TlsFiles{settings.tls_certificate, settings.tls_key};
    for (const std::string& file : {settings.tls_certificate, settings.tls_key}) {
      std::error_code error;
      if (std::filesystem::is_regular_file(file, error)) continue;
      return fail(Code::invalid, error == std::errc::permission_denied
                                     ? "tls: " + file + ": " + error.message()
                                     : "tls: there is no file " + file);
    }
  }
  const bool loopback = is_loopback(options.host);
  VCP_TRY(check_store_settings(settings));
  if (settings.insecure_no_auth && !loopback) {
    return fail(Code::invalid,
                "insecure_no_auth: only allowed on a loopback address, not on " + options.host);
  }
  if (!loopback && !options.tls && !settings.auto_tls && !settings.behind_proxy) {
    return fail(Code::invalid,
                "listen: " + options.host +
                    " is not loopback: set auto_tls, or tls_certificate and tls_key, or "
                    "behind_proxy if a proxy in front handles TLS");
  }
  options.max_connections = settings.max_connections;
  options.header_timeout = std::chrono::milliseconds(settings.header_timeout_ms);
  options.idle_timeout = std::chrono::milliseconds(settings.idle_timeout_ms);
  options.rates.per_token = settings.rate_per_token;
  options.rates.per_address = settings.rate_per_address;
  options.cors_origins = settings.cors_origins;
  return options;
}

Result<server::Options> coordinator_options(const Settings& settings) {
  server::Options options;
  options.mesh.gang_patience = Duration(settings.gang_patience_ms);
  options.mesh.audit_budget = settings.audit_percent / 100;
  options.mesh.any_owner = {
      .weight = settings.owner_weight,
      .max_pending = quota(settings.max_pending_per_owner),
      .max_running = quota(settings.max_running_per_owner),
      .max_priority = static_cast<std::uint8_t>(settings.max_priority_per_owner),
      .max_stored_bytes = megabytes(quota(settings.max_stored_mb_per_owner)),
      .max_objects = quota(settings.max_objects_per_owner),
      .max_fl_jobs = quota(settings.max_fl_jobs_per_owner)};
  VCP_TRY(add_owners(settings.owners, options.mesh));
  options.disk_reserve_bytes = megabytes(settings.disk_reserve_mb);
  options.bucket.delete_after = std::chrono::seconds(settings.content_delete_after_sec);
  options.mesh.lease_ttl = Duration(settings.lease_ttl_ms);
  options.mesh.heartbeat_interval = Duration(settings.heartbeat_interval_ms);
  options.mesh.strategy = *model::parse_strategy(settings.strategy);
  options.keep_ended_in_memory = settings.keep_ended_in_memory;
  if (settings.retain_nodes_days > 0) {
    options.mesh.forget_nodes_after = std::chrono::days(settings.retain_nodes_days);
  }
  options.keep_states = {.time = std::chrono::days(settings.retain_states_days),
                         .bytes = std::uint64_t{settings.retain_states_mb} << 20};
  if (settings.retain_blobs_days > 0) {
    options.keep.unused_blobs_for = std::chrono::days(settings.retain_blobs_days);
  }
  if (settings.retain_ended_days > 0) {
    options.keep.ended_for = std::chrono::days(settings.retain_ended_days);
  }
  options.keep.ended_tasks = retained_tasks(settings);
  options.keep_events = settings.retain_events;
  options.webhooks.max_pending = settings.webhook_queue;
  options.webhooks.retry_delay = Duration(settings.webhook_retry_ms);
  options.receipts.interval = Duration(settings.checkpoint_interval_ms);
  auto receipt_verifiers = zk::ReceiptVerifiers::make(settings.allow_withdrawn_receipts);
  if (!receipt_verifiers) {
    return fail(Code::invalid, "allow_withdrawn_receipts: " + receipt_verifiers.error().message);
  }
  options.receipt_verifiers = std::move(*receipt_verifiers);
  options.pool_threads =
      settings.pool_threads > 0 ? settings.pool_threads : std::max(2U, usable_processors());
  options.mesh.coordinator_threads = static_cast<std::uint32_t>(options.pool_threads);
  options.training = {.keep_models = settings.fl_keep_models,
                      .keep_model_bytes = settings.fl_keep_model_mb << 20,
                      .threads = usable_processors()};
  options.max_pool_queue = settings.pool_queue;
  return options;
}

Result<WitnessOptions> witness_options(const Settings& settings) {
  if (settings.witnesses.size() > kMaxWitnesses) {
    return fail(Code::invalid,
                "witnesses: at most " + std::to_string(kMaxWitnesses) + " are allowed");
  }
  WitnessOptions options{.addresses = {},
                         .ca_file = settings.ca_file,
                         .interval = std::chrono::milliseconds(settings.witness_interval_ms),
                         .timeout = std::chrono::milliseconds(settings.witness_timeout_ms),
                         .data_dir = settings.data_dir,
                         .is_shared = is_shared(settings)};
  std::vector<log::WitnessKey> keys;
  for (const std::string& text : settings.witnesses) {
    Result<WitnessAddress> address = WitnessAddress::parse(text);
    if (!address) return fail(Code::invalid, "witnesses: " + address.error().message);
    keys.push_back(address->key);
    if (log::count_witnesses(keys) < keys.size()) {
      return fail(Code::invalid, "witnesses: " + address->key.name +
                                     " has the same name or key as an earlier one");
    }
    options.addresses.push_back(std::move(*address));
  }
  return options;
}

Result<client::GuardedHttp::Options> webhook_options(const Settings& settings) {
  auto hosts = client::AllowedHosts::parse(settings.webhook_hosts);
  if (!hosts) return fail(Code::invalid, "webhook_hosts: " + hosts.error().message);
  return client::GuardedHttp::Options{.hosts = std::move(*hosts),
                                      .timeout = Duration(settings.webhook_timeout_ms)};
}

AutoTlsOptions auto_tls_options(const Settings& settings) {
  // Coordinators that share a mesh carry no DNS names of their own. The authority's certificate
  // lists the permitted names, and one certificate must fit all of them.
  AutoTlsOptions options{
      .data_dir = settings.data_dir, .names = {}, .adds_host_name = !is_shared(settings)};
  for (const std::string& name : settings.tls_names) options.names.add(name);
  for (const std::string& name : settings.tls_separate_names) options.names.add_separate(name);
  if (const auto urls = client::parse_urls(settings.url); urls && options.adds_host_name) {
    for (const client::Url& url : *urls) options.names.add(url.host);
  }
  return options;
}

rest::Limits api_limits(const Settings& settings) {
  return {.body_bytes = settings.max_body_mb << 20,
          .module_bytes = settings.max_module_mb << 20,
          .batch_bytes = settings.max_batch_mb << 20,
          .blob_bytes = settings.max_blob_mb << 20,
          .scratch_bytes = settings.max_scratch_mb << 20,
          .fl_model_bytes = settings.max_fl_model_mb << 20,
          .proving_key_bytes = settings.max_proving_key_mb << 20,
          .retained_tasks = retained_tasks(settings)};
}

std::uint32_t io_threads(const Settings& settings) {
  return settings.io_threads > 0 ? settings.io_threads : std::min(8U, usable_processors());
}

void set_up_log(const Settings& settings) {
  auto log = spdlog::stderr_logger_mt("vcpd");
  if (settings.log_format == "json") {
    log->set_formatter(make_plain_formatter(make_json_formatter()));
  } else {
    log->set_formatter(make_plain_formatter(std::make_unique<spdlog::pattern_formatter>(
        "%Y-%m-%dT%H:%M:%S.%eZ %l %v", spdlog::pattern_time_type::utc)));
  }
  log->set_level(spdlog::level::from_str(settings.log_level));
  log->flush_on(spdlog::level::info);
  spdlog::set_default_logger(std::move(log));
}

}  // namespace vcp::daemon

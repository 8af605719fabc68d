// SPDX-License-Identifier: Apache-2.0
#include "settings.hpp"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <charconv>
#include <cmath>
#include <filesystem>
#include <sstream>

#include "json_log.hpp"
#include "lifecycle.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/cgroup.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/try.hpp"
#include "vcp/base/version.hpp"
#include "vcp/client/authority.hpp"
#include "vcp/client/url.hpp"
#include "vcp/config/paths.hpp"
#include "vcp/service/plain_formatter.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::daemon {
namespace {

bool is_loopback(const std::string& host) {
  boost::system::error_code no_address;
  const auto address = boost::asio::ip::make_address(host, no_address);
  return !no_address && address.is_loopback();
}

/// Parses HOST:PORT, where HOST is localhost or an IP address, which may be in brackets.
Result<std::pair<std::string, std::uint16_t>> parse_listen(const std::string& listen) {
  const auto refused = fail(Code::invalid, "'" + listen + "' is not HOST:PORT");
  const std::size_t colon = listen.rfind(':');
  if (colon == std::string::npos || colon == 0) return refused;
  std::string host = listen.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  std::uint16_t port = 0;
  const char* const end = listen.data() + listen.size();
  const auto [stop, error] = std::from_chars(listen.data() + colon + 1, end, port);
  if (error != std::errc{} || stop != end || host.empty()) return refused;
  if (host == "localhost") host = "127.0.0.1";
  boost::system::error_code no_address;
  static_cast<void>(boost::asio::ip::make_address(host, no_address));
  if (no_address) {
    return fail(Code::invalid, "'" + listen + "' is not HOST:PORT with an IP address as its " +
                                   "host, such as 0.0.0.0:8080 or [::1]:8080");
  }
  return std::pair(std::move(host), port);
}

/// Trims the setting `url`. Returns why others could not use it, or "" if they can.
std::string tidy_own_url(std::string& text) {
  text = std::string(trim<is_white_space>(text));
  if (text.empty()) return {};
  const auto urls = client::parse_urls(text);
  if (!urls) return urls.error().message;
  const bool names_api = std::ranges::any_of(
      *urls, [](const client::Url& url) { return url.path.ends_with("/api/v1"); });
  return names_api ? text + ": leave out /api/v1, which clients add themselves" : "";
}

/// Returns true if `text` is an origin as browsers send it: lower case, and without a path.
bool is_origin(std::string_view text) {
  const std::size_t slashes = text.find("://");
  if (slashes == std::string_view::npos) return false;
  const std::string_view scheme = text.substr(0, slashes);
  const std::string_view host = text.substr(slashes + 3);
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyz0123456789.-_:[]";
  return (scheme == "http" || scheme == "https") && !host.empty() &&
         host.find_first_not_of(kAllowed) == std::string_view::npos;
}

/// Removes a default port, with which no browser's origin would match. Returns what is wrong, or
/// "".
std::string tidy_origin(std::string& text) {
  const auto url = client::parse_url(text);
  if (!is_origin(text) || !url) return "'" + text + "' is not SCHEME://HOST[:PORT]";
  text = url->origin();
  return {};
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

/// Sets `weight=W` or one of the quotas.
Result<> set_policy(std::string_view part, scheduler::OwnerPolicy& policy) {
  const std::size_t equals = std::min(part.find('='), part.size());
  const std::string_view name = part.substr(0, equals);
  const std::string_view text = part.substr(std::min(equals + 1, part.size()));
  const auto* const quota = std::ranges::find(kQuotas, name, &Quota::name);
  if (name != "weight" && quota == kQuotas.end()) {
    return fail(Code::invalid, "owners: unknown setting '" + std::string(name) + "'");
  }
  double value = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  const bool whole = name == "weight" || value == std::floor(value);
  if (error != std::errc{} || stop != end || !(value > 0 && value <= 1e15) || !whole) {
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

}  // namespace

void declare(CLI::App& app, Settings& s) {
  using CLI::IsMember, CLI::Range, CLI::Validator;
  app.set_version_flag("--version", "vcpd " + std::string(kVersion));
  app.add_option("--config", s.config,
                 "TOML file to read settings from; flags and environment variables override it");
  app.add_flag("--check-config", s.check_config, "validate the settings and exit");
  const auto option = [&app](const char* name, auto& field, const char* help,
                             const Validator& check = {}) {
    return app.add_option(name, field, help)->check(check)->capture_default_str();
  };

  option("--data-dir", s.data_dir, "directory in which the coordinator keeps its data and keys");
  app.add_flag("--accept-data-loss", s.accept_data_loss,
               "open a damaged store and discard the damaged parts; the log reports what was lost");

  option("--store", s.store,
         "where to store records: rocksdb (in the data directory), or the URL of a database that "
         "several coordinators can share (postgresql://…)")
      ->check([](const std::string& store) {
        const bool known = store == "rocksdb" || store.starts_with("postgresql://") ||
                           store.starts_with("postgres://");
        return known ? std::string() : "'" + store + "' is neither rocksdb nor postgresql://…";
      });
  app.add_flag("--move-in", s.move_in,
               "move the mesh from the data directory into the PostgreSQL database, then exit");
  app.add_flag("--move-out", s.move_out,
               "move the mesh from the PostgreSQL database into the data directory, then exit");
  option("--url", s.url,
         "URL of this coordinator, for invitations and for standbys to report while it is the "
         "leader (default: the listen address)")
      ->transform(Validator(tidy_own_url, ""));

  option("--listen", s.listen, "address to listen on, as HOST:PORT; port 0 picks a free port")
      ->check([](const std::string& listen) {
        const auto address = parse_listen(listen);
        return address ? std::string() : address.error().message;
      });
  app.add_flag("--auto-tls", s.auto_tls,
               "serve TLS with a certificate authority of the mesh's own, and renew the "
               "certificate automatically");
  option("--tls-names", s.tls_names,
         "DNS names and IP addresses that the certificate of auto_tls carries besides this "
         "machine's own")
      ->check([](const std::string& name) {
        return ServerNames().add(name) ? std::string()
                                       : "'" + name + "' is neither a DNS name nor an IP address";
      });
  option("--replace-authority", s.replace_authority,
         "add a key that succeeds the authority with this fingerprint, print the new fingerprint, "
         "then exit; the key is used from the next start",
         Validator(client::fingerprint_problem, "FINGERPRINT"));
  option("--retire-authority", s.retire_authority,
         "remove the key of the replaced authority with this fingerprint, then exit; from the next "
         "start, clients that trust only it cannot connect",
         Validator(client::fingerprint_problem, "FINGERPRINT"));
  option("--tls-certificate", s.tls_certificate,
         "PEM file with the TLS certificate chain; reloaded on SIGHUP");
  option("--tls-key", s.tls_key, "PEM file with the TLS private key; reloaded on SIGHUP");
  app.add_flag("--behind-proxy", s.behind_proxy,
               "allow unencrypted connections on any address, because a reverse proxy handles TLS");
  app.add_flag(
      "--insecure-no-auth", s.insecure_no_auth,
      "give requests without a token administrator rights; allowed only on a loopback address");
  option("--max-connections", s.max_connections, "maximum number of open connections",
         Range(1, 1'000'000));
  option("--header-timeout-ms", s.header_timeout_ms, "time limit for receiving a request's headers",
         Range(100, 600'000));
  option("--idle-timeout-ms", s.idle_timeout_ms, "time after which an idle connection is closed",
         Range(100, 3'600'000));
  option("--drain-timeout-ms", s.drain_timeout_ms,
         "time allowed for in-flight requests to finish on shutdown", Range(0, 600'000));
  option("--rate-per-token", s.rate_per_token,
         "maximum requests per second for each token; 0 means no limit");
  option("--rate-per-address", s.rate_per_address,
         "maximum requests per second from each IP address except loopback; 0 means no limit");

  option("--cors-origins", s.cors_origins,
         "origins whose web pages may call the API, such as https://mesh.example.org")
      ->transform(Validator(tidy_origin, ""));

  option("--io-threads", s.io_threads,
         "number of threads that handle connections; 0 means one per core, up to 8", Range(0, 64));
  option("--pool-threads", s.pool_threads,
         "number of threads for CPU-heavy work; 0 means one per core, but at least 2",
         Range(0, 1'024));
  option("--pool-queue", s.pool_queue,
         "maximum number of jobs waiting for a pool thread; further requests get 503",
         Range(1, 1'000'000));

  option("--max-body-mb", s.max_body_mb, "maximum size of a JSON request body", Range(1, 1'024));
  option("--max-module-mb", s.max_module_mb, "maximum size of a WebAssembly module",
         Range(1, 1'024));
  option("--max-compile-sec", s.max_compile_sec,
         "CPU time limit for compiling one module; 0 derives it from the module's size and the "
         "machine's speed",
         Range(0, 86'400));
  option("--max-batch-mb", s.max_batch_mb, "maximum size of a batch request", Range(1, 1'000'000));
  option("--max-blob-mb", s.max_blob_mb, "maximum size of a blob", Range(1, 1'000'000));
  option("--max-scratch-mb", s.max_scratch_mb, "maximum scratch space of a task; 0 allows none",
         Range(0, 16'384));
  option("--max-fl-model-mb", s.max_fl_model_mb, "maximum size of a federated learning model",
         Range(1, 1'000'000));
  option("--max-proving-key-mb", s.max_proving_key_mb, "maximum size of a proving key (.zkey)",
         Range(1, 1'000'000));
  option("--disk-reserve-mb", s.disk_reserve_mb,
         "free disk space reserved for results and deletions; capped at 5% of the disk");
  option("--fl-keep-models", s.fl_keep_models,
         "number of recent models to keep for each federated learning job", Range(1, 100'000));
  option("--fl-keep-model-mb", s.fl_keep_model_mb,
         "maximum total size of the models kept for each federated learning job; the newest is "
         "always kept",
         Range(1, 100'000'000));

  option("--lease-ttl-ms", s.lease_ttl_ms,
         "time after which a lease expires unless a heartbeat renews it", Range(1'000, 3'600'000));
  option("--heartbeat-interval-ms", s.heartbeat_interval_ms,
         "expected time between heartbeats; a node is marked offline after three intervals without "
         "one, so keep the nodes' heartbeat_sec within it",
         Range(100, 3'600'000));
  option("--strategy", s.strategy, "placement strategy for tasks that do not specify one")
      ->check(
          CLI::IsMember({"weighted", "round_robin", "least_loaded", "latency_aware", "spread"}));
  option("--keep-ended-in-memory", s.keep_ended_in_memory,
         "number of ended tasks to keep in memory; older ones are read from the store",
         Range(0, 10'000'000));
  option("--retain-ended-days", s.retain_ended_days,
         "delete tasks this many days after they end; 0 means no age limit", Range(0, 36'500));
  option("--retain-ended-tasks", s.retain_ended_tasks,
         "maximum number of ended tasks to keep, deleting the oldest first; 0 means no limit");
  option("--retain-nodes-days", s.retain_nodes_days,
         "remove nodes that have sent no heartbeat for this many days; 0 keeps them forever",
         Range(0, 36'500));
  option("--retain-blobs-days", s.retain_blobs_days,
         "delete blobs that no task refers to this many days after their last upload or use; 0 "
         "keeps them forever",
         Range(0, 36'500));
  option("--retain-events", s.retain_events,
         "number of recent events to keep for clients that reconnect", Range(1, 10'000'000));

  option(
      "--gang-patience-ms", s.gang_patience_ms,
      "time that a gang (a task that needs several nodes) waits before nodes are reserved for it",
      Range(0, 3'600'000));
  option("--audit-percent", s.audit_percent,
         "most refereed tasks out of 100 that are run once more although their nodes agree; a "
         "quarter of these are picked among all, and the rest among newcomers and suspects; 0 "
         "turns audits off",
         Range(0.0, 100.0));
  option("--owner-weight", s.owner_weight,
         "default weight of an owner; owners share the nodes in proportion to their weights",
         Range(0.001, 1'000'000.0));
  option("--max-pending-per-owner", s.max_pending_per_owner,
         "maximum number of pending tasks per owner; 0 means no limit");
  option("--max-running-per-owner", s.max_running_per_owner,
         "maximum number of running tasks per owner; 0 means no limit");
  option("--max-stored-mb-per-owner", s.max_stored_mb_per_owner,
         "maximum storage per owner for uploads, models, and task inputs and outputs; 0 means no "
         "limit");
  option("--max-objects-per-owner", s.max_objects_per_owner,
         "maximum combined number of modules, blobs, circuits, sets and fl_client tokens per "
         "owner; 0 means no limit");
  option("--max-fl-jobs-per-owner", s.max_fl_jobs_per_owner,
         "maximum number of federated learning jobs per owner; 0 means no limit");
  option("--owners", s.owners,
         "overrides for individual owners, each as NAME:weight=W,max_pending=N; also accepts "
         "max_running, max_stored_mb, max_objects and max_fl_jobs");

  option("--log-name", s.log_name,
         "name to give the transparency log when it is created (default: a random name)")
      ->check([](const std::string& name) {
        return name.empty() || log::is_key_name(name) ? std::string()
                                                      : name + " is not a valid name";
      });
  app.add_flag(
      "--new-log-key", s.new_log_key,
      "add a signing key for the transparency log, then exit; the key is used from the next start");
  app.add_flag("--new-log", s.new_log,
               "end the transparency log and begin one with a new name and key, for example after "
               "lost commits, then exit");
  option("--checkpoint-interval-ms", s.checkpoint_interval_ms,
         "time between checkpoints of the transparency log while tasks are completing",
         Range(1, 1'000));
  option("--witnesses", s.witnesses,
         "witnesses that cosign the log's checkpoints, each as 'URL KEY'");
  option("--witness-interval-ms", s.witness_interval_ms,
         "time between sending checkpoints to witnesses", Range(10, 60'000));
  option("--witness-timeout-ms", s.witness_timeout_ms, "time limit for a request to a witness",
         Range(100, 600'000));
  option("--ca-file", s.ca_file,
         "PEM file with additional certificate authorities to trust when connecting to witnesses "
         "and webhooks");
  option("--allow-withdrawn-receipts", s.allow_withdrawn_receipts,
         "withdrawn zkVM releases whose receipts are still accepted, such as 'risc0 2.0'");

  option("--webhook-hosts", s.webhook_hosts,
         "hosts that webhooks may call: names, *.DOMAIN, * for all public hosts, addresses or "
         "networks, each with an optional :PORT; without any, webhooks are off");
  option("--webhook-timeout-ms", s.webhook_timeout_ms, "time limit for one call of a webhook",
         Range(100, 600'000));
  option("--webhook-retry-ms", s.webhook_retry_ms,
         "delay before a failed call of a webhook is repeated; it doubles with each failure",
         Range(1, 3'600'000));
  option("--webhook-queue", s.webhook_queue,
         "maximum number of pending deliveries for each webhook; further events are dropped",
         Range(1, 1'000'000));

  option(
      "--node-programs", s.node_programs,
      "folder with vcp-node-linux-amd64 and vcp-node-linux-arm64, which invited machines download; "
      "vcp-node stands in for this machine's architecture (default: the folder of vcpd)")
      ->check([](const std::string& folder) {
        std::error_code ignored;
        const bool is_usable = folder.empty() || std::filesystem::is_directory(folder, ignored);
        return is_usable ? std::string() : folder + " is not a directory";
      });

  option("--local-slots", s.local_slots,
         "maximum number of leases held by the local node, which runs tasks inside vcpd; 0 "
         "disables it",
         Range(0, 4'096));
  option("--local-memory-mb", s.local_memory_mb,
         "total memory for the tasks running on the local node", Range(64, 10'000'000));
  option("--local-disk-mb", s.local_disk_mb, "disk space for the local node's caches",
         Range(16, 100'000'000));

  option("--log-format", s.log_format, "format of log messages: text or json",
         IsMember({"text", "json"}));
  option("--log-level", s.log_level, "minimum level of log messages: debug, info, warn or error",
         IsMember({"debug", "info", "warn", "error"}));

  for (const char* name : {"--tls-certificate", "--tls-key", "--ca-file", "--node-programs"}) {
    as_path(app.get_option(name));
  }
}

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
  if (settings.new_log && (settings.new_log_key || settings.move_in || settings.move_out)) {
    return fail(Code::invalid, "new_log: run it by itself, without another command");
  }
  if ((settings.move_in || settings.move_out) && !is_shared(settings)) {
    return fail(Code::invalid, "store: name the database, as postgresql://…");
  }
  if (const Result<> built = store::SharedStore::check_built(); is_shared(settings) && !built) {
    return fail(Code::invalid, "store: " + built.error().message);
  }
  if (settings.accept_data_loss && is_shared(settings)) {
    return fail(Code::invalid, "accept_data_loss: only works with the store rocksdb");
  }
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
  options.mesh.any_owner = {.weight = settings.owner_weight,
                            .max_pending = quota(settings.max_pending_per_owner),
                            .max_running = quota(settings.max_running_per_owner),
                            .max_stored_bytes = megabytes(quota(settings.max_stored_mb_per_owner)),
                            .max_objects = quota(settings.max_objects_per_owner),
                            .max_fl_jobs = quota(settings.max_fl_jobs_per_owner)};
  VCP_TRY(add_owners(settings.owners, options.mesh));
  options.disk_reserve_bytes = megabytes(settings.disk_reserve_mb);
  options.mesh.lease_ttl = Duration(settings.lease_ttl_ms);
  options.mesh.heartbeat_interval = Duration(settings.heartbeat_interval_ms);
  options.mesh.strategy = *model::parse_strategy(settings.strategy);
  options.keep_ended_in_memory = settings.keep_ended_in_memory;
  if (settings.retain_nodes_days > 0) {
    options.mesh.forget_nodes_after = std::chrono::days(settings.retain_nodes_days);
  }
  if (settings.retain_blobs_days > 0) {
    options.keep.unused_blobs_for = std::chrono::days(settings.retain_blobs_days);
  }
  if (settings.retain_ended_days > 0) {
    options.keep.ended_for = std::chrono::days(settings.retain_ended_days);
  }
  if (settings.retain_ended_tasks > 0) options.keep.ended_tasks = settings.retain_ended_tasks;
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
          .proving_key_bytes = settings.max_proving_key_mb << 20};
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

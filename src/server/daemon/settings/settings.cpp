// SPDX-License-Identifier: Apache-2.0
#include "settings.hpp"

#include <CLI/CLI.hpp>
#include <filesystem>

#include "addresses.hpp"
#include "daemon/authority/server_names.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/version.hpp"
#include "vcp/client/authority.hpp"
#include "vcp/log/note.hpp"

namespace vcp::daemon {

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
               "open a damaged store and discard the damaged parts, or move content although some "
               "is missing; the log reports what was lost");

  option("--store", s.store,
         "where to store records: rocksdb (in the data directory), or the URL of a database that "
         "several coordinators can share (postgresql://…)")
      ->check([](const std::string& store) {
        const bool known = store == "rocksdb" || store.starts_with("postgresql://") ||
                           store.starts_with("postgres://");
        return known ? std::string() : "'" + store + "' is neither rocksdb nor postgresql://…";
      });
  option("--content", s.content,
         "bucket for modules, large inputs and outputs, as s3://BUCKET/PREFIX; the AWS_* variables "
         "and AWS's files give its endpoint and keys")
      ->transform(Validator(tidy_bucket, ""));
  option("--content-cache-mb", s.content_cache_mb,
         "disk space for local copies of the bucket's content, apart from those in use; capped at "
         "half of the disk",
         Range(1, 1'000'000'000));
  option("--content-delete-after-sec", s.content_delete_after_sec,
         "time for which unused content stays in the bucket; dumps and copies of the store need it",
         Range(0, 1'000'000'000));
  app.add_flag("--move-in", s.move_in,
               "move the mesh from the data directory into the PostgreSQL database, and its "
               "content into the bucket if one is set, then exit");
  app.add_flag("--move-out", s.move_out,
               "move the content out of the bucket if one is set, or else the mesh from the "
               "PostgreSQL database into the data directory, then exit");
  option("--url", s.url,
         "URL of this coordinator, for invitations and for standbys to report while it is the "
         "leader (default: the listen address)")
      ->transform([](const std::string& url) { return std::string(trim<is_white_space>(url)); });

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
  option("--tls-separate-names", s.tls_separate_names,
         "DNS names that auto_tls shows only to clients that ask for them, so that adding one "
         "keeps copies of authority.pem valid for all other names")
      ->check([](const std::string& name) {
        return ServerNames().add_separate(name) ? std::string()
                                                : "'" + name + "' is not a DNS name";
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
         "PEM file with the TLS certificate chain; reloaded on SIGHUP")
      ->type_name("FILE");
  option("--tls-key", s.tls_key, "PEM file with the TLS private key; reloaded on SIGHUP")
      ->type_name("FILE");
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
         "one. Nodes of releases up to 0.3.0 need a heartbeat_sec within it",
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
         "maximum number of ended tasks to keep, deleting in order of ending and tasks with kept "
         "states last; 0 means no limit");
  option("--retain-nodes-days", s.retain_nodes_days,
         "remove nodes that have sent no heartbeat for this many days; 0 keeps them forever",
         Range(0, 36'500));
  option("--retain-blobs-days", s.retain_blobs_days,
         "delete blobs that no task refers to this many days after their last upload or use; 0 "
         "keeps them forever",
         Range(0, 36'500));
  option("--retain-states-days", s.retain_states_days,
         "keep the last verified state of a failed or cancelled task for this many days, so that a "
         "retry can resume; 0 keeps none",
         Range(0, 36'500));
  option("--retain-states-mb", s.retain_states_mb,
         "maximum size in MiB of all such states together; 0 keeps none");
  option("--retain-events", s.retain_events,
         "number of recent events to keep for clients that reconnect", Range(1, 10'000'000));

  option("--gang-patience-ms", s.gang_patience_ms,
         "time that a task waits before it may reserve nodes against smaller tasks",
         Range(0, 3'600'000));
  option("--audit-percent", s.audit_percent,
         "most refereed tasks out of 100 that are run once more although their nodes agree; a "
         "quarter of these are picked among all, and the rest among newcomers and suspects; 0 "
         "turns audits off",
         Range(0.0, 100.0));
  option("--owner-weight", s.owner_weight,
         "default weight of an owner; owners share the nodes in proportion to their weights",
         Range(0.001, 1'000'000.0));
  option("--max-priority-per-owner", s.max_priority_per_owner,
         "highest priority that counts; a task that asks for more is treated as if it had this",
         Range(0, 9));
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
         "max_priority, max_running, max_stored_mb, max_objects and max_fl_jobs");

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
         "and webhooks")
      ->type_name("FILE");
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

  option("--machine-code-dir", s.machine_code_dir,
         "absolute path of a folder from vcp modules compile, whose code is used in addition to "
         "that which was installed with the program")
      ->type_name("DIR");
  option(
      "--node-programs", s.node_programs,
      "folder with vcp-node-linux-amd64 and vcp-node-linux-arm64, which invited machines download; "
      "vcp-node stands in for this machine's architecture (default: the folder of vcpd)")
      ->type_name("DIR")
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
}

}  // namespace vcp::daemon

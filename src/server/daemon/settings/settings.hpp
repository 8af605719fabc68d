// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace vcp::daemon {

/// The settings of vcpd, with their defaults. The help texts in declare() describe each one.
struct Settings {
  std::string config;
  bool check_config = false;

  std::string data_dir = "vcp-data";
  bool accept_data_loss = false;
  std::string store = "rocksdb";
  std::string content;
  std::uint64_t content_cache_mb = 10'240;
  std::uint32_t content_delete_after_sec = 7 * 24 * 60 * 60;
  std::string url;
  bool move_in = false;
  bool move_out = false;

  std::string listen = "127.0.0.1:8080";
  bool auto_tls = false;
  std::vector<std::string> tls_names;
  std::vector<std::string> tls_separate_names;
  std::string replace_authority;
  std::string retire_authority;
  std::string tls_certificate;
  std::string tls_key;
  bool behind_proxy = false;
  bool insecure_no_auth = false;
  std::uint32_t max_connections = 10'000;
  std::uint32_t header_timeout_ms = 10'000;
  std::uint32_t idle_timeout_ms = 60'000;
  std::uint32_t drain_timeout_ms = 20'000;
  std::uint32_t rate_per_token = 0;
  std::uint32_t rate_per_address = 0;
  std::vector<std::string> cors_origins;

  std::uint32_t io_threads = 0;
  std::uint32_t pool_threads = 0;
  std::uint32_t pool_queue = 1'000;

  std::uint64_t max_body_mb = 16;
  std::uint64_t max_module_mb = 512;
  std::uint32_t max_compile_sec = 0;
  std::uint64_t max_batch_mb = 256;
  std::uint64_t max_blob_mb = 1'024;
  std::uint64_t max_scratch_mb = 1'024;
  std::uint64_t max_fl_model_mb = 4'096;
  std::uint64_t max_proving_key_mb = 4'096;
  std::uint64_t disk_reserve_mb = 1'024;
  std::uint32_t fl_keep_models = 100;
  std::uint64_t fl_keep_model_mb = 4'096;

  std::uint32_t lease_ttl_ms = 30'000;
  std::uint32_t heartbeat_interval_ms = 10'000;
  std::string strategy = "weighted";
  std::uint32_t keep_ended_in_memory = 10'000;
  std::uint32_t retain_ended_days = 30;
  std::uint64_t retain_ended_tasks = 1'000'000;
  std::uint32_t retain_nodes_days = 365;
  std::uint32_t retain_blobs_days = 0;
  std::uint32_t retain_states_days = 7;
  std::uint32_t retain_states_mb = 32'768;
  std::uint32_t retain_events = 100'000;
  std::uint32_t gang_patience_ms = 2'000;
  double audit_percent = 10;
  double owner_weight = 1;
  std::uint32_t max_priority_per_owner = 9;
  std::uint64_t max_pending_per_owner = 1'000'000;
  std::uint64_t max_running_per_owner = 0;
  std::uint64_t max_stored_mb_per_owner = 0;
  std::uint64_t max_objects_per_owner = 1'000'000;
  std::uint64_t max_fl_jobs_per_owner = 10'000;
  std::vector<std::string> owners;

  std::string log_name;
  bool new_log_key = false;
  bool new_log = false;
  std::uint32_t checkpoint_interval_ms = 100;
  std::vector<std::string> witnesses;
  std::uint32_t witness_interval_ms = 1'000;
  std::uint32_t witness_timeout_ms = 10'000;
  std::string ca_file;
  std::vector<std::string> allow_withdrawn_receipts;

  std::vector<std::string> webhook_hosts;
  std::uint32_t webhook_timeout_ms = 15'000;
  std::uint32_t webhook_retry_ms = 5'000;
  std::uint32_t webhook_queue = 10'000;

  std::string node_programs;
  std::string machine_code_dir;

  std::uint32_t local_slots = 0;
  std::uint64_t local_memory_mb = 1'024;
  std::uint64_t local_disk_mb = 4'096;

  std::string log_format = "text";
  std::string log_level = "info";
};

/// Declares every setting as an option of the program.
void declare(CLI::App& app, Settings& settings);

/// Returns true if the store is a database that several coordinators can share.
[[nodiscard]] inline bool is_shared(const Settings& settings) {
  return settings.store != "rocksdb";
}

}  // namespace vcp::daemon

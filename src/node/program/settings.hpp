// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/model/node_defaults.hpp"
#include "vcp/node/agent.hpp"
#include "vcp/node/bucket_rule.hpp"
#include "vcp/node/machine.hpp"
#include "vcp/node/train.hpp"

namespace CLI {
class App;
}

namespace vcp::node {

/// The settings of vcp-node. The help texts in declare() describe each one.
struct Settings {
  std::string config;
  std::string coordinator;
  std::string token_file;
  std::string node_id;
  std::string region = node_defaults::kRegion;
  std::string node_type = "compute";
  std::uint32_t slots = 0;
  std::uint32_t threads = 0;
  std::vector<std::string> labels;
  bool gpu = false;
  std::string data_dir;
  std::string shared_dir;
  std::string machine_code_dir;
  bool ephemeral = false;
  std::string host;
  std::string time_limit;
  std::string idle_exit;
  std::string ca_file;
  std::string ca_fingerprint;
  std::string buckets = "nearby";
  double bandwidth_mbps = node_defaults::kBandwidthMbps;
  std::uint64_t memory_mb = 0;
  double cpu_percent = 100;
  std::uint64_t disk_mb = 4096;
  std::uint64_t max_module_mb = 1024;
  std::uint32_t max_compile_sec = 0;
  std::uint64_t prepare_mb = 1024;
  std::vector<std::string> only_when;
  std::vector<std::string> fl_data;
  std::vector<std::string> fl_owners;
  std::uint32_t heartbeat_sec = 10;
  std::uint32_t grace_sec = static_cast<std::uint32_t>(node_defaults::kGrace.count());
  std::optional<double> max_temperature_c;
  std::vector<std::string> sensors;
  std::optional<double> max_latency_ms;
  std::optional<std::uint32_t> max_consecutive_errors;
  std::string log_level = "info";
};

/// Declares every setting as an option of the program.
void declare(CLI::App& app, Settings& settings);

/// Converts the settings to agent options, filling in the defaults for this machine.
[[nodiscard]] Result<AgentOptions> to_options(const Settings& settings, const Machine& machine);

[[nodiscard]] Buckets allowed_buckets(const Settings& settings);

/// Returns the directories that federated learning modules may read, and the permitted owners.
[[nodiscard]] Result<TrainingData> training_data(const Settings& settings);

/// Warns if `memory_mb` is more than Slurm has allocated to this process.
void warn_of_memory_beyond_job(const Settings& settings);

}  // namespace vcp::node

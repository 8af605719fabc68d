// SPDX-License-Identifier: Apache-2.0
#include "settings.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <filesystem>

#include "data_dir.hpp"
#include "machine/slurm.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/version.hpp"
#include "vcp/client/authority.hpp"
#include "vcp/client/url.hpp"
#include "vcp/config/duration.hpp"
#include "vcp/wasm/invocation.hpp"

namespace vcp::node {

namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;
constexpr std::uint64_t kMinMemoryMb = 64;
constexpr std::uint32_t kMaxSlots = 4096;

/// Enough to keep the threads busy with short tasks, even if the coordinator is halfway around the
/// world. The number of leases actually requested depends on how long tasks take.
constexpr std::uint32_t kDefaultSlots = 1024;

/// Returns the memory for tasks if the owner has not chosen it: half of what the node may use.
std::uint64_t default_memory_mb(const Machine& machine, const slurm::Share& share) {
  const std::uint64_t usable = machine.memory_mb() / share.processes;
  if (!share.memory_mb) return std::max(usable / 2, kMinMemoryMb);
  // A job exists only to run tasks, so a small one should still fit a task with the default limit.
  const std::uint64_t allocated = std::min(usable, *share.memory_mb);
  const std::uint64_t one_task = wasm::CallLimits{}.memory_bytes / kMiB;
  return std::max({allocated / 2, std::min(one_task, allocated * 3 / 4), kMinMemoryMb});
}

}  // namespace

void declare(CLI::App& app, Settings& s) {
  using CLI::IsMember, CLI::Range, CLI::Validator;
  app.set_version_flag("--version", "vcp-node " + std::string(kVersion));
  app.add_option("--config", s.config,
                 "TOML file to read settings from; flags and environment variables override it");
  // An empty or zero default is not shown: the help text says what it stands for, if anything.
  const auto option = [&app]<class T>(const char* name, T& field, const char* help,
                                      const Validator& check = {}) {
    CLI::Option* const added = app.add_option(name, field, help)->check(check);
    return field == T() ? added : added->capture_default_str();
  };
  const auto repeated = [&](const char* name, auto& field, const char* help) {
    return option(name, field, help)->allow_extra_args(false);
  };

  auto is_url = [](const std::string& text) {
    auto urls = client::parse_urls(text);
    return urls ? std::string() : urls.error().message;
  };
  option("--coordinator", s.coordinator,
         "URL of the coordinator, or comma-separated URLs if the mesh has several",
         Validator(is_url, "URL"))
      ->required();
  option("--token-file", s.token_file,
         "file containing a join or admin token; needed only for the first registration")
      ->type_name("FILE");
  auto is_node_id = [](const std::string& text) -> std::string {
    bool is_good = !text.empty() && text.size() <= 64 && std::ranges::all_of(text, is_id_character);
    return is_good ? "" : "'" + text + "' is not 1 to 64 letters, digits, _ and -";
  };
  option("--node-id", s.node_id,
         "name of this node in the mesh (default: the name stored in the data directory, or the "
         "host name on the first start)",
         Validator(is_node_id, "ID"));
  option("--region", s.region, "region that this machine is in, which tasks can require");
  option("--node-type", s.node_type, "node type to report, which tasks can require",
         IsMember({"compute", "gateway", "storage", "validator", "any"}));
  option("--slots", s.slots,
         "maximum number of leases to hold, including tasks that are waiting for a thread "
         "(default: 1024)",
         Range(1U, kMaxSlots));
  option("--threads", s.threads,
         "maximum number of tasks to run in parallel (default: the number of cores, up to --slots)",
         Range(1U, kMaxSlots));
  repeated("--label", s.labels, "label that tasks can require, as KEY=VALUE; can be repeated");
  app.add_flag("--gpu", s.gpu, "report that the machine has a GPU");
  option("--data-dir", s.data_dir, "directory for the node's token and caches");
  option("--shared-dir", s.shared_dir,
         "directory in which the nodes of one user share downloads and compiled code, also between "
         "hosts; it is not used if another user can write to it")
      ->type_name("DIR");
  option("--machine-code-dir", s.machine_code_dir,
         "absolute path of a folder from vcp modules compile, whose code is used in addition to "
         "that which was installed with the program")
      ->type_name("DIR");
  app.add_flag("--ephemeral", s.ephemeral,
               "be a new node that leaves the mesh when it ends, with a temporary directory in "
               "--data-dir or $TMPDIR; needs a join token that was created with --ephemeral");
  option("--host", s.host,
         "name of the physical machine, which replicas avoid sharing (default: the host name, for "
         "ephemeral nodes and in Slurm jobs)");
  const auto duration = [&](const char* name, std::string& field, const char* help) {
    option(name, field, help, Validator(positive_duration_problem, ""))->type_name("DURATION");
  };
  duration("--time-limit", s.time_limit,
           "hand back all tasks and exit within this time, such as 3600, 4h or 04:00:00 (default: "
           "the time "
           "that is left to the Slurm job, which also applies if it is shorter)");
  duration("--idle-exit", s.idle_exit, "exit after this time without work, such as 300 or 5m");
  option("--ca-file", s.ca_file,
         "PEM file with certificate authorities to trust in addition to the system's")
      ->type_name("FILE");
  option("--ca-fingerprint", s.ca_fingerprint,
         "trust only the mesh's own authority with this fingerprint (default: the one in the "
         "token, or the one that the node last registered with)",
         Validator(client::fingerprint_problem, "FINGERPRINT"));
  option("--buckets", s.buckets,
         "buckets to download from directly: none, public, nearby (also private or loopback "
         "addresses, if the coordinator's is of the same kind) or any (also through a proxy)",
         IsMember({"none", "public", "nearby", "any"}));
  option("--bandwidth-mbps", s.bandwidth_mbps,
         "network bandwidth to report to the coordinator, in Mbit/s", Range(0.0, 100000.0));
  option("--memory-mb", s.memory_mb,
         "total memory for running tasks (default: half of the memory of the machine, cgroup or "
         "Slurm job)",
         Range(kMinMemoryMb, std::uint64_t{10'000'000}));
  option("--cpu-percent", s.cpu_percent, "limit on average CPU usage, as a percentage of all cores",
         Range(1.0, 100.0));
  option("--disk-mb", s.disk_mb,
         "disk space for cached modules, inputs, compiled code and the states of tasks",
         Range(std::uint64_t{16}, std::uint64_t{100'000'000}));
  option("--max-module-mb", s.max_module_mb, "maximum size of a module that this node will run",
         Range(1, 1'024));
  option("--max-compile-sec", s.max_compile_sec,
         "CPU time limit for compiling one module (default: derived from the module's size and the "
         "machine's speed)",
         Range(1, 86'400));
  option("--prepare-mb", s.prepare_mb,
         "total size of the published modules to download and compile while there is no work; 0 "
         "prepares none",
         Range(std::uint64_t{0}, std::uint64_t{100'000}));
  repeated("--only-when", s.only_when,
           "accept tasks only while a condition holds: idle, mains (not on battery), or local "
           "hours such as 22:00-06:30; can be repeated");
  repeated("--fl-data", s.fl_data,
           "training data, as NAME=DIR; federated learning modules can read DIR at /data/NAME, and "
           "also at /data if there is only one; can be repeated")
      ->type_name("PATH");
  repeated("--fl-owner", s.fl_owners,
           "owner whose modules may read the training data; can be repeated (default: the owner "
           "named default)");
  option("--heartbeat-sec", s.heartbeat_sec, "maximum time between heartbeats", Range(1, 3600));
  option("--grace-sec", s.grace_sec,
         "time allowed for running tasks to finish or be handed over on shutdown", Range(0, 3600));
  option("--max-temperature-c", s.max_temperature_c,
         "stop accepting tasks above this temperature, in degrees Celsius (default: 85)",
         Range(0.0, 150.0));
  repeated("--sensor", s.sensors,
           "temperature sensor to monitor, by chip or sensor name, such as coretemp; can be "
           "repeated (default: all reliable sensors)");
  option("--max-latency-ms", s.max_latency_ms,
         "stop accepting tasks while heartbeat latency exceeds this value (default: 5000)",
         Range(0.0, 1e6));
  option("--max-consecutive-errors", s.max_consecutive_errors,
         "pause after this many consecutive node errors; failures of the tasks themselves do not "
         "count (default: 25)",
         Range(1, 1'000'000));
  option("--log-level", s.log_level, "minimum level of log messages: debug, info, warn or error",
         IsMember({"debug", "info", "warn", "error"}));
}

void warn_of_memory_beyond_job(const Settings& settings) {
  const auto allocated = slurm::read_share(std::getenv).memory_mb;
  if (!allocated || settings.memory_mb <= *allocated) return;
  spdlog::warn("memory_mb: {} is more than the job's {} MiB of memory, so Slurm may kill the job",
               settings.memory_mb, *allocated);
}

Buckets allowed_buckets(const Settings& settings) {
  if (settings.buckets == "any") return Buckets::any;
  if (settings.buckets == "nearby") return Buckets::nearby;
  return settings.buckets == "public" ? Buckets::public_only : Buckets::none;
}

Result<TrainingData> training_data(const Settings& settings) {
  TrainingData data{.directories = {}, .owners = settings.fl_owners};
  if (data.owners.empty()) data.owners = {"default"};
  for (const std::string& given : settings.fl_data) {
    const std::size_t equals = given.find('=');
    const std::string name = given.substr(0, equals);
    if (equals == std::string::npos || name.empty() ||
        !std::ranges::all_of(name, is_id_character)) {
      return fail(Code::invalid, "--fl-data: '" + given + "' is not NAME=DIR");
    }
    const fs::path directory = given.substr(equals + 1);
    std::error_code error;
    if (!fs::is_directory(directory, error)) {
      return fail(Code::invalid, "--fl-data: " + directory.string() + " is not a directory");
    }
    data.directories.push_back({.name = "/data/" + name, .path = fs::absolute(directory)});
  }
  if (data.directories.size() == 1) {
    data.directories.push_back({.name = "/data", .path = data.directories.front().path});
  }
  return data;
}

Result<AgentOptions> to_options(const Settings& settings, const Machine& machine) {
  AgentOptions options;
  const slurm::Share share = slurm::read_share(std::getenv);
  for (const std::string& name : share.unreadable) {
    spdlog::warn("{} is ignored, because it does not have the form that Slurm gives it", name);
  }
  double cores = std::min({machine.cores(), share.processors.value_or(kMaxSlots), kMaxSlots});
  double given_cores = cores * settings.cpu_percent / 100;
  auto slots = settings.slots != 0 ? settings.slots : kDefaultSlots;
  auto threads = settings.threads != 0 ? settings.threads : static_cast<std::uint32_t>(cores);
  if (settings.cpu_percent < 100) {
    threads = std::min(threads, static_cast<std::uint32_t>(std::ceil(given_cores)));
    options.rest = std::max(threads / given_cores - 1, 0.0);
  }
  options.memory_mb =
      settings.memory_mb != 0 ? settings.memory_mb : default_memory_mb(machine, share);
  options.cache_bytes = settings.disk_mb * kMiB / 2;  // the other half is for compiled modules
  options.heartbeat_interval = std::chrono::seconds(settings.heartbeat_sec);
  options.grace = std::chrono::seconds(settings.grace_sec);
  for (const std::string& rule : settings.only_when) {
    if (auto added = options.schedule.add(rule); !added) {
      return fail(Code::invalid, "--only-when: " + added.error().message);
    }
  }
  // A compilation cannot be throttled, and looks to the rule `idle` like another program's load.
  const bool is_restricted =
      settings.cpu_percent < 100 || std::ranges::count(settings.only_when, "idle") > 0;
  const bool is_short_lived = settings.ephemeral || !settings.time_limit.empty() ||
                              !settings.idle_exit.empty() || !slurm::job_id(std::getenv).empty();
  if (!is_restricted && !is_short_lived) options.prepare_bytes = settings.prepare_mb * kMiB;

  options.registration = {
      .region = settings.region,
      .node_type = settings.node_type,
      .capabilities = {.bandwidth_mbps = settings.bandwidth_mbps,
                       .cpu_cores = static_cast<std::uint32_t>(cores),
                       .memory_gb = static_cast<double>(options.memory_mb) / 1024,
                       .gpu_available = settings.gpu},
      .slots = slots,
      .threads = std::min(threads, slots),
      .safety_policy = {.max_temperature_c = settings.max_temperature_c,
                        .max_latency_ms = settings.max_latency_ms,
                        .max_consecutive_errors = settings.max_consecutive_errors}};
  options.registration.ephemeral = settings.ephemeral;
  const bool shares_host = settings.ephemeral || !slurm::job_id(std::getenv).empty();
  options.registration.host =
      settings.host.empty() && shares_host ? default_node_id() : settings.host;
  for (const std::string& label : settings.labels) {
    std::size_t equals = label.find('=');
    if (equals == 0 || equals == std::string::npos) {
      return fail(Code::invalid, "--label: '" + label + "' is not K=V");
    }
    options.registration.labels[label.substr(0, equals)] = label.substr(equals + 1);
  }
  for (const std::string& data : settings.fl_data) {
    options.registration.labels["data." + data.substr(0, data.find('='))] = "yes";
  }
  return options;
}

}  // namespace vcp::node

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/model/protocol/lease.hpp"
#include "vcp/model/protocol/report.hpp"

/// The messages between a node and its coordinator. Each message lists its fields in a `describe`
/// function, which defines its JSON in the REST API. The node inside vcpd passes the structures
/// directly.
namespace vcp::protocol {

/// The measurements that a node reports about its machine. Unavailable values are unset.
struct Telemetry {
  std::optional<double> bandwidth_mbps = {};
  std::optional<double> avg_latency_ms = {};
  std::optional<double> cpu_usage_percent = {};
  std::optional<double> memory_usage_percent = {};
  std::optional<double> temperature_c = {};
  std::optional<double> power_watts = {};
  std::string paused = {};  ///< Why the node is not accepting work, or empty.

  friend bool operator==(const Telemetry&, const Telemetry&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Telemetry> auto& r) {
  visit(r.bandwidth_mbps, {.name = "bandwidth_mbps", .greatest = 1e12});
  visit(r.avg_latency_ms, {.name = "avg_latency_ms", .greatest = 1e12});
  visit(r.cpu_usage_percent, {.name = "cpu_usage_percent", .greatest = 100});
  visit(r.memory_usage_percent, {.name = "memory_usage_percent", .greatest = 100});
  visit(r.temperature_c, {.name = "temperature_c", .greatest = 1e12});
  visit(r.power_watts, {.name = "power_watts", .greatest = 1e12});
  visit(r.paused, {.name = "paused",
                   .help = "Why the node is not accepting work. Omitted unless it is paused.",
                   .greatest = 256});
}

/// A lease that a heartbeat renews.
struct Renewal {
  std::string task_id = {};
  Epoch epoch{};
  std::optional<double> progress = {};  ///< The elapsed fraction of the time limit, from 0 to 1.
  bool preparing = false;  ///< Still downloading or compiling; the time limit has not started.
};

template <class Visitor>
void describe(Visitor& visit, Is<Renewal> auto& r) {
  visit(r.task_id, {.name = "task_id", .greatest = 64, .required = true});
  visit(r.epoch, {.name = "epoch", .greatest = kMaxCount, .required = true});
  visit(r.progress, {.name = "progress", .greatest = 1});
  visit(r.preparing, {.name = "preparing",
                      .help = "The node is still downloading or compiling what the task needs. The "
                              "time limit has not started yet."});
}

struct Heartbeat {
  Telemetry telemetry = {};
  std::vector<Renewal> leases = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Heartbeat> auto& r) {
  visit(r.telemetry, {.name = "telemetry", .required = true});
  visit(r.leases, {.name = "leases",
                   .help = "The leases that the node holds. Each of them is renewed.",
                   .count = 4'096,
                   .empty = Empty::written});
}

/// Identifies a lease.
struct LeaseRef {
  std::string task_id = {};
  Epoch epoch{};

  friend bool operator==(const LeaseRef&, const LeaseRef&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<LeaseRef> auto& r) {
  visit(r.task_id, {.name = "task_id", .required = true});
  visit(r.epoch, {.name = "epoch", .required = true});
}

/// A module that all owners can run, and that an idle node may therefore compile in advance.
struct PublishedModule {
  Digest module_id = {};
  std::uint64_t size = 0;
};

template <class Visitor>
void describe(Visitor& visit, Is<PublishedModule> auto& r) {
  visit(r.module_id, {.name = "module_id", .required = true});
  visit(r.size, {.name = "size", .required = true});
}

inline constexpr std::uint32_t kMaxModulesToPrepare = 16;

struct HeartbeatReply {
  double health_score = 0;
  std::string node_status = {};
  bool safe_mode = false;
  std::vector<LeaseRef> cancelled = {};  ///< Leases that the node has lost and should stop.
  std::string version = {};
  std::chrono::milliseconds interval{0};  ///< 0 from coordinators of releases up to 0.3.0.
  std::vector<PublishedModule> to_prepare = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<HeartbeatReply> auto& r) {
  visit(r.health_score, {.name = "health_score"});
  visit(r.node_status, {.name = "node_status", .empty = Empty::written, .schema = "NodeStatus"});
  visit(r.safe_mode, {.name = "safe_mode", .empty = Empty::written});
  visit(r.cancelled, {.name = "cancelled",
                      .help = "Leases that the heartbeat named but the node no longer holds. It "
                              "should stop running them.",
                      .empty = Empty::written});
  visit(r.version, {.name = "version",
                    .help = "The coordinator's release, which is that of the `vcp-node` it offers.",
                    .greatest = 64});
  visit(r.interval, {.name = "interval_ms",
                     .help = "The node should send its heartbeats at least this often."});
  visit(r.to_prepare,
        {.name = "to_prepare",
         .help = "Published modules that take long to compile, smallest first. The node may "
                 "download them like blobs without a lease, to compile them while it is idle."});
}

/// The next part of what a program writes to standard error.
struct LogPart {
  std::string task_id = {};
  Epoch epoch{};
  std::uint64_t from = 0;
  std::uint64_t size = 0;
  std::string text = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<LogPart> auto& r) {
  visit(r.task_id, {.name = "task_id", .greatest = 64, .required = true});
  visit(r.epoch, {.name = "epoch", .greatest = kMaxCount, .required = true});
  visit(r.from, {.name = "from",
                 .help = "How many bytes the program wrote before this part.",
                 .greatest = kMaxCount,
                 .required = true});
  visit(r.size, {.name = "size",
                 .help = "The size of this part in bytes. The size of `text` differs if the bytes "
                         "are not valid UTF-8.",
                 .greatest = 1 << 20,
                 .required = true});
  visit(r.text, {.name = "text", .greatest = 1 << 20, .required = true});
}

struct LogParts {
  std::vector<LogPart> parts = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<LogParts> auto& r) {
  visit(r.parts, {.name = "parts", .count = 1'000, .empty = Empty::written});
}

/// A lease whose log a client is following.
struct FollowedLog {
  std::string task_id = {};
  Epoch epoch{};
  std::uint64_t from = 0;

  friend bool operator==(const FollowedLog&, const FollowedLog&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<FollowedLog> auto& r) {
  visit(r.task_id, {.name = "task_id", .required = true});
  visit(r.epoch, {.name = "epoch", .required = true});
  visit(r.from, {.name = "from", .help = "The byte offset to continue from.", .required = true});
}

struct FollowedLogs {
  std::vector<FollowedLog> followed = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<FollowedLogs> auto& r) {
  visit(r.followed, {.name = "followed", .required = true});
}

struct Capabilities {
  double bandwidth_mbps = 0;
  std::uint32_t cpu_cores = 1;
  double memory_gb = 0;  ///< Memory available to tasks.
  bool gpu_available = false;

  friend bool operator==(const Capabilities&, const Capabilities&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Capabilities> auto& r) {
  visit(r.bandwidth_mbps, {.name = "bandwidth_mbps", .greatest = 100'000, .required = true});
  visit(r.cpu_cores, {.name = "cpu_cores", .least = 1, .greatest = 65'536, .required = true});
  visit(r.memory_gb, {.name = "memory_gb",
                      .help = "Memory for tasks, shared by all that run at the same time.",
                      .least = 0.0625,
                      .greatest = 10'000,
                      .required = true});
  visit(r.gpu_available, {.name = "gpu_available", .required = true});
}

/// The owner's thresholds for putting a node into safe mode. Unset values use the defaults.
struct SafetyPolicy {
  std::optional<double> max_temperature_c = {};
  std::optional<double> max_latency_ms = {};
  std::optional<std::uint32_t> max_consecutive_errors = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<SafetyPolicy> auto& r) {
  visit(r.max_temperature_c,
        {.name = "max_temperature_c", .help = "Default: 85.", .greatest = 1'000});
  visit(r.max_latency_ms, {.name = "max_latency_ms", .help = "Default: 5000.", .greatest = 1e9});
  visit(r.max_consecutive_errors, {.name = "max_consecutive_errors",
                                   .help = "Default: 25.",
                                   .least = 1,
                                   .greatest = 1'000'000});
}

/// A node's request to join the mesh.
struct Registration {
  std::string node_id = {};
  std::string region = {};
  std::string node_type = {};
  Capabilities capabilities = {};
  std::uint32_t slots = 1;    ///< How many leases the node may hold.
  std::uint32_t threads = 1;  ///< How many of its leases run concurrently.
  std::map<std::string, std::string> labels = {};
  SafetyPolicy safety_policy = {};
  std::string engine = {};  ///< See wasm::Engine::name.
  std::vector<std::string> features = {};
  bool leaving = false;  ///< The node is shutting down.

  // Coordinators of releases up to 0.3.0 refuse a registration that sets one of these.
  bool ephemeral = false;
  std::string host = {};
  std::optional<std::uint32_t> time_left_sec = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Registration> auto& r) {
  visit(r.node_id, {.name = "node_id",
                    .help = "Required, except with a node's own token.",
                    .least = 1,
                    .greatest = 64});
  visit(r.region, {.name = "region", .least = 1, .greatest = 32, .required = true});
  visit(r.node_type,
        {.name = "node_type", .least = 1, .greatest = 64, .required = true, .schema = "NodeType"});
  visit(r.capabilities, {.name = "capabilities", .required = true, .schema = "Capabilities"});
  visit(r.slots, {.name = "slots",
                  .help = "How many leases the node may hold. Defaults to its number of cores.",
                  .least = 1,
                  .greatest = 4'096});
  visit(r.threads, {.name = "threads",
                    .help = "How many of its leases run at the same time. At most `slots`, which "
                            "is the default. Waiting leases use no memory.",
                    .least = 1,
                    .greatest = 4'096});
  visit(r.labels,
        {.name = "labels", .greatest = 256, .count = 64, .key = 64, .empty = Empty::written});
  visit(r.safety_policy, {.name = "safety_policy", .schema = "SafetyPolicy"});
  visit(r.engine, {.name = "engine",
                   .help = "The name of the node's sandbox engine. It ends in the version of the "
                           "sandbox's rules, such as `/rules-1`. Gas is compared between runs "
                           "under the same rules.",
                   .greatest = 512});
  visit(r.features,
        {.name = "features",
         .help = "The lease features that the node supports, such as `files`. Tasks that need "
                 "other features go to other nodes. With `recall`, a heartbeat may also cancel "
                 "prefetched leases that it lists as `preparing` while all threads are busy.",
         .greatest = 64,
         .count = 64});
  visit(r.leaving, {.name = "leaving",
                    .help = "The node is shutting down. It is `offline` from now on, until it "
                            "registers again or sends a heartbeat. An ephemeral node is removed."});
  visit(r.ephemeral,
        {.name = "ephemeral",
         .help = "The node is removed when it leaves or is lost, and the tasks that it loses use "
                 "no retry. Its first registration needs a join token with `ephemeral`."});
  visit(r.host, {.name = "host",
                 .help = "The machine that it runs on. The replicas of a quorum avoid nodes of one "
                         "owner on the same host.",
                 .greatest = 255,
                 .text = Text::one_line});
  visit(r.time_left_sec,
        {.name = "time_left_sec",
         .help = "In how many seconds the node will hand back the tasks that it has not finished.",
         .greatest = 1e9});
}

}  // namespace vcp::protocol

// SPDX-License-Identifier: Apache-2.0
// Tells launchers and autoscalers how many threads the tasks could use.
#include "demand.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <tuple>
#include <vector>

#include "engine/scheduler_reader.hpp"
#include "gauge_text.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "rest/shared_measurement.hpp"
#include "tasks/routes/filter.hpp"
#include "tasks/statistics.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/node_defaults.hpp"

namespace vcp::rest {

namespace {

/// Submitters choose the labels, so the number of groups and of series needs a limit.
constexpr std::size_t kMaxDemandGroups = 200;

/// Summing more slices than this is no longer a short job.
constexpr std::size_t kMaxQuickSlices = 100;

constexpr Parameter kPoolLabels{"label", TagFilter{}, "A label of the nodes, as KEY=VALUE."};
constexpr Parameter kPoolRegion{"region", param::String{}, "Their region; by default, `default`."};
constexpr Parameter kPoolOwner{"owner", param::String{"Owner", false},
                               "Their owner; by default, `default`."};
constexpr Parameter kPoolType{
    "node_type", param::ChoiceOr<model::NodeType>{model::NodeType::compute}, "Their type."};
constexpr Parameter kPoolGpu{"gpu", param::Flag{}, "Whether they report a GPU."};
constexpr Parameter kPoolBandwidth{
    "bandwidth_mbps",
    param::Integer{.greatest = 100'000, .fallback = node_defaults::kBandwidthMbps},
    "The bandwidth that they report."};
constexpr Parameter kPoolMemory{"memory_mb", param::Integer{.least = 1},
                                "Each node's memory for tasks; by default, enough."};
constexpr Parameter kPoolTime{"time_limit_sec",
                              param::Integer{.least = 1, .greatest = 1'000'000'000},
                              "How long a node lasts; by default, long enough."};
constexpr Parameter kPoolSize{"max_nodes", param::Integer{.least = 1},
                              "The most nodes at a time; by default, enough."};

/// The demand of all tasks with the same needs.
struct DemandGroup {
  model::WantedLabels labels = {};
  std::string constraints = {};
  std::uint64_t memory_mb = 0;
  bool fits_pool = false;
  std::uint64_t threads = 0;
};

template <class Visitor>
void describe(Visitor& visit, const DemandGroup& r) {
  visit(r.labels, model::kWantedLabels);
  visit(r.constraints, {.name = "constraints",
                        .help = "Anything else that the tasks need, such as `require_gpu`."});
  visit(r.memory_mb, {.name = "memory_mb", .help = "The memory of each task."});
  visit(r.fits_pool, {.name = "fits_pool", .help = "Whether the group counts in `threads`."});
  visit(r.threads, {.name = "threads"});
}

struct DemandResponse {
  std::uint64_t waiting = 0;
  std::uint64_t running = 0;
  std::uint64_t min_nodes = 0;
  std::uint64_t held_nodes = 0;
  std::vector<DemandGroup> groups = {};
};

template <class Visitor>
void describe(Visitor& visit, const DemandResponse& r) {
  visit(r.waiting + r.running,
        {.name = "threads",
         .help = "The threads that could be used by the runnable and running tasks that fit the "
                 "pool. Each replica and each rank counts."});
  visit(r.waiting, {.name = "waiting_threads", .help = "Those of them that no node provides yet."});
  visit(r.min_nodes, {.name = "min_nodes",
                      .help = "The fewest nodes that the pool needs for the waiting tasks, however "
                              "many threads each has: gangs and quorums need different nodes."});
  visit(r.held_nodes, {.name = "held_nodes",
                       .help = "The nodes with the pool's labels that take part in running gangs "
                               "and quorums. An autoscaler should keep at least as many."});
  const auto listed = static_cast<std::ptrdiff_t>(std::min(r.groups.size(), kMaxDemandGroups));
  visit(std::vector(r.groups.begin(), r.groups.begin() + listed),
        {.name = "groups",
         .help = "All demand, also that which does not fit the pool, by what the tasks "
                 "need. Only the 200 largest groups are listed, the largest first.",
         .schema = "DemandGroup"});
}

std::string labels_as_text(const model::WantedLabels& labels) {
  std::vector<std::string> words;
  for (const auto& [name, value] : labels) words.push_back(value ? name + "=" + *value : name);
  return fmt::format("{}", fmt::join(words, ","));
}

std::string other_needs_as_text(const scheduler::DemandPart& part) {
  const model::Constraints& wanted = *part.constraints;
  std::vector<std::string> words;
  const auto add_bound = [&words](std::string_view name, const std::optional<double>& bound) {
    if (bound) words.push_back(fmt::format("{}={}", name, *bound));
  };
  if (wanted.require_gpu) words.emplace_back("require_gpu");
  if (!wanted.regions.empty()) {
    words.push_back(fmt::format("regions={}", fmt::join(wanted.regions, "|")));
  }
  if (const auto type = wanted.node_type.value_or(model::NodeType::any);
      type != model::NodeType::any) {
    words.push_back(fmt::format("node_type={}", to_string(type)));
  }
  add_bound("min_health_score", wanted.min_health_score);
  add_bound("min_bandwidth_mbps", wanted.min_bandwidth_mbps);
  add_bound("max_latency_ms", wanted.max_latency_ms);
  add_bound("min_memory_gb", wanted.min_memory_gb);
  if (part.min_time_sec > 0) words.push_back(fmt::format("time_left_sec={}", part.min_time_sec));
  if (part.excludes_owners) words.emplace_back("another_owner");
  return fmt::format("{}", fmt::join(words, ","));
}

DemandResponse summarize_demand(const std::vector<scheduler::Demand>& slices) {
  DemandResponse response;
  std::map<std::tuple<model::WantedLabels, std::string, std::uint64_t, bool>, std::uint64_t> sums;
  for (const scheduler::DemandPart& part : std::views::join(slices)) {
    model::WantedLabels labels = part.constraints->labels;
    std::ranges::sort(labels);
    sums[{std::move(labels), other_needs_as_text(part), part.memory_mb, part.fits_pool}] +=
        part.waiting + part.running;
    if (!part.fits_pool) continue;
    response.waiting += part.waiting;
    response.running += part.running;
    response.held_nodes += part.held_nodes;
    response.min_nodes = std::max(response.min_nodes, part.min_nodes);
  }
  for (const auto& [needs, threads] : sums) {
    const auto& [labels, constraints, memory_mb, fits_pool] = needs;
    response.groups.push_back({labels, constraints, memory_mb, fits_pool, threads});
  }
  std::ranges::sort(response.groups, std::ranges::greater(), &DemandGroup::threads);
  return response;
}

Result<scheduler::PoolOffer> node_pool_of(const Query& query) {
  const auto or_unlimited = [](std::uint64_t given) { return given > 0 ? given : UINT64_MAX; };
  VCP_TRY_ASSIGN(const auto labels, query.all(kPoolLabels));
  VCP_TRY_ASSIGN(const auto region, query.get(kPoolRegion));
  VCP_TRY_ASSIGN(const auto owner, query.get(kPoolOwner));
  VCP_TRY_ASSIGN(const auto type, query.get(kPoolType));
  VCP_TRY_ASSIGN(const bool gpu, query.get(kPoolGpu));
  VCP_TRY_ASSIGN(const auto bandwidth, query.get(kPoolBandwidth));
  VCP_TRY_ASSIGN(const auto memory_mb, query.get(kPoolMemory));
  VCP_TRY_ASSIGN(const auto seconds, query.get(kPoolTime));
  VCP_TRY_ASSIGN(const auto size, query.get(kPoolSize));
  scheduler::PoolOffer pool{.max_nodes = or_unlimited(size)};
  if (seconds > 0) pool.time_limit = std::chrono::seconds(static_cast<std::int64_t>(seconds));
  pool.node.labels.insert(labels.begin(), labels.end());
  pool.node.region = region.value_or(node_defaults::kRegion);
  pool.node.owner = owner.value_or("default");
  pool.node.type = type;
  pool.node.capabilities = {.bandwidth_mbps = static_cast<double>(bandwidth),
                            .memory_gb = static_cast<double>(or_unlimited(memory_mb)) / 1024,
                            .gpu_available = gpu};
  return pool;
}

using DemandText = SharedMeasurement<std::string>::Outcome;

Async<DemandText> measure_demand(SystemState& api, const scheduler::PoolOffer& pool,
                                 std::string (*render)(const DemandResponse&)) {
  VCP_CO_TRY_ASSIGN(auto slices, co_await api.reader.demand(pool));
  const auto finish = [&]() -> DemandText {
    return std::make_shared<const std::string>(render(summarize_demand(std::exchange(slices, {}))));
  };
  // The writer shares this thread, so a large demand is summed and freed on another.
  if (slices.size() == 1) co_return finish();
  if (slices.size() > kMaxQuickSlices) co_return co_await api.pools.slow.run(finish);
  co_return co_await api.pools.quick.run(finish);
}

std::string render_demand(const DemandResponse& summary) {
  return protocol::to_json(summary, Empty::written);
}

Async<Handled> get_demand(SystemState& api, http::Request&, Query query) {
  VCP_CO_TRY_ASSIGN(const auto pool, node_pool_of(query));
  VCP_CO_TRY_ASSIGN(const auto text, co_await measure_demand(api, pool, render_demand));
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  co_return json_response(*text);
}

GaugeLabels series_of(const DemandGroup& group) {
  return {{"labels", labels_as_text(group.labels)},
          {"constraints", group.constraints},
          {"memory_mb", std::to_string(group.memory_mb)}};
}

std::string render_demand_metrics(const DemandResponse& summary) {
  // The series of ordinary tasks always exists, so that a query for it is 0 and not empty.
  std::map<GaugeLabels, double> series;
  series[series_of({.memory_mb = model::Limits().memory_mb})] = 0;
  for (const DemandGroup& group : summary.groups) {
    GaugeLabels labels = series_of(group);
    if (series.size() > kMaxDemandGroups && !series.contains(labels)) {
      labels = series_of({.constraints = "unlisted"});
    }
    series[std::move(labels)] += static_cast<double>(group.threads);
  }
  return gauge_text("vcp_demand_threads",
                    "Threads that runnable and running tasks could use, by what they need of a "
                    "node; groups beyond the 200 largest are summed as unlisted",
                    series);
}

}  // namespace

Async<std::string> demand_metrics(SystemState& api) {
  static const scheduler::PoolOffer kAnyPool;
  DemandText text;
  if (api.statistics.read().active.pending <= kMaxTasksMeasuredAfresh) {
    text = co_await measure_demand(api, kAnyPool, render_demand_metrics);
  } else {
    api.demand_text.refresh(measure_demand(api, kAnyPool, render_demand_metrics));
    text = co_await api.demand_text.latest();
  }
  if (!text) co_return std::string();
  co_return **text;
}

void add_demand_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::system);
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/cluster/demand",
       .roles = kReaders,
       .summary = "How many threads a pool of nodes could put to work",
       .detail = "The parameters describe the pool's nodes, which need not exist yet. Covers all "
                 "owners. Tasks that wait for a predecessor, a back-off or their owner's quota do "
                 "not count.",
       .parameters = {kPoolLabels, kPoolRegion, kPoolOwner, kPoolType, kPoolGpu, kPoolBandwidth,
                      kPoolMemory, kPoolTime, kPoolSize},
       .success = {.schema = "Demand"},
       .handler = get_demand});

  endpoints.define("Demand", response_schema("", DemandResponse{}));
  endpoints.define("DemandGroup", response_schema("", DemandGroup{}));
}

}  // namespace vcp::rest

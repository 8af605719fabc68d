// SPDX-License-Identifier: Apache-2.0
#include "activity.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

namespace vcp::node {
namespace {

constexpr std::string_view kOthers = "(others)";

using nlohmann::ordered_json;

ordered_json with_cost(ordered_json object, const Cost& cost) {
  object["tasks"] = cost.tasks;
  object["time_ms"] = cost.time.count();
  object["gas"] = cost.gas;
  object["last_at"] = to_rfc3339(cost.last);
  return object;
}

ordered_json write_run(const Run& run) {
  ordered_json object{{"task_id", run.task_id},
                      {"owner", run.owner},
                      {"module_id", run.module_id},
                      {"began_at", to_rfc3339(run.began)}};
  if (run.status.empty()) return object;
  object["status"] = run.status;
  return with_cost(std::move(object), run.cost);
}

Time read_time(const nlohmann::json& object, const char* name) {
  return parse_rfc3339(object.value(name, "")).value_or(Time{});
}

Cost read_cost(const nlohmann::json& object) {
  return {.tasks = object.value("tasks", std::uint64_t{0}),
          .time = std::chrono::milliseconds(object.value("time_ms", std::int64_t{0})),
          .gas = object.value("gas", std::uint64_t{0}),
          .last = read_time(object, "last_at")};
}

Run read_run(const nlohmann::json& object) {
  return {.task_id = object.value("task_id", ""),
          .owner = object.value("owner", ""),
          .module_id = object.value("module_id", ""),
          .began = read_time(object, "began_at"),
          .status = object.value("status", ""),
          .cost = read_cost(object)};
}

}  // namespace

void Cost::add(const Cost& other) {
  tasks += other.tasks;
  time += other.time;
  gas = gas > UINT64_MAX - other.gas ? UINT64_MAX : gas + other.gas;
  last = std::max(last, other.last);
}

void Activity::add(Run run) {
  if (!owners.contains(run.owner) && owners.size() >= kMaxOwners) {
    const auto is_older = [](const auto& a, const auto& b) {
      const bool a_stays = a.first == kOthers;
      const bool b_stays = b.first == kOthers;
      return a_stays != b_stays ? b_stays : a.second.last < b.second.last;
    };
    const auto oldest = owners.extract(std::ranges::min_element(owners, is_older));
    owners[std::string(kOthers)].add(oldest.mapped());
  }
  owners[run.owner].add(run.cost);
  latest.push_front(std::move(run));
  if (latest.size() > kMaxLatest) latest.pop_back();
}

std::string Activity::to_json() const {
  ordered_json object{{"node_id", node_id},
                      {"coordinator", coordinator},
                      {"state", state},
                      {"failure", failure},
                      {"since", to_rfc3339(since)},
                      {"owners", ordered_json::array()},
                      {"running", ordered_json::array()},
                      {"latest", ordered_json::array()}};
  for (const auto& [owner, cost] : owners)
    object["owners"].push_back(with_cost({{"owner", owner}}, cost));
  for (const auto& [number, run] : running) object["running"].push_back(write_run(run));
  for (const Run& run : latest) object["latest"].push_back(write_run(run));
  return object.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

Result<Activity> Activity::parse(std::string_view json) try {
  // Unlike ordered_json, this type parses without recursion, however deep a damaged file is.
  const auto object = nlohmann::json::parse(json);
  Activity activity{.node_id = object.value("node_id", ""),
                    .coordinator = object.value("coordinator", ""),
                    .state = object.value("state", ""),
                    .failure = object.value("failure", ""),
                    .since = read_time(object, "since")};
  for (const auto& owner : object.at("owners"))
    activity.owners.emplace(owner.value("owner", ""), read_cost(owner));
  for (const auto& run : object.at("running"))
    activity.running.emplace(activity.running.size(), read_run(run));
  for (const auto& run : object.at("latest")) activity.latest.push_back(read_run(run));
  return activity;
} catch (const nlohmann::json::parse_error& error) {
  return fail(Code::malformed, "malformed JSON at byte " + std::to_string(error.byte - 1));
} catch (const nlohmann::json::exception&) {
  return fail(Code::malformed, "not a node activity record");
}

}  // namespace vcp::node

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
  if (run.stretch) {
    object["stretch"] = {{"from_gas", run.stretch->from_gas},
                         {"gas", run.stretch->gas},
                         {"until_gas", run.stretch->until_gas}};
  }
  if (run.status.empty()) return object;
  object["status"] = run.status;
  return with_cost(std::move(object), run.cost);
}

// A member that is absent or has the wrong type reads as empty, so that it does not cost the node
// its whole history.

std::string text_member(const nlohmann::json& object, std::string_view name) {
  const auto member = object.find(name);
  return member != object.end() && member->is_string() ? member->get<std::string>() : "";
}

std::uint64_t number_member(const nlohmann::json& object, std::string_view name) {
  const auto member = object.find(name);
  return member != object.end() && member->is_number_unsigned() ? member->get<std::uint64_t>() : 0;
}

Time time_member(const nlohmann::json& object, std::string_view name) {
  return parse_rfc3339(text_member(object, name)).value_or(Time{});
}

/// Reads the gas without the default limit that releases before 0.4.0 added for each trap.
std::uint64_t read_gas(const nlohmann::json& object) {
  constexpr std::uint64_t kDefaultLimit = 1'000'000'000'000'000;
  constexpr std::uint64_t kMostGasPerMs = 100'000'000;  // more than one thread can use
  const std::uint64_t gas = number_member(object, "gas");
  const bool is_possible = gas / kMostGasPerMs <= number_member(object, "time_ms");
  return is_possible ? gas : gas % kDefaultLimit;
}

Cost read_cost(const nlohmann::json& object) {
  return {.tasks = number_member(object, "tasks"),
          .time = std::chrono::milliseconds(number_member(object, "time_ms")),
          .gas = read_gas(object),
          .last = time_member(object, "last_at")};
}

std::optional<StretchProgress> read_stretch(const nlohmann::json& run) {
  const auto stretch = run.find("stretch");
  if (stretch == run.end()) return std::nullopt;
  return StretchProgress{.from_gas = number_member(*stretch, "from_gas"),
                         .gas = number_member(*stretch, "gas"),
                         .until_gas = number_member(*stretch, "until_gas")};
}

Run read_run(const nlohmann::json& object) {
  return {.task_id = text_member(object, "task_id"),
          .owner = text_member(object, "owner"),
          .module_id = text_member(object, "module_id"),
          .began = time_member(object, "began_at"),
          .status = text_member(object, "status"),
          .cost = read_cost(object),
          .stretch = read_stretch(object)};
}

}  // namespace

void Cost::add(const Cost& other) {
  tasks += other.tasks;
  time += other.time;
  gas = gas > UINT64_MAX - other.gas ? UINT64_MAX : gas + other.gas;
  last = std::max(last, other.last);
}

unsigned StretchProgress::percent() const {
  if (gas <= from_gas) return 0;
  if (gas >= until_gas) return 100;
  return static_cast<unsigned>(100 * static_cast<double>(gas - from_gas) /
                               static_cast<double>(until_gas - from_gas));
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
                      {"newer_version", newer_version},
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

Result<Activity> Activity::parse(std::string_view json) {
  nlohmann::json object;
  try {
    object = nlohmann::json::parse(json);
  } catch (const nlohmann::json::exception& error) {
    const std::string_view reason = error.what();  // begins with an id in brackets
    return fail(Code::malformed,
                "malformed JSON:" + std::string(reason.substr(reason.find(']') + 1)));
  }
  if (!object.contains("owners") || !object.contains("running") || !object.contains("latest")) {
    return fail(Code::malformed, "not a node activity record");
  }
  Activity activity{.node_id = text_member(object, "node_id"),
                    .coordinator = text_member(object, "coordinator"),
                    .state = text_member(object, "state"),
                    .failure = text_member(object, "failure"),
                    .newer_version = text_member(object, "newer_version"),
                    .since = time_member(object, "since")};
  for (const nlohmann::json& item : object["owners"]) {
    activity.owners.emplace(text_member(item, "owner"), read_cost(item));
  }
  for (const nlohmann::json& item : object["running"]) {
    activity.running.emplace(activity.running.size(), read_run(item));
  }
  for (const nlohmann::json& item : object["latest"]) activity.latest.push_back(read_run(item));
  return activity;
}

}  // namespace vcp::node

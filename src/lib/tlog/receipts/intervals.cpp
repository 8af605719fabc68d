// SPDX-License-Identifier: Apache-2.0
#include "intervals.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

namespace vcp::log {
namespace {

constexpr std::int64_t kVersionWithCheckpoints = 6;
constexpr std::int64_t kVersionWithResumed = 8;
constexpr std::int64_t kIntervalGasPerMb = std::int64_t{1'024} << 20;
constexpr std::int64_t kLargestMemoryMb = 4'096;
constexpr std::array<std::string_view, 8> kCountsOfChecks = {
    "audits", "count", "disputes", "nodes", "outvoted", "owners", "plans", "rerun_omitted"};

/// Returns the number of the last interval. The numbers of a verified receipt are below 2^53.
std::int64_t last_interval(Member checks) { return checks["count"].integer().value_or(0) + 1; }

/// Returns how many intervals `rerun` lists, or -1 if they are out of order or not in the run.
std::int64_t count_rerun(Member checks) {
  if (!checks["rerun"].is(json::Kind::array)) return -1;
  std::int64_t count = 0;
  std::int64_t reached = 0;
  for (const Member& range : checks["rerun"].elements()) {
    const std::int64_t first = range["first"].integer().value_or(0);
    const std::int64_t last = range["last"].integer().value_or(0);
    if (first <= reached || last < first || last > last_interval(checks)) return -1;
    count += last - first + 1;
    reached = last;
  }
  return count;
}

/// Returns whether `resumed` is in exactly the receipts of its version, and is well-formed.
bool is_resumption_consistent(Member receipt) {
  const Member resumed = receipt["resumed"];
  if (resumed.exists() != (receipt["version"].integer() == kVersionWithResumed)) return false;
  if (!resumed.exists()) return true;
  std::int64_t reached = 0;
  for (const Member& each : resumed["intervals"].elements()) {
    const std::int64_t last = each["last"].integer().value_or(0);
    if (last <= reached || each["gas"].integer().value_or(0) < 1) return false;
    reached = last;
  }
  return has_checkpoints(receipt) && !receipt["reused"].exists() &&
         resumed["task_id"].is(json::Kind::string) && resumed["intervals"].is(json::Kind::array) &&
         reached < last_interval(receipt["checkpoints"]);
}

}  // namespace

bool has_checkpoints(Member receipt) { return receipt["checkpoints"].exists(); }

bool are_intervals_consistent(Member receipt, bool is_rechecked) {
  if (!is_resumption_consistent(receipt)) return false;
  const std::int64_t version = receipt["version"].integer().value_or(0);
  const bool is_expected = version > kVersionWithCheckpoints ? has_checkpoints(receipt)
                                                             : version == kVersionWithCheckpoints;
  if (has_checkpoints(receipt) != is_expected ||
      receipt["limits"]["checkpoint_interval"].exists() != is_expected) {
    return false;
  }
  if (!is_expected) return true;
  // A replay of intervals would skip the other ranks, and what a segment hands on.
  if (receipt["size"].integer() != 1 || receipt["clock_ns"].exists()) return false;
  const Member checks = receipt["checkpoints"];
  const auto is_count = [&](std::string_view name) { return checks[name].integer() >= 0; };
  if (!std::ranges::all_of(kCountsOfChecks, is_count)) return false;
  const bool has_votes =
      checks["fewest_votes"].is_null() ||
      (is_count("fewest_votes") && checks["fewest_votes"].integer() <= checks["nodes"].integer());
  const std::int64_t rerun = count_rerun(checks);
  return has_votes && rerun >= 0 && (!is_rechecked || rerun == last_interval(checks)) &&
         !receipt["verification"]["mode"].is_text("proof");
}

bool has_several_plans(Member receipt) {
  return receipt["verification"]["mode"].is_text("auto") &&
         receipt["checkpoints"]["plans"].integer() > 1;
}

bool is_ending_rerun(Member receipt) {
  const Member checks = receipt["checkpoints"];
  const std::vector<Member> ranges = checks["rerun"].elements();
  return !ranges.empty() && ranges.back()["last"].integer() == last_interval(checks);
}

bool has_interval_for(Member checkpoint_gas, Member receipt) {
  if (!has_checkpoints(receipt)) return checkpoint_gas.is_null();
  const std::int64_t memory_mb = receipt["limits"]["memory_mb"].integer().value_or(0);
  if (memory_mb < 1 || memory_mb > kLargestMemoryMb) return false;
  const std::int64_t longest = memory_mb * kIntervalGasPerMb;
  const std::int64_t stretch =
      checkpoint_gas.is_null() ? longest : checkpoint_gas.count().value_or(0);
  if (stretch < 1) return false;
  const std::int64_t intervals = (stretch - 1) / longest + 1;
  return receipt["limits"]["checkpoint_interval"].integer() == stretch / intervals;
}

}  // namespace vcp::log

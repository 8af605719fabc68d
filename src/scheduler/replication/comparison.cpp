// SPDX-License-Identifier: Apache-2.0
#include "comparison.hpp"

#include <algorithm>

namespace vcp::scheduler {
namespace {

/// Returns whether `stopped` hit a limit that `other` may have stayed within. Stack depth is not
/// reported, but gas is, and the gas counts of two engines never differ by a factor of two.
bool met_own_limit(RunView stopped, RunView other, std::uint64_t gas_limit) {
  return stopped.outcome == RunStatus::stack_overflow ||
         (stopped.outcome == RunStatus::out_of_gas && other.result.gas_used > gas_limit / 2);
}

/// Describes the first mismatch, such as "a different out.csv". The lists may differ in length.
std::string first_difference(const TaskFiles& found, const TaskFiles& claimed) {
  const auto alike = [](const TaskFile& a, const TaskFile& b) {
    return a.path == b.path && a.sha256 == b.sha256;
  };
  const auto [here, there] = std::ranges::mismatch(found.list, claimed.list, alike);
  if (here == found.list.end()) {
    return there == claimed.list.end() ? "files of different sizes" : "no " + there->path;
  }
  if (there == claimed.list.end()) return here->path + " as well";
  return here->path == there->path ? "a different " + here->path
                                   : here->path + " where " + there->path + " was claimed";
}

}  // namespace

bool same(RunView a, RunView b) { return a.outcome == b.outcome && a.result.matches(b.result); }

bool engines_may_differ(RunView a, RunView b, std::uint64_t gas_limit) {
  return a.outcome != b.outcome &&
         (met_own_limit(a, b, gas_limit) || met_own_limit(b, a, gas_limit));
}

std::optional<std::string> difference(RunView claimed, RunView found) {
  if (same(claimed, found)) return std::nullopt;
  const TaskResult& there = claimed.result;
  const TaskResult& here = found.result;
  if (claimed.outcome != found.outcome) {
    return "it ended with " + std::string(to_string(found.outcome)) + ", not with " +
           std::string(to_string(claimed.outcome));
  }
  if (there.output_sha256 != here.output_sha256) {
    return "its output is " + here.output_sha256.to_string() + ", not " +
           there.output_sha256.to_string();
  }
  if (there.written && here.written && there.written->sha256 != here.written->sha256) {
    return "it wrote " + first_difference(here.written->files, there.written->files);
  }
  if (there.segment && here.segment && there.segment->clock_ns != here.segment->clock_ns) {
    return "the program's clock reached " + std::to_string(here.segment->clock_ns) + " ns, not " +
           std::to_string(there.segment->clock_ns);
  }
  if (there.exit_code != here.exit_code) {
    return "it exited with " + std::to_string(here.exit_code) + ", not with " +
           std::to_string(there.exit_code);
  }
  return "its result is different";
}

}  // namespace vcp::scheduler

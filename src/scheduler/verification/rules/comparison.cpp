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

bool gas_conflicts(RunView a, RunView b) {
  return same_rules(a.rules, b.rules) && a.result.gas_used != b.result.gas_used;
}

Fault fault_between(RunView a, RunView b, std::uint64_t gas_limit) {
  if (same(a, b)) return gas_conflicts(a, b) ? Fault::wrong : Fault::none;
  if (same_rules(a.rules, b.rules)) return Fault::wrong;
  if (a.outcome != b.outcome &&
      (met_own_limit(a, b, gas_limit) || met_own_limit(b, a, gas_limit))) {
    const bool is_expected =
        depends_on_engine(a.outcome, a.rules) || depends_on_engine(b.outcome, b.rules);
    return is_expected ? Fault::none : Fault::doubt;
  }
  // A program can branch on the bits of a NaN, so these can change any part of a result.
  return a.rules.has_other_nans || b.rules.has_other_nans ? Fault::doubt : Fault::wrong;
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

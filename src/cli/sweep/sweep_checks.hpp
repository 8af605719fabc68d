// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "api/responses.hpp"
#include "sets/set_results.hpp"
#include "sweep.hpp"
#include "tasks/submission.hpp"
#include "vcp/base/result.hpp"

/// Detects sweep settings that are valid but probably unintended.
namespace vcp::cli {

/// Warns about unused parameters, and about placeholders that are not replaced. `app` holds the
/// sweep's settings, and `parameters` may come from any of its tasks. Fails with `invalid` if
/// `verify` was written as a parameter, because the results would then not be verified.
[[nodiscard]] Result<> check_parameter_use(const CLI::App& app, const Submission& pattern,
                                           const Parameters& parameters);

/// Warns about values in `[parameters]` that look like numbers but that programs cannot parse.
void warn_about_odd_numbers(const std::string& name, const std::vector<std::string>& values);

/// Fails with `invalid` if a value contains control characters, which the coordinator rejects.
[[nodiscard]] Result<> check_values(const Parameters& parameters);

/// Fails if a file for results has no folder, or would overwrite one of `inputs`. An earlier result
/// table may be overwritten, since it counts as an input whenever its folder does.
[[nodiscard]] Result<> check_result_file(const std::string& path,
                                         const std::set<std::string>& inputs);

/// Does the same for the tables of a target, whose folder must exist.
[[nodiscard]] Result<> check_target(const SetTarget& target, const std::set<std::string>& inputs);

/// Warns, once per placeholder, if its format rounds different values to the same text, or if it
/// has no format and passes on a whole number with an exponent.
class RoundingCheck {
 public:
  RoundingCheck(const Submission& pattern, const Parameters& parameters);

  void add(const Parameters& parameters, std::uint32_t index);

 private:
  struct Format {
    std::string name = {};
    std::unordered_map<std::string, std::string> value_by_text = {};
    bool warned = false;
  };

  std::map<std::string, Format> by_placeholder_;
  std::set<std::string> unformatted_;  ///< the names that appear without a format
};

/// Looks for tasks that are given the same data and the same random numbers.
class ReplicateCheck {
 public:
  void add(const Submission& task, std::uint32_t index);

  /// Warns about the first such pair of tasks, and returns whether there is one.
  [[nodiscard]] bool warn(const Combinations& all) const;

 private:
  std::unordered_map<std::size_t, std::uint32_t> first_by_hash_;
  std::optional<std::pair<std::uint32_t, std::uint32_t>> twins_;
};

/// Warns if `reuse` gives all tasks the same seed, and the module can draw random numbers. `runs`
/// is the number of tasks for each combination.
void warn_about_shared_seed(const Submission& pattern, const ModuleSummary& module,
                            std::uint32_t tasks, std::uint64_t runs);

/// Warns if the module reads the clock, and nothing lets its replicates differ: it cannot draw
/// random numbers, it is not told its run or index, and its clock does not run.
void warn_about_shared_clock(const Submission& pattern, const ModuleSummary& module,
                             std::uint64_t runs);

}  // namespace vcp::cli

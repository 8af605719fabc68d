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

#include "cli/submission.hpp"
#include "cli/sweep.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

/// Finds what a sweep can run with, but its author probably did not mean.
namespace vcp::cli {

/// Warns of parameters that nothing uses, and of placeholders that are not replaced. `app` has the
/// sweep's settings, and `parameters` are those of any task. Fails with `invalid` if verification
/// was asked for as a parameter, because the results would go unchecked.
[[nodiscard]] Result<> check_parameter_use(const CLI::App& app, const Submission& pattern,
                                           const Parameters& parameters);

/// Warns of values in `[parameters]` that look like numbers, but that programs do not read as such.
void warn_of_odd_numbers(const std::string& name, const std::vector<std::string>& values);

/// Fails with `invalid` if the coordinator would refuse a value for its control characters.
[[nodiscard]] Result<> check_values(const Parameters& parameters);

/// Fails with `invalid` if writing a table of results to `table` would destroy one of `inputs`. An
/// earlier table of results may be replaced, because it is an input whenever its folder is.
[[nodiscard]] Result<> check_not_an_input(const std::string& table,
                                          const std::set<std::string>& inputs);

/// Warns, once for each placeholder, if its format makes different values equal.
class Roundings {
 public:
  Roundings(const Submission& pattern, const Parameters& parameters);

  void add(const Parameters& parameters, std::uint32_t index);

 private:
  struct Format {
    std::string name = {};
    std::unordered_map<std::string, std::string> value_by_text = {};
    bool warned = false;
  };

  std::map<std::string, Format> by_placeholder_;
};

/// Looks for tasks that are given the same data and the same random numbers.
class Replicates {
 public:
  void add(const Submission& task, std::uint32_t index);

  /// Warns of the first such pair, and returns whether there is one.
  [[nodiscard]] bool warn(const Combinations& all) const;

 private:
  std::unordered_map<std::size_t, std::uint32_t> first_by_hash_;
  std::optional<std::pair<std::uint32_t, std::uint32_t>> twins_;
};

/// Warns if `reuse` gives all tasks the same seed, and the module can draw random numbers. `runs`
/// is the number of tasks for each combination.
void warn_of_shared_seed(const Submission& pattern, const json::Value& module, std::uint32_t tasks,
                         std::uint64_t runs);

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tasks/submission.hpp"
#include "vcp/base/result.hpp"

/// Expands one submission into the tasks of a parameter sweep.
namespace vcp::cli {

/// The Cartesian product of parameter lists, with a task for each combination. The last list varies
/// fastest.
class Combinations {
 public:
  /// Fails with `invalid` if `more` additional parameters would exceed the limit for a task.
  [[nodiscard]] Result<> check_room(std::size_t more) const;

  /// Adds a list whose rows each give one value per name. Fails with `invalid` if a name is already
  /// in use, or if there are too many parameters.
  [[nodiscard]] Result<> add(std::vector<std::string> names,
                             std::vector<std::vector<std::string>> rows);

  /// Runs each combination `times` times, numbered by the parameter `run`. If `times` is 1, that
  /// parameter exists only with `always_numbered`.
  void repeat(std::uint64_t times, bool always_numbered = false) {
    repeated_ = times;
    numbered_ = always_numbered || times > 1;
  }

  /// Returns the number of tasks. Fails with `invalid` if it is zero or too large for a set.
  [[nodiscard]] Result<std::uint32_t> count() const;

  [[nodiscard]] Parameters at(std::uint32_t index) const;

 private:
  struct List {
    std::vector<std::string> names;
    std::vector<std::vector<std::string>> rows;
  };

  std::vector<List> lists_;
  std::uint64_t repeated_ = 1;
  bool numbered_ = false;
};

/// Replaces `{name}` with the value of that parameter, and `{index}` with the index. Numbers accept
/// Python-style formats: `{day:03d}`, `{alpha:.2f}`. Fails with `invalid` if the braces contain an
/// unknown name, or if a value does not fit its format.
[[nodiscard]] Result<std::string> fill_in(const std::string& text, const Parameters& parameters,
                                          std::uint32_t index);

/// Replaces the placeholders in everything that is passed to the program, and validates the result.
[[nodiscard]] Result<Submission> fill_in(Submission pattern, const Parameters& parameters,
                                         std::uint32_t index);

/// Returns the members of a submission in which fill_in() replaces placeholders.
[[nodiscard]] std::vector<std::string> templates_of(Submission submission);

struct Placeholders {
  std::vector<std::string> names;     ///< the parameters that the text uses, including `index`
  std::vector<std::string> warnings;  ///< about braces that look like mistakes
  /// The name and full text of each placeholder that has a format.
  std::vector<std::pair<std::string, std::string>> formatted;
};

/// Finds the placeholders that fill_in() would replace in `text`.
[[nodiscard]] Placeholders find_placeholders(std::string_view text, const Parameters& parameters);

/// Returns whether any template of the submission has a placeholder with this name.
[[nodiscard]] bool uses_placeholder(const Submission& pattern, const std::string& name);

}  // namespace vcp::cli

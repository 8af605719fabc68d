// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/submission.hpp"
#include "vcp/base/result.hpp"

/// How one submission becomes many.
namespace vcp::cli {

/// Names with their values.
using Parameters = std::vector<std::pair<std::string, std::string>>;

/// Lists whose every combination is a task. The last one changes fastest.
class Combinations {
 public:
  /// Fails with `invalid` if a task could not have so many more parameters.
  [[nodiscard]] Result<> check_room(std::size_t more) const;

  /// Adds rows whose values belong together. Fails with `invalid` if a name is taken, or if there
  /// are too many.
  [[nodiscard]] Result<> add(std::vector<std::string> names,
                             std::vector<std::vector<std::string>> rows);

  /// So many times each, told apart by the parameter `run`. A single run has that parameter only
  /// with `always_numbered`.
  void repeat(std::uint64_t times, bool always_numbered = false) {
    repeated_ = times;
    numbered_ = always_numbered || times > 1;
  }

  /// How many there are; `invalid` if none or more than a set may have.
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

/// Replaces `{name}` by the value of that parameter, and `{index}` by the index. A number can have
/// a format as in Python: `{day:03d}`, `{alpha:.2f}`. Fails with `invalid` if braces hold the name
/// of something else, or if a value does not suit its format.
[[nodiscard]] Result<std::string> fill_in(const std::string& text, const Parameters& parameters,
                                          std::uint32_t index);

/// Does the same in all that a program is given, and checks the result.
[[nodiscard]] Result<Submission> fill_in(Submission pattern, const Parameters& parameters,
                                         std::uint32_t index);

/// Returns the members of a submission in which fill_in() replaces placeholders.
[[nodiscard]] std::vector<std::string> templates_of(Submission submission);

struct Placeholders {
  std::vector<std::string> names;     ///< of the parameters that the text uses, and `index`
  std::vector<std::string> warnings;  ///< about braces that may have been meant otherwise
  /// The name and the whole placeholder, for those with a format.
  std::vector<std::pair<std::string, std::string>> formatted;
};

/// Finds what fill_in() replaces in a text.
[[nodiscard]] Placeholders find_placeholders(std::string_view text, const Parameters& parameters);

/// "task 7 (alpha=0.1, file=north.csv)".
[[nodiscard]] std::string describe(const Parameters& parameters, std::uint64_t index);

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "arguments.hpp"
#include "vcp/base/result.hpp"

/// Gives values to CLI11's options from sources other than flags.
namespace vcp::config {

using Texts = std::vector<std::string>;

[[nodiscard]] std::unexpected<Error> invalid(std::string_view subject, std::string_view problem);

[[nodiscard]] bool is_integer(const CLI::Option& option);

/// Describes the values that the option accepts, for error messages.
[[nodiscard]] std::string wanted(const CLI::Option& option);

/// Rejects invalid numbers that CLI11 accepts: "nan" and "inf", which no range check excludes;
/// negative unsigned values, which wrap around; and values that are too large, which it clamps.
[[nodiscard]] Result<> check_numbers(const CLI::Option& option, std::string_view subject);

/// Validates, converts and stores the option's values. `subject` names their source in errors.
[[nodiscard]] Result<> assign(CLI::Option& option, const Texts& values, std::string_view subject);

/// The options of an app that are settings, indexed by their snake_case names.
class Settings {
 public:
  explicit Settings(CLI::App& app);

  [[nodiscard]] const std::map<std::string, CLI::Option*>& all() const { return options_; }

  /// Returns the option for a key in the file, or null. The file cannot set `config` itself.
  [[nodiscard]] CLI::Option* find(const std::string& key) const;

  /// Returns "; did you mean …?" if `key` is close to a known key, and "" otherwise.
  [[nodiscard]] std::string suggestion_for(const std::string& key) const;

  /// Returns the path of the configuration file, if one was given.
  [[nodiscard]] std::optional<std::string> file() const;

 private:
  CLI::Option* config_;
  std::map<std::string, CLI::Option*> options_;
};

}  // namespace vcp::config

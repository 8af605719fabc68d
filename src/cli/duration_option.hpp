// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <string>

#include "count_option.hpp"
#include "vcp/config/duration.hpp"

namespace vcp::cli {

/// Returns what is wrong with a duration, or "" if it is valid. Suits the check of an option.
[[nodiscard]] inline std::string duration_problem(const std::string& text) {
  return parse_duration(text) ? "" : "must be a whole number followed by s, m, h or d";
}

/// Adds an option whose value is a number of seconds, or a duration such as 30d.
template <class Seconds>
CLI::Option* add_seconds(CLI::App& app, const std::string& name, Seconds& seconds,
                         const std::string& help) {
  const auto rewrite = [](std::string& text) -> std::string {
    if (const auto duration = parse_duration(text)) {
      text = std::to_string(std::chrono::duration_cast<std::chrono::seconds>(*duration).count());
    }
    if (std::string problem = to_decimal_digits(text, kMaxCount<Seconds>); !problem.empty()) {
      return problem;
    }
    if (std::uint64_t count = 0; CLI::detail::lexical_cast(text, count)) return {};
    return "'" + text + "' must be a whole number of seconds, or one followed by s, m, h or d";
  };
  return app.add_option(name, seconds, help)
      ->type_name("DURATION")
      ->transform(CLI::Validator(rewrite, ""));
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/json.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/config/duration.hpp"

namespace vcp::cli {

/// Puts the options that are declared from now on under a heading in the help.
inline void begin_options(CLI::App& app, const std::string& heading) {
  app.option_defaults()->group(heading);
}

/// Returns the text between two brackets in a type name such as "TEXT:{online,offline}", or "".
/// CLI11 reveals an option's choices and range only there.
inline std::string part_of_type(const CLI::Option& option, char open, char close) {
  const std::string type = option.get_type_name();
  const std::size_t start = type.find(open);
  return start == std::string::npos ? "" : type.substr(start + 1, type.find(close) - start - 1);
}

inline CLI::Option* add_json(CLI::App& app, bool& json, const std::string& help = "print JSON") {
  return app.add_flag("--json", json, help);
}

/// Adds an option that names a file, in which a leading ~ stands for the home directory.
template <class Path>
CLI::Option* add_path(CLI::App& app, const std::string& name, Path& path, const std::string& help) {
  return app.add_option(name, path, help)->type_name("FILE");
}

/// Adds an option that can be given several times, with one value each.
inline CLI::Option* add_repeated(CLI::App& app, const std::string& name,
                                 std::vector<std::string>& values, const std::string& help) {
  return app.add_option(name, values, help)->allow_extra_args(false);
}

/// Adds an option that is set even by an empty value, so that an unset shell variable is noticed.
inline CLI::Option* add_text(CLI::App& app, const std::string& name,
                             std::optional<std::string>& value, const std::string& help) {
  return app.add_option_function<std::string>(
      name, [&value](const std::string& text) { value = text; }, help);
}

/// Adds an option for a number in a range. The help shows its present value as the default.
template <class Number, class Bound>
CLI::Option* add_bounded(CLI::App& app, const std::string& name, Number& number, Bound least,
                         Bound most, const std::string& help) {
  return app.add_option(name, number, help)->check(CLI::Range(least, most))->capture_default_str();
}

/// Rewrites a whole number such as 1e13 in plain digits, or returns an error if it exceeds `most`.
/// Leaves any other text unchanged, so that the option's own conversion refuses it.
inline std::string to_digits(std::string& text, std::uint64_t most) {
  json::Document document;
  const auto value = document.parse(text);
  if (!value || !value->is(json::Kind::number)) return {};
  const auto count = value->as_uint64();
  if (count ? *count > most : std::strtod(text.c_str(), nullptr) >= 0x1p64) {
    return "'" + text + "' is too large";
  }
  if (count) text = std::to_string(*count);
  return {};
}

template <class Count>
inline constexpr std::uint64_t kMaxCount = std::numeric_limits<Count>::max();

template <class Count>
inline constexpr std::uint64_t kMaxCount<std::optional<Count>> = kMaxCount<Count>;

/// Adds an option whose value is a whole number, which may be written like 1e13.
template <class Count>
CLI::Option* add_count(CLI::App& app, const std::string& name, Count& count,
                       const std::string& help) {
  const auto rewrite = [](std::string& text) { return to_digits(text, kMaxCount<Count>); };
  return app.add_option(name, count, help)->transform(CLI::Validator(rewrite, ""));
}

/// Like `to_digits`, for an option with a type name of its own. The parser of settings does not
/// know that such an option is a count, so CLI11 would read 010 as octal and let -1 wrap around.
inline std::string to_decimal_digits(std::string& text, std::uint64_t most) {
  if (text.starts_with('-')) return "'" + text + "' is not a non-negative integer";
  while (text.size() > 1 && text[0] == '0' && is_digit(text[1])) text.erase(0, 1);
  return to_digits(text, most);
}

/// Adds an option for an amount of gas. A TOML file may write it like 1e13 too, which is a float.
inline CLI::Option* add_gas(CLI::App& app, const std::string& name,
                            std::optional<std::uint64_t>& gas, const std::string& help) {
  const auto rewrite = [](std::string& text) {
    if (text.size() > 1 && is_digit(text[0]) &&
        text.find_first_of("smhd") == text.find_first_not_of("0123456789") &&
        !is_digit(text.back())) {
      return "'" + text + "' is a time, but this takes gas: a number of instructions, such as 1e12";
    }
    return to_decimal_digits(text, UINT64_MAX);
  };
  return app.add_option(name, gas, help)->type_name("GAS")->transform(CLI::Validator(rewrite, ""));
}

/// Returns what is wrong with a duration, or "" if it is valid. Suits the check of an option.
[[nodiscard]] inline std::string duration_problem(const std::string& text) {
  return parse_duration(text) ? "" : "must be a whole number followed by s, m, h or d";
}

/// Adds an option for a duration such as 30d, which is kept as text.
inline CLI::Option* add_duration(CLI::App& app, const std::string& name, std::string& duration,
                                 const std::string& help) {
  CLI::Option* const option = app.add_option(name, duration, help)->type_name("DURATION");
  return option->check(duration_problem)->capture_default_str();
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

/// Validates an option whose value becomes a JSON string. JSON cannot carry other bytes than UTF-8,
/// and replacing them would make different values equal.
inline std::string check_utf8(const std::string& value) {
  if (is_utf8(value)) return {};
  return "'" + plain_text(value) +
         "' is not UTF-8; to give a program other bytes, use --input or --file";
}

}  // namespace vcp::cli

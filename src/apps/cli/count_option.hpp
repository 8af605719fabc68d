// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/json.hpp"

namespace vcp::cli {

/// Rewrites a whole number such as 1e13 or 010 in plain digits. Returns any other text unchanged,
/// so that the option's own conversion refuses it.
inline std::string to_digits(const std::string& text) {
  std::string_view number = text;
  if (number.starts_with('+')) number.remove_prefix(1);
  // CLI11 would read a number with a leading zero as octal.
  while (number.size() > 1 && number[0] == '0' && number[1] >= '0' && number[1] <= '9') {
    number.remove_prefix(1);
  }
  json::Document document;
  const auto value = document.parse(number);
  const auto count = value ? value->as_uint64() : std::nullopt;
  return count ? std::to_string(*count) : text;
}

/// Adds an option whose value is a whole number, which may be written like 1e13.
template <class Count>
CLI::Option* add_count(CLI::App& app, const std::string& name, Count& count,
                       const std::string& help) {
  return app.add_option(name, count, help)->transform(to_digits);
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>

#include "vcp/base/json.hpp"

namespace vcp::cli {

/// Rewrites a whole number such as 1e13 in plain digits. Returns any other text unchanged, so that
/// the option's own conversion refuses it.
inline std::string to_digits(const std::string& text) {
  json::Document document;
  const auto value = document.parse(text);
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

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <toml++/toml.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

// Converts TOML values to the texts that flags take.
namespace vcp {

inline constexpr int kMaxJsonNesting = 32;

using TomlEntry = std::pair<std::string, const toml::node*>;

/// Returns a table's entries as they were written. The table itself sorts them by key.
[[nodiscard]] std::vector<TomlEntry> in_file_order(const toml::table& table);

/// Converts a string, number or boolean to text. Returns nullopt for other types.
[[nodiscard]] std::optional<std::string> text_of(const toml::node& node);

/// Converts a value to JSON. A string that is only a placeholder, such as "{alpha}", is written
/// unquoted because it can stand for any type. Returns nullopt if JSON has no such value, or if it
/// is nested too deeply.
[[nodiscard]] std::optional<std::string> json_of(const toml::node& node);

}  // namespace vcp

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "vcp/base/result.hpp"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace vcp {

[[nodiscard]] bool takes_several(const CLI::Option& option);

/// The type of an option's values. `other` is a custom type name, which hides the underlying type.
enum class Kind : std::uint8_t {
  boolean,
  integer,
  natural,
  real,
  text,
  json,
  path,        ///< a path, or something that may be one
  named_path,  ///< PATH or NAME=PATH
  other,
};

[[nodiscard]] Kind kind_of(const CLI::Option& option);

/// Returns whether the option's values are integers or floating-point numbers.
[[nodiscard]] bool is_number(const CLI::Option& option);

/// Rearranges the arguments after the program name so that CLI11 parses them unambiguously:
///
/// - `--flag=` gives an empty value. CLI11 would use the next argument as the value.
/// - Positional arguments go last, after `--`, so that -1 is a number and a file can have the same
///   name as a subcommand.
/// - An option that is declared both as a flag and as a positional ("--argv,ARGS") receives all
///   remaining arguments, each preceded by the flag.
///
/// Fails with `invalid` for an unknown flag or subcommand, and suggests the closest match.
[[nodiscard]] Result<std::vector<std::string>> arrange_arguments(
    const CLI::App& app, const std::vector<std::string>& arguments);

}  // namespace vcp

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json/text.hpp"

/// Reads the data that vcp shares with the Python package, mostly from shared_lists.json.
namespace vcp::cli {

/// Parses the embedded file with this name, which must exist.
[[nodiscard]] Json shared_json(std::string_view name);

/// One of the Python interpreters that clients/python/interpreter/build makes.
struct Interpreter {
  std::string name;
  std::string package;  ///< the package for which this interpreter is the first choice
  std::string advice;   ///< for a program that fails to import that package
  std::optional<std::uint32_t> memory_mb = {};  ///< set if the usual limit is too low
};

[[nodiscard]] const std::vector<Interpreter>& interpreters();

/// Returns the interpreter with this name, or null.
[[nodiscard]] const Interpreter* find_interpreter(std::string_view name);

/// Returns the default memory limit of a program, given by its name or path, unless it is the
/// usual.
[[nodiscard]] std::optional<std::uint32_t> memory_mb_for(std::string_view program);

/// Returns the model that a command of `vcp models` uses by default, or "" if there is none.
[[nodiscard]] std::string default_model(const std::string& command);

/// Returns the patterns of the Python functions that read the clock or the process id.
[[nodiscard]] const std::vector<std::string>& clock_functions();

}  // namespace vcp::cli

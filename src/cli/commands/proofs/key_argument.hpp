// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "commands/command.hpp"

namespace vcp::cli {

/// The file of a verification key, and the hash that such a file of gnark does not record.
struct KeyArgument {
  std::string path;
  std::optional<std::string> hash_to_field;

  /// Adds the positional argument `name`, and --hash-to-field.
  void add_to(CLI::App& verb, const std::string& name);

  /// Returns the key in a form that the functions of zk/files.hpp accept.
  [[nodiscard]] Result<std::string> read(std::size_t max_bytes) const;
};

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/id_kinds.hpp"

namespace vcp::cli {

/// Returns the completion script for "bash", "zsh" or "fish". The script calls `vcp complete`.
[[nodiscard]] std::string_view completion_script(std::string_view shell);

/// A possible completion and its description.
struct Candidate {
  std::string word = {};
  std::string description = {};

  friend bool operator==(const Candidate&, const Candidate&) = default;
};

/// A callback that fetches the ids of one kind from the server.
using ListIds = std::function<std::vector<Candidate>(const IdKind&)>;

/// Returns the completions of the last of `words`: subcommands, flags, values or ids. Returns none
/// where a file name is expected. Applies the global flags among `words` to `app`, so that `list`
/// queries the right server.
[[nodiscard]] std::vector<Candidate> complete(CLI::App& app, const std::vector<std::string>& words,
                                              const ListIds& list);

}  // namespace vcp::cli

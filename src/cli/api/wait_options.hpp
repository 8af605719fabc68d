// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>

#include "session.hpp"

namespace vcp::cli {

/// The options of every command that submits work or waits for it.
struct WaitOptions {
  std::optional<std::uint32_t> timeout_sec;
  std::optional<std::uint32_t> keep_trying_sec;
};

void declare_wait_options(CLI::App& verb, WaitOptions& options);

/// Puts the options into effect. Call it before the command's first request.
void apply_wait_options(Session& session, const WaitOptions& options);

}  // namespace vcp::cli

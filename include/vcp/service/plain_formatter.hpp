// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <spdlog/formatter.h>

#include <memory>

namespace vcp {

/// Wraps `formatter` for logging to standard error. Each message becomes a single line, even if it
/// contains user-supplied text (see plain_text), and is prefixed with its priority if it goes to
/// the journal.
[[nodiscard]] std::unique_ptr<spdlog::formatter> make_plain_formatter(
    std::unique_ptr<spdlog::formatter> formatter);

}  // namespace vcp

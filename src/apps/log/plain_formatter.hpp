// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <spdlog/formatter.h>

#include <memory>

namespace vcp {

/// Wraps `formatter` for a log on standard error. Each message becomes one line, whatever names and
/// texts of users are in it (see plain_text), and has its priority if it goes to the journal.
[[nodiscard]] std::unique_ptr<spdlog::formatter> make_plain_formatter(
    std::unique_ptr<spdlog::formatter> formatter);

}  // namespace vcp

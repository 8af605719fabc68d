// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <spdlog/formatter.h>

#include <memory>

namespace vcp::daemon {

/// Returns a formatter that writes one JSON object per line, with `time`, `level` and `message`.
/// Known name=value pairs in the message are added as members too.
[[nodiscard]] std::unique_ptr<spdlog::formatter> make_json_formatter();

}  // namespace vcp::daemon

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "settings.hpp"
#include "vcp/base/result.hpp"

namespace vcp::daemon {

/// Removes a default port, with which no browser's origin would match. Returns what is wrong, or
/// "".
[[nodiscard]] std::string tidy_origin(std::string& text);

/// Gives a bucket's URL the form in which it is recorded. Returns what is wrong, or "".
[[nodiscard]] std::string tidy_bucket(std::string& text);

/// Parses HOST:PORT, where HOST is localhost or an IP address, which may be in brackets.
[[nodiscard]] Result<std::pair<std::string, std::uint16_t>> parse_listen(const std::string& listen);

/// Describes the wrong settings with which a mesh can still be served. Earlier releases ran with
/// them, so a start only warns of them, and --check-config refuses them.
[[nodiscard]] std::vector<std::string> tolerated_mistakes(const Settings& settings);

}  // namespace vcp::daemon

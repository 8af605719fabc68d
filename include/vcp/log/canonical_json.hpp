// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

namespace vcp::log {

/// Converts JSON to the canonical form of RFC 8785: no white space, members sorted by their UTF-16
/// names, and minimal escaping. Numbers must be integers below 2^53, as in receipts; any other
/// number fails with `invalid` and its JSON pointer. A text is canonical if this returns it
/// unchanged.
[[nodiscard]] Result<std::string> canonical_json(json::Value value);

/// Parses `text` and converts it to canonical form. Fails with `malformed` if it is not JSON.
[[nodiscard]] Result<std::string> canonical_json(std::string_view text);

}  // namespace vcp::log

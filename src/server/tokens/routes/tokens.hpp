// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "records/records.hpp"

namespace vcp::rest {

/// Renders a token, with its secret unless that is empty.
[[nodiscard]] std::string render_token(const server::Token& token, std::string_view secret = {});

}  // namespace vcp::rest

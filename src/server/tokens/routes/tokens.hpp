// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "engine/coordinator.hpp"
#include "records/records.hpp"

namespace vcp::rest {

/// Renders a token, with its secret unless that is empty.
[[nodiscard]] std::string render_token(const server::Token& token, std::string_view secret = {});

/// Creates the administrator's token when the server first starts. Its record is durable before the
/// secret is returned.
[[nodiscard]] Async<Result<std::string>> make_admin_token(const server::Core& core);

}  // namespace vcp::rest

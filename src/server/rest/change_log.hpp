// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "vcp/http/message.hpp"

namespace vcp::rest {

/// Logs a change made by a request, such as "node garage was removed", and who sent it. `what` must
/// not contain free text from the client, which could imitate the fields that identify the sender.
void log_change(const http::Request& request, std::string_view what);

}  // namespace vcp::rest

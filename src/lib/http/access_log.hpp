// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "vcp/http/message.hpp"
#include "vcp/http/route.hpp"

namespace vcp::http {

/// Logs one line for a finished request. The level is `info` for server errors, traced requests and
/// requests that unexpectedly took a second or more, and `debug` otherwise. The line omits the
/// query and the headers, so it cannot leak a token.
void log_access(const Request& request, std::string_view method, const Route* route,
                unsigned status, double seconds);

/// Logs an exception thrown by a handler.
void log_exception(const Request& request, std::string_view what);

}  // namespace vcp::http

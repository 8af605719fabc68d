// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "vcp/http/message.hpp"

namespace vcp::http {

/// Appends the headers that let pages from `origins` read the response (Fetch standard, section
/// 3.3), or for OPTIONS the preflight headers. Does nothing if `origins` is empty.
void append_cors_fields(std::string& fields, const std::vector<std::string>& origins,
                        const Request& request);

}  // namespace vcp::http

// SPDX-License-Identifier: Apache-2.0
#include "change_log.hpp"

#include "vcp/base/logging.hpp"

namespace vcp::rest {

void log_change(const http::Request& request, std::string_view what) {
  const http::Principal& who = request.principal;
  spdlog::info("{} by={} owner={} token_id={} peer={} request_id={}", what, to_string(who.role),
               who.owner, who.token_id ? who.token_id->to_string() : "none", request.peer,
               request.request_id);
}

}  // namespace vcp::rest

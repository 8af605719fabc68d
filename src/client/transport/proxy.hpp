// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/base/system/environment.hpp"
#include "vcp/client/url.hpp"

namespace vcp::client {

/// The proxy to use for a server.
struct Proxy {
  std::string url = {};            ///< the variable's value; empty if there is no proxy
  std::string_view variable = {};  ///< the name of the environment variable
};

/// Returns the proxy set in `http_proxy` (for http) or `https_proxy` (for https), or failing that
/// in `all_proxy`, in lower or upper case. A local server is reached only through a local proxy,
/// because a remote proxy would look for the server on its own machine. libcurl handles NO_PROXY.
[[nodiscard]] Proxy find_proxy(const Url& server, const Environment& environment);

/// Returns the message for an error response from the proxy that is set in `variable`.
[[nodiscard]] std::string proxy_error_message(std::string_view variable, unsigned status);

}  // namespace vcp::client

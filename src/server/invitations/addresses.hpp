// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace vcp::server {

/// Returns the IPv4 addresses of this machine's running interfaces, except loopback. Those of the
/// interface with the default route come first, ahead of the bridges of containers and the like.
[[nodiscard]] std::vector<std::string> network_addresses();

/// Returns the URLs under which other machines can reach a server whose own URL is `url`, such as
/// "https://0.0.0.0:8443". A wildcard stands for each of `addresses`, and loopback for nothing.
[[nodiscard]] std::vector<std::string> reachable_urls(std::string_view url,
                                                      const std::vector<std::string>& addresses);

}  // namespace vcp::server

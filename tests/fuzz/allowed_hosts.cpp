// SPDX-License-Identifier: Apache-2.0
// Reads the first line as an entry of a list of allowed hosts, and the rest as a URL. An admitted
// URL is put together again for libcurl, and must keep its port and path. Nothing is sent.
#include "vcp/client/allowed_hosts.hpp"

#include <array>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::size_t line = text.find('\n');
  const std::array entries{std::string(text.substr(0, line))};
  const auto hosts = vcp::client::AllowedHosts::parse(entries);
  if (!hosts || line == std::string_view::npos) return 0;
  for (const char* scheme : {"", "http://"}) {
    const auto url = hosts->admit(std::string(scheme).append(text.substr(line + 1)));
    if (!url) continue;
    if (!url->path.starts_with('/') || url->path.contains('\n')) std::abort();
    const auto address = vcp::client::parse_ip_address(url->host);
    if (address && !hosts->may_connect(*url, *address)) std::abort();
    const auto again = hosts->admit(url->origin() + url->path);
    if (again && (again->port != url->port || again->path != url->path)) std::abort();
  }
  return 0;
}

// SPDX-License-Identifier: Apache-2.0
#include "proxy.hpp"

#include <arpa/inet.h>

#include <array>

#include "url_parts.hpp"

namespace vcp::client {

namespace {

/// Returns the host in `[SCHEME://][USER[:PASSWORD]@]HOST[:PORT][/]`.
std::string host_of(const std::string& proxy) {
  return UrlParts(proxy, CURLU_GUESS_SCHEME | CURLU_NON_SUPPORT_SCHEME).host();
}

bool is_this_machine(const std::string& host) {
  in_addr address{};
  if (::inet_pton(AF_INET, host.c_str(), &address) == 1) return host.starts_with("127.");
  return host == "localhost" || host.ends_with(".localhost") || host == "::1";
}

}  // namespace

Proxy find_proxy(const Url& server, const Environment& environment) {
  using Names = std::array<const char*, 4>;
  Names names = {"http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY"};
  if (server.tls) names = {"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"};
  // Under CGI, a request's "Proxy" header sets HTTP_PROXY, so ignore it (CVE-2016-5385).
  if (environment("REQUEST_METHOD") != nullptr && !server.tls) names[1] = names[0];
  for (const char* name : names) {
    const char* value = environment(name);
    if (value == nullptr || *value == '\0') continue;
    if (is_this_machine(server.host) && !is_this_machine(host_of(value))) return {};
    return {.url = value, .variable = name};
  }
  return {};
}

std::string proxy_error_message(std::string_view variable, unsigned status) {
  const std::string proxy = "the proxy set in " + std::string(variable) + " ";
  if (status != 407) return proxy + "responded with " + std::to_string(status);
  return proxy + "requires a user name and password: http://USER:PASSWORD@HOST:PORT";
}

}  // namespace vcp::client

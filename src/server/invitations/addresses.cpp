// SPDX-License-Identifier: Apache-2.0
#include "addresses.hpp"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <bit>
#include <cstddef>
#include <fstream>
#include <limits>
#include <memory>

namespace vcp::server {

namespace {

/// Returns the name of the interface that has the default route, or "" if none has.
std::string default_interface() {
  std::ifstream routes("/proc/self/net/route");
  for (std::string name, destination; routes >> name >> destination;) {
    if (destination == "00000000") return name;
    routes.ignore(std::numeric_limits<std::streamsize>::max(), '\n');
  }
  return {};
}

bool leads_to_other_machines(const ifaddrs& interface) {
  return interface.ifa_addr != nullptr && interface.ifa_addr->sa_family == AF_INET &&
         (interface.ifa_flags & (IFF_RUNNING | IFF_LOOPBACK)) == IFF_RUNNING;
}

std::string address_of(const ifaddrs& interface) {
  const auto address = std::bit_cast<sockaddr_in>(*interface.ifa_addr);
  std::array<char, INET_ADDRSTRLEN> text{};
  ::inet_ntop(AF_INET, &address.sin_addr, text.data(), text.size());
  return text.data();
}

}  // namespace

std::vector<std::string> network_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> list(first, &::freeifaddrs);
  const std::string preferred = default_interface();
  std::vector<std::string> addresses;
  std::vector<std::string> others;
  for (const ifaddrs* at = first; at != nullptr; at = at->ifa_next) {
    if (!leads_to_other_machines(*at)) continue;
    (at->ifa_name == preferred ? addresses : others).push_back(address_of(*at));
  }
  addresses.insert(addresses.end(), others.begin(), others.end());
  return addresses;
}

std::vector<std::string> reachable_urls(std::string_view url,
                                        const std::vector<std::string>& addresses) {
  const std::size_t slashes = url.find("://");
  if (slashes == std::string_view::npos) return {};
  const std::string_view scheme = url.substr(0, slashes + 3);
  const std::string_view rest = url.substr(scheme.size());
  for (const std::string_view loopback : {"127.", "[::1]", "localhost:"}) {
    if (rest.starts_with(loopback)) return {};
  }
  if (!rest.starts_with("0.0.0.0:") && !rest.starts_with("[::]:")) return {std::string(url)};
  std::vector<std::string> urls;
  for (const std::string& address : addresses) {
    urls.push_back(std::string(scheme).append(address).append(rest.substr(rest.rfind(':'))));
  }
  return urls;
}

}  // namespace vcp::server

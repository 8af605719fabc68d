// SPDX-License-Identifier: Apache-2.0
#include "server_names.hpp"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <memory>

#include "vcp/base/text/ascii.hpp"

namespace vcp::daemon {
namespace {

/// Keeps the handshake small on a host of many containers.
constexpr std::size_t kMaxAddresses = 200;

constexpr std::size_t kMaxDnsNameBytes = 253;
constexpr std::size_t kMaxDnsLabelBytes = 63;

bool is_dns_label(std::string_view label) {
  const auto is_allowed = [](char c) { return is_alpha(c) || is_digit(c) || c == '-'; };
  return !label.empty() && label.size() <= kMaxDnsLabelBytes && !label.starts_with('-') &&
         !label.ends_with('-') && std::ranges::all_of(label, is_allowed);
}

/// Follows RFC 1123, section 2.1. Browsers reject a whole certificate for one invalid name.
bool is_dns_name(std::string_view name) {
  if (name.size() > kMaxDnsNameBytes) return false;
  for (std::size_t dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.')) {
    if (!is_dns_label(name.substr(0, dot))) return false;
    name.remove_prefix(dot + 1);
  }
  return is_dns_label(name) && !std::ranges::all_of(name, is_digit);
}

std::string address_text(int family, const void* address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(family, address, text.data(), text.size());
  return text.data();
}

}  // namespace

bool ServerNames::add(std::string_view name) {
  const std::string text = lower_case(name);
  for (const int family : {AF_INET, AF_INET6}) {
    in6_addr address{};
    if (::inet_pton(family, text.c_str(), &address) != 1) continue;
    addresses.insert(address_text(family, &address));
    return true;
  }
  if (!is_dns_name(text)) return false;
  hosts.insert(text);
  return true;
}

bool ServerNames::add_separate(std::string_view name) {
  if (!is_dns_name(name)) return false;
  separate.insert(lower_case(name));
  return add(name);
}

std::optional<std::string> ServerNames::find_below(const std::string& host) const {
  const std::string suffix = '.' + host;
  for (const std::string& other : hosts) {
    if (other.ends_with(suffix)) return other;
  }
  return std::nullopt;
}

void ServerNames::add_host_name() {
  std::array<char, kMaxDnsNameBytes + 2> buffer{};
  if (::gethostname(buffer.data(), buffer.size() - 1) != 0) return;
  const std::string name = buffer.data();
  const std::string first_label = name.substr(0, name.find('.'));
  for (const std::string& form : {name, first_label, first_label + ".local"}) add(form);
}

bool ServerNames::add_machine_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return false;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> list(first, &::freeifaddrs);
  for (const ifaddrs* at = first; at != nullptr && addresses.size() < kMaxAddresses;
       at = at->ifa_next) {
    const int family = at->ifa_addr == nullptr ? AF_UNSPEC : at->ifa_addr->sa_family;
    if (family == AF_INET) {
      const in_addr& address = reinterpret_cast<const sockaddr_in*>(at->ifa_addr)->sin_addr;
      addresses.insert(address_text(family, &address));
    } else if (family == AF_INET6) {
      const in6_addr& address = reinterpret_cast<const sockaddr_in6*>(at->ifa_addr)->sin6_addr;
      // A link-local address needs a zone, which a URL cannot have.
      if (!IN6_IS_ADDR_LINKLOCAL(&address)) addresses.insert(address_text(family, &address));
    }
  }
  return true;
}

}  // namespace vcp::daemon

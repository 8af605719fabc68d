// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/allowed_hosts.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::client {

namespace {

constexpr IpAddress kMappedIpv4{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
constexpr unsigned kIpv4Offset = 12;
constexpr unsigned kIpAddressBits = 128;

bool is_in_networks(const IpAddress& address, std::initializer_list<std::string_view> networks) {
  return std::ranges::any_of(networks, [&address](std::string_view network) {
    return IpNetwork::parse(network).value().contains(address);
  });
}

bool is_name_pattern(std::string_view text) {
  if (text == "*") return true;
  if (text.starts_with("*.")) text.remove_prefix(2);
  const auto is_allowed = [](char c) {
    return is_alpha(c) || is_digit(c) || std::string_view("-._").contains(c);
  };
  // Without a letter in its last label, the text is a mistyped address.
  return !text.starts_with('.') && std::ranges::all_of(text, is_allowed) &&
         std::ranges::any_of(text.substr(text.rfind('.') + 1), is_alpha);
}

Result<Url> parse_url_with_target(std::string_view text) {
  if (!std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f && c != '#'; })) {
    return fail(Code::invalid,
                "a URL cannot have a fragment, spaces or characters outside ASCII; percent-encode "
                "them");
  }
  const std::size_t scheme = std::min(text.find("://"), text.size());
  const std::string_view origin = text.substr(0, text.find_first_of("/?", scheme + 3));
  if (origin.contains('@')) return fail(Code::invalid, "a URL cannot have a user or a password");
  VCP_TRY_ASSIGN(Url url, parse_url(origin));
  const std::string_view target = text.substr(origin.size());
  url.host = lower_case(url.host);
  url.path = std::string(target.starts_with('/') ? "" : "/").append(target);
  return url;
}

}  // namespace

std::optional<IpAddress> parse_ip_address(const std::string& text) {
  if (text.contains('\0')) return std::nullopt;
  IpAddress address = kMappedIpv4;
  if (::inet_pton(AF_INET, text.c_str(), &address[kIpv4Offset]) == 1) return address;
  if (::inet_pton(AF_INET6, text.c_str(), address.data()) == 1) return address;
  return std::nullopt;
}

bool is_public(const IpAddress& address) {
  // NAT64 (RFC 6052) forwards to the IPv4 address in the last four bytes.
  if (is_in_networks(address, {"0.0.0.0/0", "64:ff9b::/96"})) {
    IpAddress ipv4 = address;
    std::copy_n(kMappedIpv4.begin(), kIpv4Offset, ipv4.begin());
    return !is_in_networks(
        ipv4, {"0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16",
               "172.16.0.0/12", "192.0.0.0/24", "192.0.2.0/24", "192.88.99.0/24", "192.168.0.0/16",
               "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3"});
  }
  // Global unicast includes documentation ranges, and tunnels that lead to any IPv4 address.
  return is_in_networks(address, {"2000::/3"}) &&
         !is_in_networks(address, {"2001::/23", "2001:db8::/32", "2002::/16", "3fff::/20"});
}

Reach reach_of(const IpAddress& address) {
  if (is_public(address)) return Reach::internet;
  if (is_in_networks(address, {"127.0.0.0/8", "::1"})) return Reach::loopback;
  // Most clouds have their metadata service at a link-local address, but not all.
  if (is_in_networks(address, {"100.100.100.200", "fd00:ec2::/32", "fd20:ce::254"}))
    return Reach::special;
  const bool is_private = is_in_networks(
      address, {"10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"});
  return is_private ? Reach::private_network : Reach::special;
}

// --- IpNetwork

std::optional<IpNetwork> IpNetwork::parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  const auto address = parse_ip_address(std::string(text.substr(0, slash)));
  if (!address) return std::nullopt;
  if (slash == std::string_view::npos) return IpNetwork{.first = *address, .bits = kIpAddressBits};
  const auto given = parse_number<std::uint16_t>(text.substr(slash + 1));
  const unsigned implied = text.contains(':') ? 0 : 8 * kIpv4Offset;
  if (!given || implied + *given > kIpAddressBits) return std::nullopt;
  return IpNetwork{.first = *address, .bits = implied + *given};
}

bool IpNetwork::contains(const IpAddress& address) const {
  const unsigned whole = bits / 8;
  return std::equal(first.begin(), first.begin() + whole, address.begin()) &&
         (bits % 8 == 0 || (first[whole] ^ address[whole]) >> (8 - bits % 8) == 0);
}

// --- AllowedHosts

Result<AllowedHosts> AllowedHosts::parse(std::span<const std::string> entries) {
  AllowedHosts hosts;
  for (const std::string& entry : entries) {
    std::optional<Rule> rule = parse_rule(entry);
    if (!rule) {
      return fail(Code::invalid, "'" + entry +
                                     "' is not a name, *.DOMAIN, *, an address or a network, with "
                                     "an optional :PORT");
    }
    // This name always stands for the loopback addresses (RFC 6761, section 6.3).
    if (rule->name == "localhost") {
      hosts.rules_.push_back({.network = IpNetwork::parse("127.0.0.1"), .port = rule->port});
      hosts.rules_.push_back({.network = IpNetwork::parse("::1"), .port = rule->port});
    }
    hosts.rules_.push_back(std::move(*rule));
  }
  return hosts;
}

std::optional<AllowedHosts::Rule> AllowedHosts::parse_rule(std::string_view text) {
  Rule rule;
  if (text.contains("]:") || std::ranges::count(text, ':') == 1) {
    const std::size_t colon = text.rfind(':');
    rule.port = parse_number<std::uint16_t>(text.substr(colon + 1));
    if (rule.port.value_or(0) == 0) return std::nullopt;
    text = text.substr(0, colon);
  }
  const bool has_brackets = text.starts_with('[') && text.ends_with(']');
  rule.network = IpNetwork::parse(has_brackets ? text.substr(1, text.size() - 2) : text);
  if (rule.network) return rule;
  if (!is_name_pattern(text)) return std::nullopt;
  rule.name = lower_case(text);
  return rule;
}

Result<Url> AllowedHosts::admit(std::string_view text) const {
  VCP_TRY_ASSIGN(Url url, parse_url_with_target(text));
  const std::optional<IpAddress> address = parse_ip_address(url.host);
  if (address && lists_address(*address, url.port)) return url;
  if (lists_name(url.host, url.port) && (!address || is_public(*address))) return url;
  return fail(Code::forbidden, url.authority() + " is not an allowed host");
}

bool AllowedHosts::may_connect(const Url& url, const IpAddress& address) const {
  return is_public(address) || lists_address(address, url.port);
}

bool AllowedHosts::lists_name(std::string_view name, std::uint16_t port) const {
  return std::ranges::any_of(rules_, [&](const Rule& rule) {
    if (rule.network || rule.port.value_or(port) != port) return false;
    const std::string_view pattern = rule.name;
    return pattern.starts_with('*') ? name.ends_with(pattern.substr(1)) : name == pattern;
  });
}

bool AllowedHosts::lists_address(const IpAddress& address, std::uint16_t port) const {
  return std::ranges::any_of(rules_, [&](const Rule& rule) {
    return rule.network && rule.port.value_or(port) == port && rule.network->contains(address);
  });
}

}  // namespace vcp::client

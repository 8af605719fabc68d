// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/client/url.hpp"

namespace vcp::client {

/// An IPv6 address, or an IPv4 address in its mapped form (RFC 4291, section 2.5.5.2).
using IpAddress = std::array<std::uint8_t, 16>;

[[nodiscard]] std::optional<IpAddress> parse_ip_address(const std::string& text);

/// Returns whether the address belongs to a host on the internet, unlike loopback, private,
/// link-local, multicast and reserved addresses.
[[nodiscard]] bool is_public(const IpAddress& address);

/// Where an address leads.
enum class Reach : std::uint8_t {
  internet,
  private_network,
  loopback,
  special,  ///< link-local, multicast and reserved addresses, and the metadata services of clouds
};

[[nodiscard]] Reach reach_of(const IpAddress& address);

/// The addresses that begin with the same `bits` as `first`.
struct IpNetwork {
  IpAddress first = {};
  unsigned bits = 0;

  /// Parses ADDRESS or ADDRESS/BITS.
  [[nodiscard]] static std::optional<IpNetwork> parse(std::string_view text);

  [[nodiscard]] bool contains(const IpAddress& address) const;
};

/// Decides which URLs a server may call on behalf of its users. It resolves no names and opens no
/// connections; GuardedHttp applies its decisions.
class AllowedHosts {
 public:
  /// Parses a list whose entries are a name, `*.DOMAIN`, `*`, an address or a network, each with an
  /// optional `:PORT`. With a port, IPv6 goes in brackets. Fails with `invalid`.
  [[nodiscard]] static Result<AllowedHosts> parse(std::span<const std::string> entries);

  /// Parses a URL, keeping its path and query unchanged in `Url::path`. Fails with `invalid` if it
  /// is malformed, and with `forbidden` if its host is not allowed.
  [[nodiscard]] Result<Url> admit(std::string_view text) const;

  /// Returns whether an admitted URL may be called at an address that its host resolved to. An
  /// address that is not public must be listed itself, because the owner of a name can point it
  /// anywhere.
  [[nodiscard]] bool may_connect(const Url& url, const IpAddress& address) const;

 private:
  struct Rule {
    std::string name = {};  ///< in lower case, and empty for a network
    std::optional<IpNetwork> network = {};
    std::optional<std::uint16_t> port = {};
  };

  [[nodiscard]] static std::optional<Rule> parse_rule(std::string_view text);
  [[nodiscard]] bool lists_name(std::string_view name, std::uint16_t port) const;
  [[nodiscard]] bool lists_address(const IpAddress& address, std::uint16_t port) const;

  std::vector<Rule> rules_;
};

}  // namespace vcp::client

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::client {

/// A server's address.
struct Url {
  bool tls = false;
  std::string host = {};  ///< a name or an address; IPv6 without brackets
  std::uint16_t port = 80;
  std::string path = {};  ///< prefix of all API paths: "" or "/prefix"

  friend bool operator==(const Url&, const Url&) = default;

  /// Returns the value of the Host header, which omits a default port.
  [[nodiscard]] std::string authority() const;

  /// Returns the scheme and authority, such as `https://vcp.example.org`.
  [[nodiscard]] std::string origin() const;
};

/// Parses `http://HOST[:PORT][/PATH]` or `https://…`. Fails with `invalid` for anything else,
/// including URLs with user information, a query or a fragment.
[[nodiscard]] Result<Url> parse_url(std::string_view text);

/// Parses one URL, or several separated by commas, for coordinators that share a mesh.
[[nodiscard]] Result<std::vector<Url>> parse_urls(std::string_view text);

/// Percent-encodes all but the unreserved characters of RFC 3986,
/// section 2.3. Suitable for path segments and query values.
[[nodiscard]] std::string percent_encode(std::string_view text);

}  // namespace vcp::client

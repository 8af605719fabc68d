// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::store {

/// The location of one database server. Empty members use libpq's defaults.
struct Endpoint {
  std::string host;     ///< a name, an address, or the directory of a socket
  std::string address;  ///< numeric; empty for a socket or an unresolved name
  std::string port;

  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

/// A database URL, or the equivalent in libpq's `key=value` form. Errors and messages from this
/// class never contain the password, even if a typo has moved it into another part of the URL.
class DatabaseUrl {
 public:
  /// Parses `text`. Fails with `invalid` if it is malformed.
  [[nodiscard]] static Result<DatabaseUrl> parse(const std::string& text);

  /// Returns the servers named by the URL, a service file or the environment, in order.
  [[nodiscard]] const std::vector<Endpoint>& endpoints() const { return endpoints_; }

  /// Returns a libpq connection string for a single server.
  [[nodiscard]] std::string connection_string(const Endpoint& endpoint) const;

  /// Returns a connection error message, reduced to its cause if it might quote the password.
  [[nodiscard]] std::string printable(std::string_view message) const;

 private:
  std::string parameters_;  // in the `key=value` form
  std::vector<Endpoint> endpoints_;
  bool may_be_misread_ = false;
};

}  // namespace vcp::store

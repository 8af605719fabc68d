// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::store {

/// A place where the database may be. Empty members have libpq's defaults.
struct Endpoint {
  std::string host;     ///< a name, an address, or the directory of a socket
  std::string address;  ///< numeric; empty for a socket, and until the name is resolved
  std::string port;

  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

/// The URL of a database, or libpq's `key=value` form of it. No error or message that comes from
/// here contains the password, wherever a typing error has put it.
class DatabaseUrl {
 public:
  /// Fails with `invalid`.
  [[nodiscard]] static Result<DatabaseUrl> parse(const std::string& text);

  /// The servers named by the URL, a service file or the environment, in their order.
  [[nodiscard]] const std::vector<Endpoint>& endpoints() const { return endpoints_; }

  /// Returns libpq's connection string for just that server.
  [[nodiscard]] std::string connection_string(const Endpoint& endpoint) const;

  /// Returns a message about a failed connection, or only its cause if it might quote the password.
  [[nodiscard]] std::string printable(std::string_view message) const;

 private:
  std::string parameters_;  // in the `key=value` form
  std::vector<Endpoint> endpoints_;
  bool may_be_misread_ = false;
};

}  // namespace vcp::store

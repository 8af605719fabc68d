// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace vcp::daemon {

/// The names that a server's certificate carries.
struct ServerNames {
  std::set<std::string> hosts = {};  ///< DNS names in lower case
  std::set<std::string> addresses = {};
  /// The names in `hosts` that each get their own certificate. A client rejects a certificate with
  /// any name that its copy of the authority's certificate does not permit.
  std::set<std::string> separate = {};

  friend bool operator==(const ServerNames&, const ServerNames&) = default;

  /// Adds a DNS name or an IP address. Returns false, and adds nothing, if it is neither.
  bool add(std::string_view name);

  /// Adds a separate DNS name. Returns false, and adds nothing, if it is no DNS name.
  bool add_separate(std::string_view name);

  /// Returns one of the hosts that is in the domain `host`, such as a.example.org for example.org.
  [[nodiscard]] std::optional<std::string> find_below(const std::string& host) const;

  /// Adds the machine's host name: in full, without its domain, and as multicast DNS has it.
  void add_host_name();

  /// Adds the addresses of the machine's interfaces. Returns false if they cannot be listed.
  [[nodiscard]] bool add_machine_addresses();
};

}  // namespace vcp::daemon

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "vcp/client/allowed_hosts.hpp"

namespace vcp::node {

/// Which buckets a node downloads from. It gets all other content through its coordinator.
enum class Buckets : std::uint8_t {
  none,
  public_only,
  nearby,  ///< public ones, and private or loopback ones if the coordinator is of the same kind
  any,     ///< public, private and loopback ones, and all behind a proxy
};

/// Decides where a node may connect for a URL that its coordinator has chosen. Without it, any
/// coordinator could send requests into the private networks of its nodes.
class BucketRule {
 public:
  explicit BucketRule(Buckets allowed) : allowed_(allowed) {}

  [[nodiscard]] bool allows_some() const { return allowed_ != Buckets::none; }

  /// Notes an address of the coordinator. It is of a kind only while all its addresses have been,
  /// because its operator can add any address to its name.
  void note_coordinator(const std::optional<client::IpAddress>& address);

  /// Returns whether a bucket may be at this address, which is unknown behind a proxy.
  [[nodiscard]] bool allows(const std::optional<client::IpAddress>& address) const;

 private:
  Buckets allowed_;
  std::optional<client::Reach> coordinator_;
};

}  // namespace vcp::node

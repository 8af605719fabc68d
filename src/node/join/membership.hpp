// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "program/settings.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/client/api.hpp"
#include "vcp/model/protocol/invitation.hpp"

namespace vcp::node {

/// The requests with which a machine joins a mesh and leaves it. Each blocks, and is repeated a few
/// times while the coordinator is unreachable.
class Membership {
 public:
  /// Takes the coordinator's address, and whom to trust, from the settings.
  [[nodiscard]] static Result<std::unique_ptr<Membership>> open(const Settings& settings);

  [[nodiscard]] Result<protocol::InvitationTerms> inspect(const std::string& secret);

  /// Registers a new node, and returns its token. A second call with the same `key` and name does
  /// not use the invitation again.
  [[nodiscard]] Result<std::string> redeem(const std::string& secret,
                                           const Registration& registration, std::string_view key);

  /// Returns whether the coordinator still accepts a node's token.
  [[nodiscard]] Result<bool> accepts(const std::string& token);

  [[nodiscard]] Result<protocol::Departure> leave(const std::string& node_id,
                                                  const std::string& token);

 private:
  Membership() = default;

  [[nodiscard]] Result<std::string> call(client::Request request, const std::string& token);

  asio::io_context io_{1};
  SystemRandom random_;
  std::unique_ptr<client::Http> http_;
};

}  // namespace vcp::node

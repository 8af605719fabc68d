// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"

namespace vcp::node {

/// The files in which a node stores its identity. They are in its data directory, readable only by
/// its user:
///
/// - `node.id`: the node's name, which stays the same if the host is renamed;
/// - `node.token`: the node's own token, once it has one;
/// - `authority`: the fingerprint of the mesh's authority, if the node trusts only that one;
/// - `registration.nonce`: exists from just before the first registration until the node has a
///   token. That registration's Idempotency-Key is derived from it, so if the response is lost,
///   even in a crash, a retry gets the same response instead of a conflict.
class Identity {
 public:
  [[nodiscard]] static Result<Identity> open(std::filesystem::path data_dir);

  /// Returns the node's token, or an empty string if it has none yet.
  [[nodiscard]] const std::string& token() const { return token_; }

  /// Returns the node's name: `given`, the stored name or `host`, in order of preference. Returns
  /// an empty string if only the coordinator knows which node the token belongs to. Fails with
  /// `invalid` if the node has a token and `given` differs from the stored name.
  [[nodiscard]] Result<std::string> name(const std::string& given, const std::string& host) const;

  [[nodiscard]] Result<> save_name(const std::string& name);

  /// Deletes the stored name, after it turned out to belong to another node.
  void forget_name();

  /// Writes the token durably and deletes the nonce.
  [[nodiscard]] Result<> save_token(std::string token);

  /// Returns the stored fingerprint, if there is one.
  [[nodiscard]] const std::optional<Digest>& authority() const { return authority_; }

  [[nodiscard]] Result<> save_authority(const Digest& fingerprint);

  /// Returns the Idempotency-Key for a registration. The same body gets the same key until a token
  /// is saved.
  [[nodiscard]] Result<std::string> registration_key(std::string_view body, Random& random);

 private:
  explicit Identity(std::filesystem::path data_dir) : data_dir_(std::move(data_dir)) {}

  std::filesystem::path data_dir_;
  std::string name_;
  std::string token_;
  std::string nonce_;
  std::optional<Digest> authority_;
};

}  // namespace vcp::node

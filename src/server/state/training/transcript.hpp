// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "records/training/records.hpp"

namespace vcp::server {

/// The messages of a secure job's current attempt. Each `job` below is that job, after it has
/// started. Clients repeat every check that protects them; those here protect the round.
class SecureTranscript {
 public:
  using Messages = std::map<std::string, SecureMessage>;  ///< by client

  [[nodiscard]] const Messages& of(SecureStep step) const {
    return steps_[std::to_underlying(step)];
  }
  [[nodiscard]] const auto& steps() const { return steps_; }
  [[nodiscard]] bool contains(const SecureMessage& message) const;

  void add(const SecureMessage& message);

  /// Returns whether the client may take the current step and has not yet done so.
  [[nodiscard]] bool awaits(const FlJob& job, const std::string& client) const;
  [[nodiscard]] std::vector<std::string> awaited(const FlJob& job) const;

  /// Fails with `conflict` if the message is not awaited, and with `invalid` if it is malformed or
  /// not signed by its client.
  [[nodiscard]] Result<> check(const FlJob& job, const SecureMessage& message) const;

  /// Returns the messages that an awaited client needs for the current step.
  [[nodiscard]] std::vector<SecureMessage> needed_by(const FlJob& job,
                                                     const std::string& client) const;

  /// Combines the revealed shares, of which there must be enough.
  [[nodiscard]] fl::Unmasking unmasking(const FlJob& job, const fl::PrivacyPlan* plan) const;

  /// Returns what the clients uploaded in an attempt that only evaluates.
  [[nodiscard]] fl::MaskedTotals masked_totals() const;

 private:
  [[nodiscard]] bool is_well_formed(const FlJob& job, std::string_view body) const;

  std::array<Messages, kSecureSteps.size()> steps_;
};

/// Returns the bytes that a client signs for a message in the job's current attempt.
[[nodiscard]] std::string signed_bytes(const FlJob& job, const SecureMessage& message);

/// The keys of a job's messages in Table::meta begin with this prefix.
[[nodiscard]] std::string secure_message_prefix(const FlJobId& job);
[[nodiscard]] std::string secure_message_key(const FlJobId& job, const SecureMessage& message);

[[nodiscard]] std::string encode(const SecureMessage& message);
[[nodiscard]] Result<SecureMessage> decode_secure_message(std::string_view bytes);

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "engine/command.hpp"
#include "records/training/records.hpp"

namespace vcp::server {

/// Accepts a client's message in a secure job, unless the same one was accepted already.
struct AcceptSecureMessage {
  FlJobId id;
  std::uint64_t attempt;
  SecureMessage message;
  std::optional<StoredFile> file = {};  ///< the masked update; must be pinned
  double record_epsilon = 0;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

/// Fails with `conflict` unless the job is secure and has its first model.
[[nodiscard]] Result<> check_has_charter(const FlJob& job);

/// Fails with `conflict` unless the job takes messages for this attempt now.
[[nodiscard]] Result<> check_attempt(const FlJob& job, std::uint64_t attempt);

}  // namespace vcp::server

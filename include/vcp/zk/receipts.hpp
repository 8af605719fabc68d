// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>
#include <string>

#include "vcp/base/result.hpp"

namespace vcp::zk {

/// The published verifiers for Groth16 receipts from RISC Zero
/// and SP1, with their keys, as listed in docs/reference/proof-formats.md.
/// Each key is prepared when it is first used. Thread-safe.
///
/// Withdrawn releases, which accepted false proofs, are refused unless
/// they are allowed by name: "risc0 2.0", "risc0 2.1", "sp1 6.0".
class ReceiptVerifiers {
 public:
  /// Creates the verifiers. Fails with `invalid` if a name is not that of a withdrawn release.
  [[nodiscard]] static Result<std::shared_ptr<const ReceiptVerifiers>> make(
      std::span<const std::string> allowed_withdrawn = {});

  ~ReceiptVerifiers();
  ReceiptVerifiers(const ReceiptVerifiers&) = delete;
  ReceiptVerifiers& operator=(const ReceiptVerifiers&) = delete;

  struct State;
  [[nodiscard]] const State& state() const { return *state_; }

 private:
  explicit ReceiptVerifiers(std::unique_ptr<const State> state);

  std::unique_ptr<const State> state_;
};

}  // namespace vcp::zk

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "vcp/zk/circuit.hpp"

namespace vcp::zk {

/// How a release turns the output of a program into public signals.
enum class SignalLayout : std::uint8_t {
  risc0,   ///< five signals: control root (two), claim (two), control id
  sp1_v2,  ///< two signals: program key, hash of the public values
  sp1_v6,  ///< five signals: those of sp1_v2, exit code, root of the recursion keys, nonce
};

/// A released receipt verifier. All binary values are in hexadecimal.
struct ReceiptRelease {
  std::string_view versions;  ///< as in the names that `ReceiptVerifiers` accepts
  Format zkvm;
  SignalLayout layout;
  std::string_view selector;
  std::string_view withdrawn;  ///< why the release was withdrawn; empty if it was not
  std::string_view key;        ///< compressed: arkworks format for RISC Zero, gnark for SP1
  std::string_view root;       ///< RISC Zero's control root, SP1's vk root
  std::string_view control_id = {};
};

/// Returns all known releases. The latest release of each zkVM comes last.
[[nodiscard]] std::span<const ReceiptRelease> receipt_releases();

}  // namespace vcp::zk

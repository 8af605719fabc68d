// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "formats/zkvm/receipts.hpp"
#include "groth16/commitments.hpp"
#include "vcp/zk/circuit.hpp"

namespace vcp::zk {

/// A zkVM program and the verifiers for its receipts.
struct ZkvmProgram {
  Program program;
  std::shared_ptr<const ReceiptVerifiers> verifiers;
};

struct Circuit::State {
  Digest id = {};
  Format format;
  std::string canonical;
  std::variant<PreparedKey, ZkvmProgram> proves;
  bool is_development = false;
  std::vector<CommitmentKey> commitments = {};
  HashToField hash = HashToField::gnark_default;
};

struct Presentation::Committed {
  Circuit circuit;
  Commitments commitments;
  HashedCommitments hashed;  ///< with the circuit's hash
};

}  // namespace vcp::zk

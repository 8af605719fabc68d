// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "vcp/zk/circuit.hpp"
#include "vcp/zk/receipts.hpp"

namespace vcp::zk {

/// A zkVM program, identified by its RISC Zero image id or SP1 program verifying key.
struct Program {
  Format zkvm;
  std::string id;  ///< 32 bytes
};

/// Parses a seal, which consists of a release's selector, any extra words, and a proof. The seal
/// claims that the program succeeded with `output` (RISC Zero's journal or SP1's public values).
[[nodiscard]] Presentation read_receipt(const ReceiptVerifiers& verifiers, const Program& program,
                                        std::string_view seal, std::string_view output);

/// Returns true if the seal begins with the selector of a known release of this zkVM.
[[nodiscard]] bool has_selector_of(Format zkvm, std::string_view seal);

/// Returns true if the seal has the size of some release, or is from development mode.
[[nodiscard]] bool has_size_of_seal(std::string_view seal);

/// Returns the number of public signals in the latest release of a zkVM.
[[nodiscard]] std::size_t latest_public_signals(Format zkvm);

}  // namespace vcp::zk

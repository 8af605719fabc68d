// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "api/session.hpp"
#include "commitments.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// A compiled circuit that has been read from NAME.json and NAME.zkey.
struct LocalCircuit {
  const std::string& name;
  const Manifest& manifest;
  const std::string& zkey;
  const std::string& key;  ///< the verification key in `zkey`
};

/// Registers the circuit, uploads the files that the server lacks, and returns the circuit's id.
///
/// If the server has a different witness generator for the key, one of the two is wrong. The
/// server's copy is replaced only if the local files can prove the input `signals`.
[[nodiscard]] Result<std::string> register_circuit(Session& session, const LocalCircuit& circuit,
                                                   std::string_view signals);

/// Returns a message saying that NAME.zkey does not match the other files, and how to fix that.
[[nodiscard]] std::string wrong_key_advice(const std::string& name);

}  // namespace vcp::cli

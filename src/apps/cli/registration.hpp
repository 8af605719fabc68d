// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "cli/commitments.hpp"
#include "cli/session.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// A compiled circuit that has been read from NAME.json and NAME.zkey.
struct LocalCircuit {
  const std::string& name;
  const Manifest& manifest;
  const std::string& zkey;
  const std::string& key;  ///< the verification key in `zkey`
};

/// Registers the circuit, gives it the files that the server lacks, and returns its id.
///
/// If the server has another witness generator for the key, one of the two is a mistake. The
/// server's is replaced only if this machine can prove the input `signals` with the local files.
[[nodiscard]] Result<std::string> register_circuit(Session& session, const LocalCircuit& circuit,
                                                   std::string_view signals);

/// Says that NAME.zkey does not fit the other files of the circuit, and what to do about it.
[[nodiscard]] std::string wrong_key_advice(const std::string& name);

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/wasm2r1cs/call.hpp"
#include "vcp/zk/field.hpp"

// Reads user-supplied salts and detects common mistakes with them.

namespace vcp::cli {

/// `--salt` and `--salt-file`, of which at most one is given.
struct SaltArguments {
  std::optional<std::string> number = {};
  std::optional<std::string> file = {};

  [[nodiscard]] bool are_given() const { return number || file; }
};

/// A call in the text form that wasm2r1cs::Call::read() accepts.
struct CallText {
  std::string args = {};
  std::string input = {};
};

/// A salt as the user gave it, not yet checked.
struct GivenSalt {
  std::string source;  ///< the salt's name in messages
  std::string salt;
  std::string file = {};              ///< empty for `--salt`
  std::string commitment = {};        ///< empty unless the file has one
  std::optional<CallText> call = {};  ///< the call that the file says the salt was made for

  /// Returns whether the salt came without a commitment or call to check it against.
  [[nodiscard]] bool is_bare() const { return commitment.empty() && !call; }
};

/// Reads the salt for a call of `function`. Returns nullopt if none was given.
[[nodiscard]] Result<std::optional<GivenSalt>> read_given_salt(
    const SaltArguments& arguments, const wasm2r1cs::ProvedFunction& function);

/// Validates and returns the salt for a call. Fails if the call has no private arguments, if it
/// does not open the commitment in the salt file, or if a nearby file shows that the number is
/// really a commitment. Warns if the salt was made for other private arguments.
[[nodiscard]] Result<zk::Fr> check_salt(const GivenSalt& given,
                                        const wasm2r1cs::ProvedFunction& function,
                                        const wasm2r1cs::Call& call);

/// Warns if `inputs` are the input signals of a compiled function and have a guessable salt.
void warn_if_weak_salt(std::string_view inputs);

}  // namespace vcp::cli

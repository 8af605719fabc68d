// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/circuit/call.hpp"
#include "vcp/zk/field.hpp"

// Reads the salts that users give, and notices the usual mistakes with them.

namespace vcp::cli {

/// `--salt` and `--salt-file`, of which at most one is given.
struct SaltArguments {
  std::optional<std::string> number = {};
  std::optional<std::string> file = {};

  [[nodiscard]] bool are_given() const { return number || file; }
};

/// A call as circuit::Call::read() takes it.
struct CallText {
  std::string args = {};
  std::string input = {};
};

/// A salt as the user gave it, not yet checked.
struct GivenSalt {
  std::string source;  ///< how messages name it
  std::string salt;
  std::string file = {};              ///< empty for `--salt`
  std::string commitment = {};        ///< empty unless the file has one
  std::optional<CallText> call = {};  ///< the call that the file says the salt was made for

  /// Whether nothing came with the salt that it could be checked against.
  [[nodiscard]] bool is_bare() const { return commitment.empty() && !call; }
};

/// Reads the salt for a call of `function`; nothing if none is given.
[[nodiscard]] Result<std::optional<GivenSalt>> read_given_salt(
    const SaltArguments& arguments, const circuit::ProvedFunction& function);

/// Returns the salt for a call. Fails if the call has no private arguments, if it does not open the
/// commitment in the salt's file, or if a file nearby has the number as a commitment. Warns if the
/// salt was made for other private arguments.
[[nodiscard]] Result<zk::Fr> check_salt(const GivenSalt& given,
                                        const circuit::ProvedFunction& function,
                                        const circuit::Call& call);

/// Warns if these are the input signals of a compiled function, and their salt can be guessed.
void warn_of_weak_salt(std::string_view inputs);

}  // namespace vcp::cli

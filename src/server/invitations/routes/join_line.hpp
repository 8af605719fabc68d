// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/client/token.hpp"

namespace vcp::rest {

struct JoinInstructions {
  client::Token invitation = {};
  std::vector<std::string> urls = {};  ///< at least one
  std::optional<Digest> script = {};   ///< the hash of install.sh, if it has programs to offer
  bool as_service = false;
};

/// Returns the shell command that makes a machine a node. Without a script, it runs a vcp-node that
/// is already installed.
///
/// The secret is in a variable, which other users cannot list. `sudo` can be put in front of the
/// command, and flags at its end reach `vcp-node join`. It still works after a mail program has
/// wrapped it at 72 to 80 columns.
[[nodiscard]] std::string join_line(const JoinInstructions& instructions);

}  // namespace vcp::rest

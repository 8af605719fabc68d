// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

namespace vcp::rest {

/// A shell script, embedded in the executable at build time.
struct EmbeddedScript {
  std::string_view name;
  std::string_view content;
};

/// Returns one script: deploy/install.sh.
[[nodiscard]] std::span<const EmbeddedScript> embedded_scripts();

}  // namespace vcp::rest

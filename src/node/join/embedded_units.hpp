// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

namespace vcp::node {

/// A systemd unit, embedded in the executable at build time.
struct EmbeddedUnit {
  std::string_view name;
  std::string_view content;
};

/// Returns one unit: deploy/systemd/vcp-node.service.
[[nodiscard]] std::span<const EmbeddedUnit> embedded_units();

}  // namespace vcp::node

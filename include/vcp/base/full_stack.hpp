// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "vcp/base/run_status.hpp"

namespace vcp {

/// How the detail of a `node_error` begins if the native stack filled up before the counted call
/// depth was reached. Nodes send this text and the coordinator stores it, so it must not change.
inline constexpr std::string_view kFullStackDetail = "this machine's stack of ";

/// Returns whether a run filled the native stack. A program with large frames can do so on every
/// machine, so this alone says nothing about the node.
[[nodiscard]] constexpr bool is_full_stack(RunStatus status, std::string_view detail) {
  return status == RunStatus::node_error && detail.starts_with(kFullStackDetail);
}

}  // namespace vcp

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "vcp/model/node.hpp"
#include "vcp/model/task.hpp"

namespace vcp::rest {

/// Returns a `checkpoint_gas` that fits the lifetimes of an unfinished task's nodes, if they end
/// before it can reach a checkpoint. This is only advice: no decision depends on it.
[[nodiscard]] std::optional<std::uint64_t> advised_checkpoint_gas(
    const model::Task& task, const std::vector<model::NodePtr>& nodes);

}  // namespace vcp::rest

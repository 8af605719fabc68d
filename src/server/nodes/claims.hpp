// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "state/services.hpp"
#include "vcp/base/result.hpp"
#include "vcp/model/protocol/report.hpp"
#include "vcp/model/task.hpp"

/// The rules for what a node may report about a stretch.
namespace vcp::server {

/// Checks that a report's status, checkpoints and state size fit together and suit the task. Fails
/// with `invalid`, naming the offending member. The scheduler judges the checkpoints themselves.
[[nodiscard]] Result<> check_claim(const model::Task& task, const protocol::Report& report);

/// Fails with `no_space` unless the owner's quota has room for a state, or the final files, of this
/// size. They count in place of the task's earlier states, which they are about to supersede or
/// refute. `unjudged` further bytes are left out; see `fits_if_refuted`.
[[nodiscard]] Result<> check_room_for_stretch(const Views& views, const model::Task& task,
                                              std::uint64_t size, std::uint64_t unjudged);

}  // namespace vcp::server

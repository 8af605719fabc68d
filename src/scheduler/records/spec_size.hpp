// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Estimates the size in bytes of a task's file list, in memory or in a lease.
[[nodiscard]] std::uint64_t file_list_bytes(const TaskSpec& spec);

/// Estimates the size in bytes of the potentially large members of a lease, before JSON escaping.
[[nodiscard]] std::uint64_t lease_bytes(const TaskSpec& spec);

}  // namespace vcp::scheduler

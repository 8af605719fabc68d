// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/mesh/task_spec.hpp"

namespace vcp::mesh {

/// Estimates the bytes that a task's list of files takes, in memory or in a lease.
[[nodiscard]] std::uint64_t file_list_bytes(const TaskSpec& spec);

/// Estimates the bytes of those members of a lease that can be large, before JSON escapes them.
[[nodiscard]] std::uint64_t lease_bytes(const TaskSpec& spec);

}  // namespace vcp::mesh

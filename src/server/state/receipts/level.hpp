// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/log/receipt_check.hpp"
#include "vcp/model/task.hpp"

namespace vcp::server {

/// Returns the level that a checker finds in the receipt of a completed task, without its links.
[[nodiscard]] log::Assurance verification_level(const model::Task& task);

/// Returns whether any rank was accepted with fewer matching results than the quorum requires.
[[nodiscard]] bool accepted_adaptively(const model::Task& task);

}  // namespace vcp::server

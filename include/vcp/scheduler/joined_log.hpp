// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/kept_log.hpp"

namespace vcp::scheduler {

/// Returns one log after the other, within the limit of a single one.
[[nodiscard]] KeptLog joined(KeptLog first, const KeptLog& second);

}  // namespace vcp::scheduler

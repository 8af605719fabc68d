// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <iosfwd>

#include "vcp/base/result.hpp"

namespace vcp {

/// Flushes standard output. Fails with `io` and the reason if any output was lost, so that
/// truncated output is not mistaken for complete output.
[[nodiscard]] Result<> finish_output(std::ostream& out);

}  // namespace vcp

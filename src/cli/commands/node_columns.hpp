// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/print.hpp"

namespace vcp::cli {

/// Returns the columns of the node table.
[[nodiscard]] Columns node_columns();

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/check.hpp"

namespace vcp::scheduler {

/// Adds `step`, which is 1 or -1, to a counter that must never become negative.
template <class Counter>
void adjust(Counter& counter, int step) {
  VCP_CHECK(step > 0 || counter > 0);
  counter = step > 0 ? counter + 1 : counter - 1;
}

}  // namespace vcp::scheduler

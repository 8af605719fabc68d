// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "check.hpp"
#include "state/services.hpp"
#include "vcp/base/random.hpp"

namespace vcp::server {

/// A check that has not begun, and the rows that it is to run.
struct DrawnCheck {
  Check check;
  std::vector<TaskId> rows = {};
};

/// Draws the rows of a check in one pass over its stage. Every selected row that the coordinator
/// has not run has the same chance.
class RowDraw {
 public:
  /// `check` names the stage, its owner and the options.
  RowDraw(const Views& views, Random& random, Check check)
      : views_(views), random_(random), drawn_{std::move(check)} {}

  void add(const model::Task& row);

  /// Fails with `invalid` if no completed row is selected, or if too many are.
  [[nodiscard]] Result<DrawnCheck> finish() &&;

 private:
  void note_sources(const model::Task& row);

  const Views& views_;
  BufferedRandom random_;
  DrawnCheck drawn_;
};

}  // namespace vcp::server

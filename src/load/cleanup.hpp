// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "target.hpp"

namespace vcp::load {

/// The things that a run may have created, even if their responses never came. Each carries the
/// run's random id, so that nobody else's can be mistaken for them.
struct Footprint {
  std::string run_id;
  bool has_tasks = false;
  std::string module_id = {};
  std::uint64_t nodes = 0;

  /// Returns the name of the run's nodes, with a place for their number.
  [[nodiscard]] std::string node_name() const {
    return "load-" + run_id + "-" + std::string(Prepared::kNumber);
  }

  /// Returns how to find these things, as clauses that each begin with a semicolon.
  [[nodiscard]] std::string describe() const;
};

/// Cancels and deletes the tasks, and deletes the module and the nodes. An error says what is left.
[[nodiscard]] Result<> clean_up(Target& target, Footprint footprint);

}  // namespace vcp::load

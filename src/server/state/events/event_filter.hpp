// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "records/keys.hpp"
#include "records/records.hpp"

namespace vcp::server {

/// Selects events for a reader.
struct EventFilter {
  std::optional<std::string> owner = {};  ///< applies to tasks and rounds; unset for all
  bool tasks = true;
  bool nodes = true;
  bool rounds = true;
  bool probations = false;  ///< only on request, because older clients do not know the type
  std::span<const TaskId> task_ids = {};  ///< sorted; empty for all tasks

  // These need a task's record. Events do not carry a task's set and tags, because every
  // submission would then pay for storing them.
  std::optional<model::SetId> set = {};
  std::vector<Tag> tags = {};

  [[nodiscard]] bool needs_records() const { return set || !tags.empty(); }

  [[nodiscard]] bool admits(const Event& event) const;
  [[nodiscard]] bool admits_record(const model::TaskSpec& spec) const;
};

}  // namespace vcp::server

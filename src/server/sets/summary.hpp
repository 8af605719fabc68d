// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "state/receipts/level.hpp"
#include "state/services.hpp"

namespace vcp::server {

/// The sum of what the tasks of a set report.
struct SetSummary {
  std::array<std::uint32_t, std::to_underlying(log::Assurance::proof) + 1> levels = {};
  std::map<std::string_view, std::uint32_t> requested = {};
  std::map<std::string_view, std::uint32_t> failures = {};
  std::uint32_t reused = 0;
  std::uint32_t repaired = 0;
  std::uint32_t memory_refused = 0;
  std::uint32_t quorum_not_drawn = 0;
  std::uint32_t development_key = 0;
  std::uint32_t disputed = 0;
  std::uint32_t resumable = 0;
  std::uint64_t attempts = 0;
  std::uint64_t gas_used = 0;
  std::uint64_t execution_time_ms = 0;
  std::optional<TaskId> first_waiting = {};

  void add(const Views& views, const model::Task& row);
};

/// Returns whether a program succeeded although it was refused memory. Considers every accepted
/// result, of one rank or of all, because some may be from older nodes.
[[nodiscard]] bool was_memory_refused(const model::Task& task,
                                      std::optional<std::uint32_t> rank = {});

}  // namespace vcp::server

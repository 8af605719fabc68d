// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine/command.hpp"
#include "state/services.hpp"

/// Keeps retention from deleting the stages of a repair that is in progress. Each stage has a
/// stored mark, because retention runs at once after a restart, before any client is back.
namespace vcp::server {

/// A mark lapses after this time, so a repair that was abandoned holds nothing for long.
inline constexpr Duration kKeptForRepair = std::chrono::minutes(10);

/// Marks the stages or renews their marks, or removes the marks if they are no longer needed.
struct KeepForRepair {
  std::span<const Stage> stages;  ///< The sender keeps them until the command has run.
  bool is_needed = true;

  [[nodiscard]] Result<bool> run(Transaction& transaction) const;
};

/// Returns whether a set, or a task outside sets, has a mark that is valid at `time`. Blocks on
/// disk I/O, unless no node was ever caught.
[[nodiscard]] bool is_kept_for_repair(const Views& views, const model::WorkId& stage, Time time);

[[nodiscard]] Result<> erase_lapsed_keeping(Transaction& transaction);

/// Returns a warning if the repaired stages may count as more than `limit` tasks, so that retention
/// would delete some of them once their marks have lapsed. Blocks on disk I/O.
[[nodiscard]] Result<std::optional<std::string>> warn_of_retention(const Views& views,
                                                                   std::span<const Stage> stages,
                                                                   std::uint64_t limit);

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "doubts.hpp"

/// Decides which results to repair. A *round* of repair tries each doubtful result once. It takes
/// several steps, since a stage can run again only after its sources have been settled. A
/// round's progress is not stored: each step reads from the tasks what has happened since it began.
namespace vcp::server {

struct RepairRound {
  const Clock& clock;
  Time began;
  Time step_began;
  bool renews_files = false;  ///< A task that read a changed result runs with the new files.
};

/// The numbers of results, by what a round has done to them.
struct RepairCounts {
  std::uint64_t changed = 0;
  std::uint64_t unchanged = 0;
  std::uint64_t failed = 0;
  std::uint64_t left = 0;
  std::uint64_t running = 0;

  void add(const RepairCounts& more);
};

template <class Visitor>
void describe(Visitor& visit, const RepairCounts& r) {
  visit(r.changed, {.name = "changed", .help = "Results that were replaced by different ones."});
  visit(r.unchanged, {.name = "unchanged", .help = "Results that were confirmed."});
  visit(r.failed, {.name = "failed", .help = "Repairs that failed or were cancelled."});
  visit(r.left, {.name = "left", .help = "Results that are still suspect or have suspect inputs."});
  visit(r.running > 0 ? &r.running : nullptr,
        {.name = "running",
         .help = "The repairs for which the next step waits. The other counts are then 0.",
         .empty = Empty::left_out});
}

struct RepairedStage {
  Stage stage = {};
  model::WorkId current = {};
  RepairCounts counts = {};
  std::optional<std::string> refusal = {};
  model::WorkId awaited = {};  ///< A repair that is running, if any.
};

template <class Visitor>
void describe(Visitor& visit, const RepairedStage& r) {
  describe(visit, r.stage);
  visit(r.current, {.name = "retry_id",
                    .help = "The stage that has the results now. It differs from `id` for a "
                            "repaired task outside a set, and for a repaired run in segments."});
  describe(visit, r.counts);
  visit(r.refusal, {.name = "refusal", .help = "Why some results could not be repaired."});
}

struct RepairReport {
  RepairCounts counts = {};
  std::vector<RepairedStage> stages = {};
  std::optional<std::string> warning = {};
  std::vector<Stage> kept = {};  ///< The stages that the round keeps from retention.
};

template <class Visitor>
void describe(Visitor& visit, const RepairReport& r) {
  describe(visit, r.counts);
  visit(r.stages, {.name = "stages", .schema = "RepairedStage"});
  visit(r.warning, {.name = "warning",
                    .help = "Only in the first response: the repaired stages may exceed the number "
                            "of ended tasks that the coordinator keeps.",
                    .empty = Empty::left_out});
}

inline constexpr FieldSpec kRepairReportField{.name = "repair",
                                              .help = "Only from a retry with `suspect`.",
                                              .empty = Empty::left_out,
                                              .schema = "RepairReport"};

/// Returns whether repairs have refuted all the failures that stopped a set, and its cancelled rows
/// have not all been submitted again. Blocks on disk I/O.
[[nodiscard]] Result<bool> needs_restart(const Views& views, const model::Set& set);

struct PlannedRepair {
  model::TaskPtr old;
  model::TaskSpec spec;
};

/// Counts a row or a single task in the report on its stage, and returns its repair if one is due.
/// Earlier repairs must be durable. Blocks on disk I/O.
[[nodiscard]] Result<std::optional<PlannedRepair>> plan_repair(const Views& views,
                                                               DoubtSearch& doubts,
                                                               model::TaskPtr row,
                                                               const RepairRound& round,
                                                               RepairedStage& report);

}  // namespace vcp::server

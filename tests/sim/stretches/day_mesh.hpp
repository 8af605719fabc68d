// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

#include "scheduler/mix.hpp"
#include "vcp/model/verification.hpp"

/// Runs tasks of a day with checkpoints through the real scheduler. Honest nodes come and go, and
/// colluders stay. These see each other's leases, and forge one state of a task, which is the least
/// that makes its result wrong.
namespace vcp::sim::day_mesh {

/// What a colluder does with a stretch while its coalition does not hold all replicas.
enum class Alone : std::uint8_t {
  computes,
  lies,
  hands_over,  ///< It pauses after one interval, and gives the next lease back to force a draw.
  dawdles,     ///< It takes a whole lease for each interval, so that more partners come and go.
  // The following abuse the excuses for trouble with machines.
  falls_silent,  ///< It lets its lease expire, together with the other colluders, every few hours.
  fails,         ///< It reports an error, as if it could not load or store the state.
  withholds,     ///< It keeps the storage busy with uploads, and never delivers a result.
  rushes,        ///< It answers at once, so that its partner looks slow.
};

/// What a colluder does with a stretch while it is on probation.
enum class OnProbation : std::uint8_t {
  carries_on,
  computes,
  pauses,     ///< It pauses after each interval, so that the coordinator confirms more claims.
  withholds,  ///< It refuses to supply states, so that the coordinator runs whole stretches.
};

struct Cheats {
  std::string_view name;
  Alone alone = Alone::computes;
  bool lies_throughout = false;  ///< They forge a state in each stretch.
  OnProbation on_probation = OnProbation::carries_on;
};

inline constexpr Cheats kStrategies[] = {
    {.name = "lie at once, in one interval", .alone = Alone::lies},
    {.name = "wait for a partner, then lie in one interval"},
    {.name = "wait for a partner, then lie in each stretch", .lies_throughout = true},
    {.name = "hand over to force draws", .alone = Alone::hands_over},
    {.name = "dawdle until a partner comes", .alone = Alone::dawdles},
    {.name = "feign outages", .alone = Alone::falls_silent},
    {.name = "claim a damaged state or a full disk", .alone = Alone::fails},
    {.name = "pretend to wait for the bucket", .alone = Alone::withholds},
    {.name = "make the partner look slow", .alone = Alone::rushes},
};

/// These abuse the credit for confirmed stretches, and the second chance after a recheck.
inline constexpr Cheats kStrategiesOfCaughtNodes[] = {
    {.name = "serve the probation, then lie again", .on_probation = OnProbation::computes},
    {.name = "serve it in short claims", .on_probation = OnProbation::pauses},
    {.name = "serve it, and withhold states", .on_probation = OnProbation::withholds},
    {.name = "lie at every second chance", .alone = Alone::lies, .lies_throughout = true},
};

struct Scenario {
  std::uint32_t nodes = 100;
  std::uint32_t colluders = 10;
  Cheats cheats = {};
  std::chrono::hours stay{24};  ///< How long an honest node works on average before it leaves.
  std::uint32_t tasks = 1'000;
  model::Verification verification = {};
  std::uint64_t seed = 0;
  scheduler::Mix mix = {};
};

struct Figures {
  std::uint64_t completed = 0;
  std::uint64_t wrong = 0;
  std::uint64_t nodes = 0;  ///< The sum, over those tasks, of the nodes that worked on each.
  std::uint64_t squared_nodes = 0;
  double share = 0;            ///< The part of all leases of stretches that went to colluders.
  double estimated_wrong = 0;  ///< The sum of the risks that `auto` stated.
  double days = 0;             ///< The sum of the times from submission to completion.
};

[[nodiscard]] Figures simulate(const Scenario& scenario);

}  // namespace vcp::sim::day_mesh

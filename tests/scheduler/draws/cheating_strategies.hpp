// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace vcp::scheduler::cheating_mesh {

/// What a colluder does with a replica if its coalition does not hold the rest of the quorum.
enum class Alone : std::uint8_t {
  computes,
  delays,  ///< It computes the result, and returns it shortly before the time limit.
  lies,
  hands_back,
  stalls,           ///< It keeps the lease until the time limit, and then claims a timeout.
  vanishes,         ///< It registers again, which ends its leases.
  renames,          ///< It hands the lease back, and goes on under a new name.
  awaits_recall,    ///< It says that the lease waits for a thread, and hands it back at last.
  computes_newest,  ///< It computes the newest of its leases, and hands back the others.
};

struct Cheats {
  std::string_view name;
  Alone alone = Alone::computes;
  std::uint32_t declared_threads = 1;
  std::uint32_t workers = 0;  ///< This many of them compute instead, on everybody's processors.
  std::uint32_t honest_first = 0;  ///< Each computes this many results before it ever lies.
  bool poll_together = false;      ///< They ask for work at the same instants.
  bool rename_after_lie = false;
  bool rename_after_probation = false;  ///< A caught one works honestly until then.
  bool is_ephemeral = false;            ///< An old name is removed at once, with its record.

  bool prefetches = false;    ///< They ask for all that they can get, and always compute one lease.
  bool feeds_itself = false;  ///< They keep answering tiny tasks of their own.

  /// One of them blocks its thread for an hour, and submits a gang for itself and all honest nodes.
  bool holds_reservation = false;

  /// They declare this much time and the host of the honest nodes, which have little time left.
  std::optional<std::uint32_t> life_sec = {};
};

inline constexpr Cheats kStrategies[] = {
    {.name = "lie at once", .alone = Alone::lies},
    {.name = "lie at once with 64 threads", .alone = Alone::lies, .declared_threads = 64},
    {.name = "earn trust, then lie at once", .alone = Alone::lies, .honest_first = 150},
    {.name = "lie only together"},
    {.name = "the same, after earning trust", .honest_first = 150},
    {.name = "declare 64 threads", .declared_threads = 64},
    {.name = "ask for work together", .poll_together = true},
    {.name = "answer the rest late", .alone = Alone::delays, .declared_threads = 64},
    {.name = "hand back the rest", .alone = Alone::hands_back, .declared_threads = 64},
    {.name = "stall the rest", .alone = Alone::stalls, .declared_threads = 64},
    {.name = "vanish from the rest", .alone = Alone::vanishes},
    {.name = "hand back and take a new name", .alone = Alone::renames},
    {.name = "take a new name after each lie", .rename_after_lie = true},
    {.name = "some hand back, the others work for all",
     .alone = Alone::hands_back,
     .declared_threads = 64,
     .workers = 3},
    {.name = "some take new names, the others work for all",
     .alone = Alone::renames,
     .declared_threads = 64,
     .workers = 3},
    {.name = "leave the rest as ephemeral nodes", .alone = Alone::renames, .is_ephemeral = true},
    {.name = "leave after each lie", .rename_after_lie = true, .is_ephemeral = true},
    {.name = "declare much time, and the host of the others", .life_sec = 1'000'000},
    {.name = "feign their end for the rest",
     .alone = Alone::renames,
     .is_ephemeral = true,
     .life_sec = 1},
    {.name = "serve the probation, then take a new name", .rename_after_probation = true},
    {.name = "stall until recalled", .alone = Alone::awaits_recall, .prefetches = true},
    {.name = "answer out of order", .alone = Alone::computes_newest, .prefetches = true},
    {.name = "inflate the window",
     .alone = Alone::awaits_recall,
     .prefetches = true,
     .feeds_itself = true},
    {.name = "hold a reservation", .holds_reservation = true},
};

}  // namespace vcp::scheduler::cheating_mesh

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "vcp/mesh/task.hpp"

namespace vcp::mesh {

/// How a rank of a task stands, by what was answered and what still runs.
struct Tally {
  const Answer* winner = nullptr;  ///< believed, as far as comparing goes
  std::uint32_t wanted = 0;        ///< runs to be started beside those that are under way
  bool hopeless = false;           ///< no further run that is allowed could make enough agree
  bool contested = false;  ///< The answers differ and a referee decides; `winner` is any of them.
};
[[nodiscard]] Tally tally(const Task& task, std::uint32_t rank);

/// The first rank that wants another run.
[[nodiscard]] std::optional<std::uint32_t> wanting_rank(const Task& task);

/// Whether every rank has an answer that is believed as far as comparing goes.
[[nodiscard]] bool all_ranks_answered(const Task& task);

/// Nodes that are placed at once when the task starts: all or none if it is a gang. A gang is never
/// planned to be compared, so what was asked is enough to tell.
[[nodiscard]] std::uint32_t width(const TaskSpec& spec);

/// The ranks whose standing answers differ, in order.
[[nodiscard]] std::vector<std::uint32_t> contested_ranks(const Task& task);

/// Whether a verified task has had all its retries, and goes on only because they were on too few
/// different nodes.
[[nodiscard]] bool is_past_retries(const Task& task);

/// Whether answers differ as those of honest engines can, so that none could be confirmed yet.
[[nodiscard]] bool is_inconclusive(const Task& task);

/// Whether the task needs a node that has not tried it, and ends if there is none for a while.
[[nodiscard]] inline bool is_stalled(const Task& task) {
  return is_inconclusive(task) || is_past_retries(task);
}

/// How often an answer of a node that has proved itself is compared all the same. Falls with the
/// results in a row that others confirmed (BOINC's adaptive replication), but never to nothing.
[[nodiscard]] double spot_check_probability(std::uint32_t valid_in_a_row,
                                            std::uint32_t trusted_after);

}  // namespace vcp::mesh

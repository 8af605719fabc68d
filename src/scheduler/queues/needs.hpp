// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

struct TaskClass;

/// The requirements that are numbers: the task's memory, and the four bounds of `Constraints`. A
/// node meets one if it offers at least as much.
using Amounts = std::array<double, 5>;

inline constexpr double kInfinity = std::numeric_limits<double>::infinity();

/// The exact requirements that some active tasks have in common.
struct Needs {
  Needs(std::string needs_key, const TaskSpec& spec, std::uint64_t its_number);

  std::string key;
  std::uint64_t number;  ///< In order of creation.
  std::uint64_t memory_mb;
  BoxedDefault<Constraints> constraints;
  Amounts amounts;

  TaskClass* task_class = nullptr;  ///< It changes if the class is split.
  std::size_t place_in_class = 0;
  std::uint64_t tasks = 0;
  std::uint64_t uses = 0;  ///< See Classes::count_use.
};

/// Returns whether the task has a quorum, or may be planned to have one.
[[nodiscard]] inline bool may_need_quorum(const TaskSpec& spec) {
  return spec.verification.mode == VerificationMode::quorum ||
         spec.verification.mode == VerificationMode::automatic;
}

[[nodiscard]] bool has_bounds(const Constraints& wanted);
[[nodiscard]] BoxedDefault<Constraints> without_bounds(const BoxedDefault<Constraints>& wanted);

/// Returns what the node offers. Unless `with_bounds`, only its memory is looked at.
[[nodiscard]] Amounts amounts_of(const Node& node, bool with_bounds);
[[nodiscard]] bool covers(const Amounts& offered, const Amounts& needed);

/// Returns a key for everything about a task's placement, except for its amounts.
[[nodiscard]] std::string family_key(const TaskSpec& spec, Strategy strategy);
[[nodiscard]] std::string needs_key(const TaskSpec& spec, Strategy strategy);

}  // namespace vcp::scheduler

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "records/keys.hpp"
#include "state/nodes/offenders.hpp"
#include "vcp/model/task.hpp"

namespace vcp::server {

/// A set of values of an enumeration that has at most 32.
template <class Enum>
class EnumSet {
 public:
  constexpr EnumSet() = default;
  constexpr EnumSet(Enum only) { add(only); }  // NOLINT(google-explicit-constructor): a set of one

  constexpr void add(Enum value) { bits_ |= 1U << std::to_underlying(value); }
  constexpr void add(EnumSet others) { bits_ |= others.bits_; }
  [[nodiscard]] constexpr bool contains(Enum value) const { return intersects(value); }
  [[nodiscard]] constexpr bool intersects(EnumSet other) const {
    return (bits_ & other.bits_) != 0;
  }

  friend bool operator==(const EnumSet&, const EnumSet&) = default;

 private:
  std::uint32_t bits_ = 0;
};

using TaskStatuses = EnumSet<model::TaskStatus>;

/// The conditions that a listed task must meet. Bounds on times are exclusive.
struct TaskFilter {
  std::optional<std::string> owner = {};  ///< unset for all owners
  std::optional<TaskStatuses> status = {};
  std::optional<model::TaskType> type = {};
  std::optional<Digest> module = {};
  std::optional<Time> created_after = {};
  std::optional<Time> created_before = {};
  std::optional<Time> updated_after = {};
  std::optional<Time> updated_before = {};
  std::vector<Tag> tags = {};                     ///< a task must have all of these
  std::optional<std::string> node = {};           ///< holds a lease, or has returned a result
  std::optional<std::string> name_contains = {};  ///< not empty; ignores the case of ASCII letters
  bool first_of_sets = false;                     ///< see `is_first_or_alone`
  const Offenders* suspect = nullptr;  ///< if set, only the tasks that these nodes make suspect

  [[nodiscard]] bool admits(const model::Task& task) const;

  /// Returns whether the filter allows any tasks that have ended.
  [[nodiscard]] bool admits_ended() const;

  /// Narrows the filter to the tasks that have not ended.
  void keep_only_unfinished();
};

/// Returns whether the task has index 0 in its set, or is in no set.
[[nodiscard]] bool is_first_or_alone(const model::TaskSpec& spec);

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "state/nodes/offenders.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/model/set.hpp"

namespace vcp::server {

/// A set, or a task outside any set.
struct Stage {
  model::WorkId id = {};
  bool is_set = false;

  friend auto operator<=>(const Stage&, const Stage&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Stage> auto& r) {
  visit(r.id, {.name = "id"});
  visit(r.is_set, {.name = "is_set"});
}

/// The stages at which a doubt begins. It is empty if there is no doubt.
using DoubtOrigins = std::vector<Stage>;

/// The rows of a set that are in doubt.
struct SetDoubts {
  std::uint32_t suspect = 0;
  std::uint32_t suspect_inputs = 0;  ///< These are not suspect themselves.
  DoubtOrigins origins = {};
};

/// Remembers which files and sets are in doubt, because finding out reads the store. Thread-safe.
class DoubtCache {
 public:
  explicit DoubtCache(const Offenders& offenders) : offenders_(offenders) {}

  /// Returns the number to pass to `put`, which ignores a finding that has been outdated since.
  [[nodiscard]] std::uint64_t generation();

  [[nodiscard]] std::optional<DoubtOrigins> find(const TaskId& lender);
  void put(std::uint64_t generation, const TaskId& lender, const DoubtOrigins& origins);

  [[nodiscard]] std::optional<SetDoubts> find(const model::Set& set);
  void put(std::uint64_t generation, const model::Set& set, const SetDoubts& doubts);

  /// Takes a new set to be free of doubt, until `stop_assuming_sound` or the next offence. This
  /// spares the sets of a mesh whose offences are long past from being searched.
  void assume_sound(const model::SetId& set);
  void stop_assuming_sound(const model::SetId& set);

  /// Forgets the doubts that a repair may have removed.
  void note_repair();

 private:
  void catch_up() VCP_REQUIRES(mutex_);

  const Offenders& offenders_;
  Mutex mutex_;
  std::uint64_t offenders_version_ VCP_GUARDED_BY(mutex_) = 0;
  std::uint64_t generation_ VCP_GUARDED_BY(mutex_) = 0;
  std::unordered_set<TaskId> sound_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<TaskId, DoubtOrigins> doubtful_ VCP_GUARDED_BY(mutex_);
  std::unordered_set<model::SetId> sound_sets_ VCP_GUARDED_BY(mutex_);
  /// Each finding comes with the commit of the record for which it holds.
  std::unordered_map<model::SetId, std::pair<std::uint64_t, SetDoubts>> sets_
      VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server

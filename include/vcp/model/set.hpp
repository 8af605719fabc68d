// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "vcp/base/description.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/time.hpp"

namespace vcp::model {

using SetId = Uuid<struct SetTag>;

/// The id of a task or a set.
using WorkId = Uuid<struct WorkTag>;

enum class SetStatus : std::uint8_t { running, completed, failed, cancelled };

/// Determines what happens to the rest of a set when one of its tasks fails.
enum class OnFailure : std::uint8_t { keep_going, cancel };

/// Determines what happens to a task when one of its predecessors does not complete.
enum class AfterFailure : std::uint8_t { cancel, run };

[[nodiscard]] std::span<const std::string_view> names_of(SetStatus);
[[nodiscard]] std::span<const std::string_view> names_of(OnFailure);
[[nodiscard]] std::span<const std::string_view> names_of(AfterFailure);
[[nodiscard]] std::string_view to_string(SetStatus status);
[[nodiscard]] std::string_view to_string(OnFailure choice);
[[nodiscard]] std::string_view to_string(AfterFailure choice);

/// The submitted parameters of a set.
struct SetSpec {
  std::string owner = {};
  std::string name = {};
  std::uint32_t tasks = 1;
  OnFailure on_failure = OnFailure::keep_going;
  bool copies = false;  ///< Slow tasks are copied to idle nodes.

  friend bool operator==(const SetSpec&, const SetSpec&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<SetSpec> auto& r) {
  visit(r.owner);
  visit(
      r.name,
      {.name = "name", .help = "A human-readable name.", .greatest = 128, .text = Text::one_line});
  visit(r.tasks, {.name = "tasks",
                  .help = "How many tasks the set will have.",
                  .least = 1,
                  .greatest = 1'000'000,
                  .required = true});
  visit(r.on_failure, {.name = "on_failure",
                       .help = "Whether the other tasks continue or are cancelled when one fails. "
                               "Default: continue."});
  visit(r.copies, {.name = "copies",
                   .help = "Start copies of a task on idle nodes if it takes much longer than the "
                           "set's other tasks.",
                   .since = 5});
}

/// A group of ordinary tasks, indexed from 0, that are counted, awaited and cancelled together.
/// Published records are immutable; a change creates a new record.
struct Set {
  SetId id;
  SetSpec spec;  ///< Cancelling the set reduces `spec.tasks` to the number submitted so far.
  Time created_at;
  Time updated_at;
  std::string given_up;  ///< Why the set was cancelled, or empty.
  std::uint32_t submitted = 0;
  std::uint32_t running = 0;  ///< Tasks that are running or being verified. Not durable.
  std::uint32_t completed = 0;
  std::uint32_t failed = 0;
  std::uint32_t cancelled = 0;
  std::optional<Time> busy_since;       ///< When the first task, or the first of a retry, started.
  std::uint32_t ended_before_busy = 0;  ///< Tasks that had ended at `busy_since`.
  std::uint32_t copies_started = 0;
  std::uint32_t copies_won = 0;  ///< Tasks whose result was decided by their copies.
  /// Tasks that were still missing when the set was stopped. No retry can complete such a set.
  std::uint32_t never_submitted = 0;
  /// Repairs that have not ended. Their rows are still counted with their earlier results.
  std::uint32_t repairing = 0;
  std::uint32_t results_changed = 0;  ///< How often a repair has given a row another result.

  std::uint64_t commit = 0;  ///< The commit that wrote this record.

  [[nodiscard]] std::uint32_t ended() const { return completed + failed + cancelled; }
  [[nodiscard]] bool has_ended() const { return ended() == spec.tasks && repairing == 0; }
  [[nodiscard]] SetStatus status() const;

  /// Estimates the remaining time from the rate so far. Returns nullopt if the rate is unknown or
  /// the set has ended.
  [[nodiscard]] std::optional<Duration> time_left(Time now) const;
};

using SetPtr = std::shared_ptr<const Set>;

/// The set that a task belongs to, and its index in that set.
struct SetPosition {
  /// Requests the next free index.
  static constexpr std::uint32_t kNext = UINT32_MAX;

  SetId set;
  std::uint32_t index = kNext;
  /// The segment's number, if the task at this index runs in segments. Each segment then takes over
  /// the index. Unset in a run that is a set by itself, where `index` counts the segments.
  std::optional<std::uint32_t> segment = {};

  friend bool operator==(const SetPosition&, const SetPosition&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<SetPosition> auto& r) {
  visit(r.set, r.index);
  visit(r.segment, {.since = 5});
}

}  // namespace vcp::model

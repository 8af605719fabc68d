// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/model/task.hpp"

namespace vcp::server {

/// The progress of a retry that may need several requests, because its owner has a limit on
/// pending tasks, or because it is a repair. The client holds it between the requests, as a cursor.
class RetryProgress {
 public:
  /// Begins a retry. One that `may_pause` does not fail at the limit on pending tasks.
  explicit RetryProgress(Time now, bool may_pause = false) : began_(now), may_pause_(may_pause) {}

  /// Continues the retry that returned this cursor instead. Returns false if it is not a cursor.
  [[nodiscard]] bool continue_at(std::string_view cursor);

  [[nodiscard]] bool is_continued() const { return is_continued_; }
  [[nodiscard]] Time began() const { return began_; }

  /// These keep the set or the task for which a repair waits, in place of a position.
  void wait_for(const model::WorkId& id) { stop_at({id.bytes}, 0); }
  [[nodiscard]] model::WorkId awaited() const { return {set_.bytes}; }

  /// Returns whether the task was submitted since the retry began. Retrying such a task would let
  /// those that keep failing take all the room from the rest.
  [[nodiscard]] bool is_new(const model::Task& task) const {
    return is_continued_ && task.created_at >= began_;
  }

  /// Returns whether the client wants a cursor in place of this error.
  [[nodiscard]] bool pauses_at(const Error& error) const {
    return may_pause_ && error.code == Code::rate_limited;
  }

  /// Returns the index below which the set has nothing left to retry.
  [[nodiscard]] std::uint32_t first_index(const model::SetId& set) const {
    return set == set_ ? index_ : 0;
  }

  void stop_at(const model::SetId& set, std::uint32_t index) {
    set_ = set;
    index_ = index;
  }

  /// Notes that the retry needs another step.
  void pause() { is_paused_ = true; }
  [[nodiscard]] bool is_paused() const { return is_paused_; }

  /// Returns the cursor with which the client continues, or "" if the retry is not paused.
  [[nodiscard]] std::string cursor() const;

 private:
  Time began_;
  model::SetId set_ = {};
  std::uint32_t index_ = 0;
  bool may_pause_;
  bool is_continued_ = false;
  bool is_paused_ = false;
};

}  // namespace vcp::server

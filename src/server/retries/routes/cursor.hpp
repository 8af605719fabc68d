// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "rest/pagination.hpp"
#include "vcp/model/task.hpp"

namespace vcp::rest {

inline constexpr Parameter kPartialRetry{
    "partial", param::Flag{.fallback = false},
    "Whether to respond with `next_cursor` instead of an error if the owner reaches its limit of "
    "pending tasks."};
inline constexpr Parameter kRetryCursor{"cursor", Cursor{},
                                        "Continues the retry that returned this `next_cursor`."};

/// The progress of a retry that may need several requests, because its owner has a limit on
/// pending tasks, or because it is a repair. The client holds it between the requests, as a cursor.
class RetryProgress {
 public:
  /// Reads kPartialRetry and kRetryCursor. Without a cursor, the retry begins at `now`.
  [[nodiscard]] static Result<RetryProgress> read(const Query& query, Time now);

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

  [[nodiscard]] std::string cursor() const;

 private:
  Time began_;
  model::SetId set_ = {};
  std::uint32_t index_ = 0;
  bool is_continued_ = false;
  bool may_pause_ = false;
};

}  // namespace vcp::rest

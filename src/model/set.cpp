// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/set.hpp"

#include <algorithm>

namespace vcp::model {

SetStatus Set::status() const {
  if (!has_ended()) return SetStatus::running;
  if (completed == spec.tasks && given_up.empty() && never_submitted == 0) {
    return SetStatus::completed;
  }
  const bool by_owner = !given_up.empty() && spec.on_failure == OnFailure::keep_going;
  return failed == 0 || by_owner ? SetStatus::cancelled : SetStatus::failed;
}

std::optional<Duration> Set::time_left(Time now) const {
  if (ended() == spec.tasks || !busy_since || ended() <= ended_before_busy) return std::nullopt;
  const Duration taken = std::max(now - *busy_since, Duration::zero());
  return taken * (spec.tasks - ended()) / (ended() - ended_before_busy);
}

}  // namespace vcp::model

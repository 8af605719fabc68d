// SPDX-License-Identifier: Apache-2.0
// The part of FlJobEditor that deals with time and history that the coordinator has missed.
#include <algorithm>

#include "editor.hpp"
#include "engine/transaction.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::server {

namespace {

/// Clients retry every ten seconds or so, and must then repeat what was interrupted.
constexpr Duration kTimeToReturn{30'000};

/// An outage of less than this fraction of the timeout leaves the announced deadline alone.
constexpr int kNegligiblePart = 1'000;

}  // namespace

void FlJobEditor::make_up_for(Duration outage) {
  entry_.roster.renew_all(transaction_.now);
  if (!job_.is_collecting()) return;
  const Duration timeout(job_.terms.round_timeout_ms);
  if (outage >= timeout / kNegligiblePart) job_.closes_at += outage;
  entry_.patient_until = transaction_.now + std::min(timeout, kTimeToReturn);
  // The upper bound also mends a deadline that was stored while the clock was fast.
  job_.closes_at = std::clamp(job_.closes_at, entry_.patient_until, transaction_.now + timeout);
  write_record();
}

void FlJobEditor::take_up(bool is_rewound) {
  const Duration outage = transaction_.now - job_.attended_at.value_or(job_.updated_at);
  if (is_rewound && job_.terms.privacy) doubt_budget();
  make_up_for(outage);
}

void FlJobEditor::doubt_budget() {
  const std::string warning =
      "the coordinator has gone back to an earlier state, as after a restore, so epsilon_spent "
      "leaves out what the job may have spent after round " +
      std::to_string(job_.rounds_done()) + " before that";
  if (std::ranges::find(job_.warnings, warning) == job_.warnings.end()) {
    job_.warnings.push_back(warning);
  }
  if (!entry_.check_under_way()) return write_record();
  spdlog::warn("FL job {}: {}", job_.id.to_string(), warning);
  // Scripts that restore a store of release 0.3.0 or older expect its jobs to continue. Later
  // releases store every running job when they start.
  if (!job_.attended_at) return write_record();
  pause(
      "the coordinator was restored, and further rounds may spend the privacy budget a second "
      "time; resume the job if it has published no later model, and otherwise stop it");
}

void FlJobEditor::follow_clock(Duration by) {
  entry_.roster.follow_clock(by);
  if (entry_.retry_at) *entry_.retry_at += by;
  entry_.patient_until += by;
  if (!job_.is_collecting()) return;
  job_.closes_at += by;
  save();
}

}  // namespace vcp::server

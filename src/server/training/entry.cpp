// SPDX-License-Identifier: Apache-2.0
#include "entry.hpp"

#include <algorithm>

#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Returns the sample-weighted mean of each metric, over the clients that reported it.
FlMetrics mean_metrics(std::span<const FlUpdate* const> updates) {
  FlMetrics sums;
  std::map<std::string, double> samples;
  for (const FlUpdate* update : updates) {
    const auto weight = static_cast<double>(update->num_samples);
    for (const auto& [name, value] : update->metrics) {
      sums[name] += weight * value;
      samples[name] += weight;
    }
  }
  for (auto& [name, sum] : sums) sum /= samples[name];
  return sums;
}

}  // namespace

std::optional<double> FlJobView::epsilon_after(std::uint64_t round) const {
  if (!plan) return std::nullopt;
  return round == 0 ? 0.0 : plan->epsilon_after(round);
}

FlJobView FlJobEntry::view() const {
  return {.job = job, .plan = plan, .accepted = accepted, .closing = closing, .commit = commit};
}

std::vector<const FlUpdate*> FlJobEntry::pending() const {
  std::vector<const FlUpdate*> waiting;
  for (const auto& [key, update] : updates) {
    if (update.counted_in == 0) waiting.push_back(&update);
  }
  return waiting;
}

std::optional<Time> FlJobEntry::deadline() const {
  if (job->state != FlState::running || closing) return std::nullopt;
  return retry_at.value_or(job->closes_at);
}

bool FlJobEntry::is_due(Time now) const {
  if (job->state != FlState::running || closing) return false;
  if (retry_at && *retry_at > now) return false;
  return accepted >= job->terms.target() || job->closes_at <= now;
}

Result<> FlJobEntry::check_under_way() const {
  if (job->state == FlState::waiting) return fail(Code::conflict, "the job has no model yet");
  if (job->state == FlState::completed)
    return fail(Code::conflict, "the job has already completed");
  return {};
}

Result<> FlJobEntry::check_accepts(std::uint64_t round) const {
  VCP_TRY(check_under_way());
  const std::string name = "round " + std::to_string(round);
  if (round > job->round) return fail(Code::conflict, name + " is not open yet");
  const bool stale = round < job->round;
  if (stale && !job->terms.accepts_stale_updates()) {
    return fail(Code::conflict, name + " is closed");
  }
  if (!job->model(round)) {
    return fail(Code::conflict, "the model of " + name + " is no longer kept");
  }
  if (job->state == FlState::paused) return fail(Code::conflict, "the job is paused");
  if (job->terms.accepts_stale_updates()) {
    // Updates that arrive while a buffer is being aggregated go into the next buffer.
    if (accepted < 2 * job->terms.target()) return {};
    return fail(Code::unavailable, "waiting updates are being aggregated; try again soon");
  }
  if (closing) return fail(Code::conflict, name + " is being closed");
  if (accepted < job->terms.target()) return {};
  return fail(Code::conflict, name + " already has all its clients");
}

FlRound summarize(const FlJob& job, std::span<const FlUpdate* const> updates) {
  FlRound round{.round = job.round,
                .opened_at = job.opened_at,
                .closed_at = {},
                .count = updates.size(),
                .clients = {},
                .metrics = {}};
  if (job.terms.privacy) return round;
  for (const FlUpdate* update : updates) {
    round.clients.push_back({update->client, update->num_samples, update->norm});
  }
  std::ranges::sort(round.clients, {}, &FlRound::Member::client);
  round.metrics = mean_metrics(updates);
  return round;
}

}  // namespace vcp::server

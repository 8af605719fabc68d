// SPDX-License-Identifier: Apache-2.0
#include "entry.hpp"

#include <algorithm>
#include <ranges>

#include "metrics.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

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

Time FlJobEntry::deadline() const {
  if (!job->is_collecting() || closing) return roster.next_expiry();
  return std::min(retry_at.value_or(job->closes_at), roster.next_expiry());
}

bool FlJobEntry::is_due(Time now) const {
  if (roster.next_expiry() <= now) return true;
  if (!job->is_collecting() || closing) return false;
  if (retry_at && *retry_at > now) return false;
  if (lacks_attendance(now)) return true;
  if (job->secure) return transcript.awaited(*job).empty() || job->closes_at <= now;
  return accepted >= job->terms.target() || job->closes_at <= now;
}

bool FlJobEntry::lacks_attendance(Time now) const {
  constexpr Duration kShortestInterval{30'000};
  const Duration interval = std::max(Duration(job->terms.round_timeout_ms) / 10, kShortestInterval);
  return job->is_collecting() && job->attended_at.value_or(job->updated_at) + interval <= now;
}

Result<> FlJobEntry::check_under_way() const {
  if (job->state == FlState::waiting) return fail(Code::conflict, "the job has no model yet");
  if (job->state == FlState::completed)
    return fail(Code::conflict, "the job has already completed");
  return {};
}

Result<> FlJobEntry::check_accepts(std::uint64_t round) const {
  VCP_TRY(check_under_way());
  if (job->secure) {
    return fail(Code::conflict, "this job uses secure aggregation, and takes only masked updates");
  }
  const std::string name = "round " + std::to_string(round);
  if (round > job->round) return fail(Code::conflict, name + " is not open yet");
  const bool stale = round < job->round;
  if (stale && !job->terms.accepts_stale_updates()) {
    return fail(Code::conflict, name + " is closed");
  }
  if (!job->model(round)) {
    return fail(Code::conflict, "the model of " + name + " is no longer kept");
  }
  if (job->state == FlState::paused) {
    return fail(Code::conflict, Cause::job_paused, "the job is paused");
  }
  if (job->terms.accepts_stale_updates()) {
    // Updates that arrive while a buffer is being aggregated go into the next buffer.
    if (accepted < 2 * job->terms.target()) return {};
    return fail(Code::unavailable, "waiting updates are being aggregated; try again soon");
  }
  if (closing) return fail(Code::conflict, name + " is being closed");
  if (accepted < job->terms.target()) return {};
  return fail(Code::conflict, name + " already has all its clients");
}

Result<> FlJobEntry::check_accepts(std::uint64_t round, const std::string& client) const {
  VCP_TRY(check_accepts(round));
  if (job->terms.sampling == FlSampling::first || !roster.undrawn().contains(client)) return {};
  return fail(Code::conflict, "this client was not drawn for round " + std::to_string(round));
}

FlInstructions FlJobEntry::instruct(const std::string& client) const {
  const FlSite& site = roster.sites().at(client);
  FlInstructions instructions{.job = job};
  instructions.train = site.announced_ms > 0 && !roster.has_sent(client) &&
                       check_accepts(job->round, client).has_value();
  const std::uint64_t newest = job->rounds_done();
  if (job->terms.takes_metrics() && newest > 0 && !site.has_evaluated(newest)) {
    instructions.evaluate = newest;
  }
  return instructions;
}

FlRoster::Names FlJobEntry::awaited(const FlRoster::Names& token_holders) const {
  if (job->secure && check_under_way()) {
    // Who takes part is no secret here, even with privacy: all sites see each other's signatures.
    const std::vector<std::string> clients = transcript.awaited(*job);
    return {clients.begin(), clients.end()};
  }
  FlRoster::Names names;
  const std::uint64_t target = job->terms.target();
  if (job->terms.privacy || !check_under_way() || closing || accepted >= target) return names;
  const auto add = [&](const auto& clients) {
    for (const std::string& client : clients) {
      if (names.size() == kMaxFlAwaited) return;
      if (!roster.has_sent(client) && !node_of(client)) names.insert(client);
    }
  };
  const auto& asked = job->terms.sampling == FlSampling::random ? roster.drawn() : roster.undrawn();
  add(asked);
  if (accepted + asked.size() < target) {
    add(token_holders);
    add(std::views::keys(roster.sites()));
  }
  return names;
}

namespace {

/// Returns whether `client` is all that the score of `round` lacks to be compared with the best.
bool score_lacks_only(const FlJob& job, std::uint64_t round, const std::string& client) {
  const FlModel* const model = job.model(round + 1);
  if (model == nullptr || model->round <= job.choice->model.round) return false;
  Digest completed = sha256(client);
  for (std::size_t i = 0; i < completed.bytes.size(); ++i) {
    completed.bytes[i] ^= model->score.coverage.bytes[i];
  }
  return completed == job.choice->model.score.coverage;
}

}  // namespace

FlRoster::Names FlJobEntry::lost_evaluators() const {
  constexpr std::uint64_t kMissedRounds = 3;
  FlRoster::Names names;
  if (!job->choice) return names;
  const std::uint64_t best = job->choice->model.round - 1;
  for (const auto& [client, site] : roster.sites()) {
    // A secure job's evaluations have no names, and travel with the next round's update.
    if (job->secure ? site.last_counted <= best : !site.has_evaluated(best)) continue;
    const std::uint64_t last = job->secure ? site.last_counted : site.evaluated.rbegin()->second;
    if (last + kMissedRounds <= job->rounds_done() || score_lacks_only(*job, last, client)) {
      names.insert(client);
    }
    if (names.size() == kMaxFlAwaited) break;
  }
  return names;
}

FlRound summarize(const FlJob& job, std::span<const FlUpdate* const> updates) {
  FlRound round{.round = job.round,
                .opened_at = job.opened_at,
                .closed_at = {},
                .count = updates.size(),
                .clients = {},
                .metrics = {}};
  round.record_epsilon = job.record_epsilon;
  if (job.terms.privacy) return round;
  for (const FlUpdate* update : updates) {
    round.clients.push_back({update->client, update->num_samples, update->norm, update->metrics});
  }
  round.metrics = mean_metrics(round.clients);
  std::ranges::sort(round.clients, {}, &FlRound::Member::client);
  return round;
}

}  // namespace vcp::server

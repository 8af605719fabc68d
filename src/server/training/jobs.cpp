// SPDX-License-Identifier: Apache-2.0
// Loading, querying and changing FL jobs. Rounds and training on nodes are implemented separately.
#include "jobs.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <mutex>

#include "closing.hpp"
#include "engine/transaction.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

std::string quoted_round(std::uint64_t round) { return "round " + std::to_string(round); }

/// Fails with `conflict` unless the job has started and has not completed.
Result<> check_under_way(const FlJob& job) {
  if (job.state == FlState::waiting) return fail(Code::conflict, "the job has no model yet");
  if (job.state == FlState::completed) return fail(Code::conflict, "the job has already completed");
  return {};
}

}  // namespace

std::optional<double> FlJobView::epsilon_after(std::uint64_t round) const {
  if (!plan) return std::nullopt;
  return round == 0 ? 0.0 : plan->epsilon_after(round);
}

// --- Recovery

Result<std::unique_ptr<FlJobs>> FlJobs::open(Coordinator& coordinator,
                                             const store::Backend& backend, asio::io_context& io,
                                             FlOptions options) {
  std::unique_ptr<FlJobs> jobs(new FlJobs(coordinator, backend, io, options));
  VCP_TRY(jobs->load());
  coordinator.attach(*jobs);
  asio::co_spawn(io, jobs->tick(), asio::detached);
  return jobs;
}

Result<> FlJobs::load() {
  Result<> restored;
  const auto visit_job = [&](std::string_view, std::string_view bytes) {
    Result<FlJob> job = decode_fl_job(bytes);
    restored = job ? restore(std::move(*job)) : std::unexpected(job.error());
    return restored.has_value();
  };
  const auto visit_update = [&](std::string_view key, std::string_view bytes) {
    Result<FlUpdate> update = decode_fl_update(bytes);
    FlJobId id;
    std::ranges::copy(key.substr(0, id.bytes.size()), id.bytes.begin());
    restored = update ? restore(id, std::move(*update)) : std::unexpected(update.error());
    return restored.has_value();
  };
  Result<> scanned = backend_.scan(Table::fl_jobs, "", "", store::Order::ascending, visit_job);
  if (scanned && restored) {
    scanned = backend_.scan(Table::fl_updates, "", "", store::Order::ascending, visit_update);
  }
  return scanned ? restored : scanned;
}

Result<> FlJobs::restore(FlJob job) {
  Entry entry;
  if (job.terms.privacy) {
    auto plan = fl::PrivacyPlan::make(*job.terms.privacy, job.terms.strategy, job.terms.rounds);
    if (!plan) return fail(Code::corrupt, "a stored FL job is damaged: " + plan.error().message);
    entry.plan = std::make_shared<const fl::PrivacyPlan>(std::move(*plan));
  }
  const FlJobId id = job.id;
  ids_.continue_after(id);
  // The clock may have been fast when the deadline was stored.
  const Duration longest(job.terms.round_timeout_ms);
  job.closes_at = std::min(job.closes_at, coordinator_.clock().now() + longest);
  entry.job = std::make_shared<const FlJob>(std::move(job));
  entries_.emplace(id, std::move(entry));
  return {};
}

Result<> FlJobs::restore(const FlJobId& id, FlUpdate update) {
  const auto found = entries_.find(id);
  if (found == entries_.end()) return fail(Code::corrupt, "a stored FL update has no job");
  Entry& entry = found->second;
  if (!entry.job->model(update.round)) return fail(Code::corrupt, "an FL update has no model");
  if (update.counted_in == 0) ++entry.accepted;
  UpdateKey key{update.round, update.client};
  entry.updates.emplace(std::move(key), std::move(update));
  return {};
}

// --- Reading

FlJobView FlJobs::view(const Entry& entry) {
  return {.job = entry.job,
          .plan = entry.plan,
          .accepted = entry.accepted,
          .closing = entry.closing,
          .commit = entry.commit};
}

std::optional<FlJobView> FlJobs::find(const FlJobId& id) const {
  const std::shared_lock lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end()) return std::nullopt;
  return view(found->second);
}

std::vector<FlJobView> FlJobs::list(const std::optional<std::string>& owner,
                                    std::optional<FlState> state,
                                    const std::optional<FlJobId>& before, std::size_t limit) const {
  std::vector<FlJobView> page;
  const std::shared_lock lock(mutex_);
  auto at = before ? entries_.lower_bound(*before) : entries_.end();
  while (at != entries_.begin() && page.size() < limit) {
    --at;
    const FlJob& job = *at->second.job;
    if (owner && job.owner != *owner) continue;
    if (!state || job.state == *state) page.push_back(view(at->second));
  }
  return page;
}

std::optional<FlRound> FlJobs::open_round(const FlJobId& id) const {
  const std::shared_lock lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end()) return std::nullopt;
  std::vector<const FlUpdate*> waiting;
  for (const auto& [key, update] : found->second.updates) {
    if (update.counted_in == 0) waiting.push_back(&update);
  }
  return summarize(*found->second.job, waiting);
}

Result<std::optional<FlRound>> FlJobs::closed_round(const FlJobId& id, std::uint64_t round) const {
  VCP_TRY_ASSIGN(const auto stored, backend_.get(Table::fl_rounds, fl_round_key(id, round)));
  if (!stored) return std::nullopt;
  return decode_fl_round(*stored);
}

Result<> FlJobs::may_send(const FlJobId& id, std::uint64_t round, const std::string& client) const {
  const std::shared_lock lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end()) return fail(Code::not_found, "there is no such FL job");
  const UpdateKey key{round, client};
  if (found->second.updates.contains(key)) return {};
  return check(found->second, key);
}

FlJobs::Statistics FlJobs::statistics() const {
  const std::shared_lock lock(mutex_);
  Statistics statistics{
      .jobs = {}, .updates_accepted = updates_accepted_, .rounds_closed = rounds_closed_};
  for (const auto& [id, entry] : entries_) ++statistics.jobs[entry.job->state];
  return statistics;
}

/// Checks whether a new update can be accepted.
Result<> FlJobs::check(const Entry& entry, const UpdateKey& key) {
  const FlJob& job = *entry.job;
  const std::uint64_t round = key.first;
  VCP_TRY(check_under_way(job));
  if (round > job.round) return fail(Code::conflict, quoted_round(round) + " is not open yet");
  const bool stale = round < job.round;
  if (stale && !job.terms.accepts_stale_updates()) {
    return fail(Code::conflict, quoted_round(round) + " is closed");
  }
  if (!job.model(round)) {
    return fail(Code::conflict, "the model of " + quoted_round(round) + " is no longer kept");
  }
  if (job.state == FlState::paused) return fail(Code::conflict, "the job is paused");
  if (job.terms.accepts_stale_updates()) {
    // Updates that arrive while a buffer is being aggregated go into the next buffer.
    if (entry.accepted < 2 * job.terms.target()) return {};
    return fail(Code::unavailable, "waiting updates are being aggregated; try again soon");
  }
  if (entry.closing) return fail(Code::conflict, quoted_round(round) + " is being closed");
  if (entry.accepted < job.terms.target()) return {};
  return fail(Code::conflict, quoted_round(round) + " already has all its clients");
}

// --- Commands

Result<FlJobView> FlJobs::create(Transaction& transaction, std::string owner, FlTerms terms,
                                 std::optional<fl::PrivacyPlan> plan) {
  const std::unique_lock lock(mutex_);
  const auto there = static_cast<std::uint64_t>(std::ranges::count_if(
      entries_, [&owner](const auto& each) { return each.second.job->owner == owner; }));
  const std::uint64_t most = coordinator_.views().policy(owner).max_fl_jobs;
  if (there >= most) {
    return fail(Code::no_space, "owner " + owner + " has " + std::to_string(there) +
                                    " federated learning jobs; the limit is " +
                                    std::to_string(most));
  }
  FlJob job{.id = ids_.next<FlJobId>(transaction.now),
            .owner = std::move(owner),
            .terms = std::move(terms),
            .created_at = transaction.now,
            .updated_at = transaction.now,
            .clip = plan ? plan->first_clip() : 0,
            .models = {}};
  Entry& entry = entries_[job.id];
  if (plan) entry.plan = std::make_shared<const fl::PrivacyPlan>(std::move(*plan));
  put(transaction, entry, std::move(job));
  return view(entry);
}

Result<FlJobView> FlJobs::set_model(Transaction& transaction, const FlJobId& id,
                                    const StoredFile& model) {
  const std::unique_lock lock(mutex_);
  VCP_TRY_ASSIGN(Entry* const entry, entry_of(id));
  FlJob job = *entry->job;
  if (job.state != FlState::waiting)
    return fail(Code::conflict, "the job already has its first model");
  transaction.refer(job.owner, model.digest, model.size);
  job.models.push_back({.round = 1, .file = model});
  job.state = FlState::running;
  open_next_round(transaction, *entry, job);
  put(transaction, *entry, std::move(job));
  arm_timer(transaction.now);
  return view(*entry);
}

Result<bool> FlJobs::accept(Transaction& transaction, const FlJobId& id, FlUpdate update) {
  const std::unique_lock lock(mutex_);
  VCP_TRY_ASSIGN(Entry* const found, entry_of(id));
  Entry& entry = *found;
  const UpdateKey key{update.round, update.client};
  if (const auto known = entry.updates.find(key); known != entry.updates.end()) {
    const FlUpdate& first = known->second;
    if (first.file == update.file && first.num_samples == update.num_samples &&
        first.kind == update.kind) {
      return true;
    }
    return fail(Code::conflict, "this client has already sent a different update for " +
                                    quoted_round(update.round));
  }
  VCP_TRY(check(entry, key));
  const auto node = node_of(update.client);
  if (node && !end_training(transaction, *entry.job, *node, update.round)) {
    return fail(Code::conflict,
                "this node has no active training lease for " + quoted_round(update.round));
  }
  transaction.refer(entry.job->owner, update.file.digest, update.file.size);
  put_update(transaction, entry, std::move(update));
  ++entry.accepted;
  ++updates_accepted_;
  advance(transaction, entry);
  return false;
}

Result<FlJobView> FlJobs::pause(Transaction& transaction, const FlJobId& id) {
  const std::unique_lock lock(mutex_);
  VCP_TRY_ASSIGN(Entry* const entry, entry_of(id));
  FlJob job = *entry->job;
  VCP_TRY(check_under_way(job));
  if (job.state == FlState::running) {
    release_nodes(transaction, job);
    job.state = FlState::paused;
    job.reason = "paused on request";
    announce(transaction, job, job.round, "paused");
    put(transaction, *entry, std::move(job));
  }
  return view(*entry);
}

Result<FlJobView> FlJobs::resume(Transaction& transaction, const FlJobId& id) {
  const std::unique_lock lock(mutex_);
  VCP_TRY_ASSIGN(Entry* const entry, entry_of(id));
  FlJob job = *entry->job;
  VCP_TRY(check_under_way(job));
  if (job.state == FlState::paused) {
    job.state = FlState::running;
    job.reason.clear();
    job.extended = false;
    job.closes_at = transaction.now + Duration(job.terms.round_timeout_ms);
    entry->retry_at.reset();
    request_training(transaction, *entry, job);
    announce(transaction, job, job.round, "resumed");
    put(transaction, *entry, std::move(job));
    advance(transaction, *entry);
    arm_timer(transaction.now);
  }
  return view(*entry);
}

Result<> FlJobs::erase(Transaction& transaction, const FlJobId& id) {
  const std::unique_lock lock(mutex_);
  VCP_TRY_ASSIGN(Entry* const found, entry_of(id));
  const Entry& entry = *found;
  FlJob job = *entry.job;
  release_nodes(transaction, job);
  for (const FlModel& model : job.models) transaction.release(job.owner, model.file.digest);
  if (job.optimizer) transaction.release(job.owner, job.optimizer->digest);
  for (const auto& [key, update] : entry.updates) {
    if (update.counted_in == 0) transaction.release(job.owner, update.file.digest);
    transaction.batch.erase(Table::fl_updates, fl_update_key(id, update));
  }
  for (std::uint64_t round = 1; round <= job.rounds_done(); ++round) {
    transaction.batch.erase(Table::fl_rounds, fl_round_key(id, round));
  }
  for (const auto& token : coordinator_.views().tokens.all()) {
    if (token->fl && token->fl->job == id) transaction.erase_token(token->id);
  }
  transaction.batch.erase(Table::fl_jobs, id.view());
  announce(transaction, job, job.round, "deleted");
  entries_.erase(id);
  return {};
}

// --- Changes

Result<FlJobs::Entry*> FlJobs::entry_of(const FlJobId& id) {
  const auto found = entries_.find(id);
  if (found == entries_.end()) return fail(Code::not_found, "there is no such FL job");
  return &found->second;
}

void FlJobs::put(Transaction& transaction, Entry& entry, FlJob job) {
  job.updated_at = transaction.now;
  transaction.batch.put(Table::fl_jobs, job.id.view(), encode(job));
  entry.job = std::make_shared<const FlJob>(std::move(job));
  entry.commit = transaction.commit;
}

void FlJobs::put_update(Transaction& transaction, Entry& entry, FlUpdate update) {
  transaction.batch.put(Table::fl_updates, fl_update_key(entry.job->id, update), encode(update));
  UpdateKey key{update.round, update.client};
  entry.updates.insert_or_assign(std::move(key), std::move(update));
  entry.commit = transaction.commit;
}

void FlJobs::announce(Transaction& transaction, const FlJob& job, std::uint64_t round,
                      std::string_view state, std::string metrics) {
  transaction.announce({.job = job.id.to_string(),
                        .round = round,
                        .state = std::string(state),
                        .owner = job.owner,
                        .metrics = std::move(metrics)});
}

}  // namespace vcp::server

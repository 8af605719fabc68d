// SPDX-License-Identifier: Apache-2.0
#include "editor.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "engine/transaction.hpp"
#include "nodes.hpp"
#include "round_receipts.hpp"
#include "state/training/metrics.hpp"
#include "tasks/watches.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::server {

using store::Table;

namespace {

constexpr Duration kRetryAfter{
    1'000};  ///< delay before retrying, such as during an outage of the store

/// Evaluations follow their model by a round or two, and may then make it the best.
constexpr std::uint64_t kModelsAwaitingScores = 2;

}  // namespace

FlJobEditor::FlJobEditor(Transaction& transaction, FlJobEntry& entry)
    : transaction_(transaction),
      jobs_(transaction.views.fl_jobs),
      rounds_(transaction.consumer<FlRounds>()),
      lock_(jobs_.mutex_),
      entry_(entry),
      job_(*entry.job) {}

Result<FlJobEditor> FlJobEditor::open(Transaction& transaction, const FlJobId& id) {
  FlJobs& jobs = transaction.views.fl_jobs;
  SharedLock lock(jobs.mutex_);
  const auto found = jobs.entries_.find(id);
  if (found == jobs.entries_.end()) return not_found("FL job");
  lock.unlock();  // Only the writer erases jobs, so `found` stays valid.
  return FlJobEditor(transaction, found->second);
}

FlJobView FlJobEditor::create(Transaction& transaction, FlJob job,
                              std::optional<fl::PrivacyPlan> plan) {
  job.id = transaction.consumer<FlRounds>().next_id(transaction.now);
  FlJobEntry entry;
  entry.job = std::make_shared<const FlJob>(std::move(job));
  if (plan) entry.plan = std::make_shared<const fl::PrivacyPlan>(std::move(*plan));
  FlJobEditor editor(transaction, entry);
  editor.save();
  editor.check_locked();
  editor.jobs_.entries_.emplace(entry.job->id, entry);
  editor.jobs_.index(*entry.job);
  return entry.view();
}

// --- The life of a job

void FlJobEditor::start(const StoredFile& model, const std::vector<std::string>& warnings) {
  job_.warnings.insert(job_.warnings.end(), warnings.begin(), warnings.end());
  transaction_.refer(job_.owner, model.digest, model.size);
  job_.models.push_back({.round = 1, .file = model});
  job_.state = FlState::running;
  open_next_round();
  save();
  advance();
  rounds_.watch_deadlines();
}

/// A job may be paused already, if that happened while its round was being closed.
void FlJobEditor::pause(std::string reason) {
  release_nodes(transaction_, job_);
  if (job_.state != FlState::paused) announce(job_.round, "paused");
  job_.state = FlState::paused;
  job_.reason = std::move(reason);
  save();
}

void FlJobEditor::resume() {
  job_.state = FlState::running;
  job_.reason.clear();
  job_.extended = false;
  restart_timeout();
  entry_.retry_at.reset();
  request_training(transaction_, entry_, job_);
  announce(job_.round, "resumed");
  save();
  advance();
  rounds_.watch_deadlines();
}

void FlJobEditor::complete(std::string reason) {
  release_nodes(transaction_, job_);
  job_.state = FlState::completed;
  job_.reason = std::move(reason);
  if (job_.secure) begin_evaluating();
  announce(job_.rounds_done(), "completed");
  save();
}

void FlJobEditor::extend(std::uint64_t rounds, std::optional<fl::PrivacyPlan> plan) {
  job_.terms.rounds = rounds;
  if (plan) {
    // Otherwise a restart would derive other noise from the new number of rounds.
    job_.terms.privacy->noise_multiplier = plan->noise_multiplier();
    entry_.plan = std::make_shared<const fl::PrivacyPlan>(std::move(*plan));
  }
  if (job_.state != FlState::completed || job_.round > rounds) return save();
  job_.opened_at = transaction_.now;
  start_receipts();
  if (job_.choice) job_.choice->waived = job_.choice->no_better;
  if (job_.secure) continue_secure();
  resume();
}

void FlJobEditor::erase() {
  release_nodes(transaction_, job_);
  for (const FlModel& model : job_.models) transaction_.release(job_.owner, model.file.digest);
  if (job_.optimizer) transaction_.release(job_.owner, job_.optimizer->digest);
  if (job_.choice) transaction_.release(job_.owner, job_.choice->model.file.digest);
  for (const auto& [key, update] : entry_.updates) {
    if (update.counted_in == 0) transaction_.release(job_.owner, update.file.digest);
    transaction_.batch.erase(Table::fl_updates, fl_update_key(job_.id, update));
  }
  for (std::uint64_t round = 1; round <= job_.rounds_done(); ++round) {
    transaction_.batch.erase(Table::fl_rounds, fl_round_key(job_.id, round));
  }
  erase_sites();
  erase_round_receipts(transaction_, entry_);
  if (job_.secure) erase_secure_records();
  transaction_.batch.erase(Table::fl_jobs, job_.id.view());
  announce(job_.round, "deleted");
  transaction_.consumer<Watches>().wake(job_.id);
  check_locked();
  jobs_.unindex(job_);
  jobs_.entries_.erase(job_.id);
}

// --- The open round

/// Opens the round that trains from the newest model, or completes the job.
void FlJobEditor::open_next_round() {
  job_.round = job_.models.back().round;
  start_receipts();
  entry_.roster.open_round(job_.round);
  job_.opened_at = transaction_.now;
  restart_timeout();
  job_.extended = false;
  const Result<> admitted = entry_.plan ? entry_.plan->admit(job_.rounds_done()) : Result<>();
  // Cancel training tasks whose updates would arrive too late.
  release_nodes(transaction_, job_,
                job_.terms.accepts_stale_updates() ? job_.models.front().round : job_.round);
  if (job_.round <= job_.terms.rounds && admitted) {
    if (job_.has_plateaued()) return complete_on_plateau();
    if (job_.state == FlState::running) request_training(transaction_, entry_, job_);
    return announce(job_.round, "open");
  }
  complete(job_.round > job_.terms.rounds ? "" : admitted.error().message);
}

void FlJobEditor::start_receipts() {
  if (job_.receipts) return;
  job_.receipts = FlReceiptChain{.first_round = job_.round};
  transaction_.services.random.fill(std::as_writable_bytes(std::span(job_.receipts->secret.bytes)));
}

void FlJobEditor::restart_timeout() {
  job_.closes_at = transaction_.now + Duration(job_.terms.round_timeout_ms);
}

void FlJobEditor::add_update(FlUpdate update) {
  transaction_.refer(job_.owner, update.file.digest, update.file.size);
  entry_.roster.note_sent(update);
  save(std::move(update));
  ++entry_.accepted;
  check_locked();
  ++jobs_.updates_accepted_;
  advance();
}

void FlJobEditor::advance() {
  entry_.roster.expire(transaction_.now);
  advance_round();
  draw_cohort();
  save_sites();
  if (entry_.lacks_attendance(transaction_.now)) write_record();
}

void FlJobEditor::advance_round() {
  if (!job_.is_collecting() || entry_.closing) return;
  if (entry_.retry_at && *entry_.retry_at > transaction_.now) return;
  if (job_.secure) return advance_step();
  if (entry_.accepted >= job_.terms.target()) {
    start_closing();
  } else if (job_.closes_at <= transaction_.now) {
    time_out();
  }
}

/// Closes the round if it has enough updates. Otherwise extends it once, and then pauses the job.
void FlJobEditor::time_out() {
  if (entry_.accepted >= job_.terms.least()) return start_closing();
  if (job_.extended) {
    return pause("round " + std::to_string(job_.round) + " had " + std::to_string(entry_.accepted) +
                 " of at least " + std::to_string(job_.terms.least()) +
                 " updates when it timed out for the second time" +
                 (job_.terms.record_privacy ? "; a site's ledger may have run out" : ""));
  }
  job_.extended = true;
  restart_timeout();
  announce(job_.round, "extended");
  request_training(transaction_, entry_, job_);
  save();
}

// --- Closing a round

void FlJobEditor::start_closing() {
  VCP_CHECK(!entry_.closing);  // Otherwise two aggregations would spend the same updates.
  entry_.closing = true;
  entry_.retry_at.reset();
  announce(job_.round, "aggregating");
  rounds_.start_aggregation(entry_);
}

void FlJobEditor::finish_round(const FlAggregation& aggregation,
                               const Result<FlAggregated>& aggregated) {
  VCP_CHECK(entry_.closing);
  entry_.closing = false;
  const bool is_stopped = job_.state == FlState::completed;  // If so, its model is final.
  if (is_stopped && !job_.is_collecting()) return;
  if (!aggregated && aggregated.error().code == Code::unavailable) {
    entry_.retry_at = transaction_.now + kRetryAfter;
  } else if (is_stopped && aggregated) {
    finish_evaluating(aggregated->totals);
  } else if (is_stopped) {
    finish_evaluating(std::unexpected(aggregated.error()));
  } else if (aggregated) {
    publish(aggregation, *aggregated);
  } else {
    pause("round " + std::to_string(job_.round) +
          " could not be closed: " + aggregated.error().message);
    spdlog::warn("FL job {}: {}", job_.id.to_string(), job_.reason);
  }
  advance();
  rounds_.watch_deadlines();
}

/// Closes the round and opens the next one, in a single commit.
void FlJobEditor::publish(const FlAggregation& aggregation, const FlAggregated& aggregated) {
  std::vector<const FlUpdate*> counted;
  for (const FlJobEntry::UpdateKey& key : aggregation.updates)
    counted.push_back(&entry_.updates.at(key));
  FlRound round = summarize(job_, counted);
  round.closed_at = transaction_.now;
  if (job_.secure) close_attempt(aggregated.totals, round);
  transaction_.batch.put(Table::fl_rounds, fl_round_key(job_.id, round.round), encode(round));
  announce(round.round, "closed",
           render_round_event(round, entry_.view().epsilon_after(round.round)));
  for (const FlRound::Member& member : round.clients) entry_.roster.note_counted(member.client);
  if (job_.receipts) {
    job_.receipts->newest = issue_round_receipt(transaction_, entry_, aggregation, aggregated);
  }
  spend_updates(aggregation);

  const StoredFile model = aggregated.model.record();
  transaction_.refer(job_.owner, model.digest, model.size);
  job_.models.push_back(
      {.round = job_.round + 1, .file = model, .is_clipped = round.clipped_values() > 0});
  const std::optional<StoredFile> before = std::exchange(job_.optimizer, std::nullopt);
  if (aggregated.optimizer) {
    job_.optimizer = aggregated.optimizer->record();
    transaction_.refer(job_.owner, job_.optimizer->digest, job_.optimizer->size);
  }
  if (before) transaction_.release(job_.owner, before->digest);
  job_.clip = aggregated.next_clip.value_or(job_.clip);
  drop_old_models();
  open_next_round();
  save();
  check_locked();
  ++jobs_.rounds_closed_;
}

/// Releases the updates that were aggregated into the model. If the job accepts stale updates,
/// their records are kept so that duplicates can be detected.
void FlJobEditor::spend_updates(const FlAggregation& aggregation) {
  for (const FlJobEntry::UpdateKey& key : aggregation.updates) {
    FlUpdate update = entry_.updates.at(key);
    VCP_CHECK(update.counted_in == 0 && entry_.accepted > 0);  // An update counts once.
    transaction_.release(job_.owner, update.file.digest);
    --entry_.accepted;
    if (job_.terms.accepts_stale_updates()) {
      update.counted_in = job_.round;
      save(std::move(update));
    } else {
      transaction_.batch.erase(Table::fl_updates, fl_update_key(job_.id, update));
      entry_.updates.erase(key);
    }
  }
}

/// Drops models beyond the retention limits, except those that pending updates were trained from,
/// and those that may yet be chosen.
void FlJobEditor::drop_old_models() {
  std::uint64_t needed = job_.models.back().round;
  if (job_.terms.keep_best) needed -= std::min(needed - 1, kModelsAwaitingScores);
  for (const auto& [key, update] : entry_.updates) {
    if (update.counted_in == 0) needed = std::min(needed, key.first);
  }
  const FlOptions& limits = rounds_.options();
  std::size_t kept = 0;
  std::uint64_t bytes = 0;
  auto first = job_.models.end();
  while (first != job_.models.begin()) {
    const FlModel& model = *std::prev(first);
    bytes += model.file.size;
    const bool fits = kept < limits.keep_models && bytes <= limits.keep_model_bytes;
    if (!fits && model.round < needed) break;
    --first;
    ++kept;
  }
  for (auto model = job_.models.begin(); model != first; ++model) {
    transaction_.release(job_.owner, model->file.digest);
  }
  job_.models.erase(job_.models.begin(), first);
  VCP_CHECK(!job_.models.empty() && job_.models.front().round <= needed);
  // Updates trained from a dropped model are rejected anyway, so their records are not needed.
  while (!entry_.updates.empty() &&
         entry_.updates.begin()->first.first < job_.models.front().round) {
    transaction_.batch.erase(Table::fl_updates,
                             fl_update_key(job_.id, entry_.updates.begin()->second));
    entry_.updates.erase(entry_.updates.begin());
  }
}

// --- Records

void FlJobEditor::save() {
  job_.updated_at = transaction_.now;
  write_record();
  if (job_.is_at_rest()) transaction_.consumer<Watches>().wake(job_.id);
}

void FlJobEditor::write_record() {
  job_.attended_at = transaction_.now;
  transaction_.batch.put(Table::fl_jobs, job_.id.view(), encode(job_));
  entry_.job = std::make_shared<const FlJob>(job_);
  entry_.commit = transaction_.commit;
}

void FlJobEditor::save(FlUpdate update) {
  transaction_.batch.put(Table::fl_updates, fl_update_key(job_.id, update), encode(update));
  FlJobEntry::UpdateKey key{update.round, update.client};
  entry_.updates.insert_or_assign(std::move(key), std::move(update));
  entry_.commit = transaction_.commit;
}

void FlJobEditor::announce(std::uint64_t round, std::string_view state, std::string metrics) {
  transaction_.announce(Event::OfRound{.job = job_.id.to_string(),
                                       .round = round,
                                       .state = std::string(state),
                                       .owner = job_.owner,
                                       .metrics = std::move(metrics)});
}

}  // namespace vcp::server

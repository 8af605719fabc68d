// SPDX-License-Identifier: Apache-2.0
// Opening and closing the rounds of FL jobs.
#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <mutex>

#include "closing.hpp"
#include "engine/transaction.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

constexpr Duration kRetryAfter{1'000};  ///< delay before retrying, e.g. if the pool was full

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

std::string render_metrics(const FlRound& round, const std::optional<double>& epsilon) {
  std::string text;
  json::Writer writer(text);
  writer.begin_object().member("clients", round.count);
  for (const auto& [name, value] : round.metrics) writer.member(name, value);
  if (epsilon) writer.member("epsilon_spent", *epsilon);
  writer.end_object();
  return text;
}

}  // namespace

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

// --- Opening

/// Opens the round that trains from the newest model, or completes the job.
void FlJobs::open_next_round(Transaction& transaction, const Entry& entry, FlJob& job) {
  job.round = job.models.back().round;
  job.opened_at = transaction.now;
  job.closes_at = transaction.now + Duration(job.terms.round_timeout_ms);
  job.extended = false;
  const Result<> admitted = entry.plan ? entry.plan->admit(job.rounds_done()) : Result<>();
  // Cancel training tasks whose updates would arrive too late.
  release_nodes(transaction, job,
                job.terms.accepts_stale_updates() ? job.models.front().round : job.round);
  if (job.round <= job.terms.rounds && admitted) {
    if (job.state == FlState::running) request_training(transaction, entry, job);
    return announce(transaction, job, job.round, "open");
  }
  release_nodes(transaction, job);
  job.state = FlState::completed;
  job.reason = job.round > job.terms.rounds ? "" : admitted.error().message;
  announce(transaction, job, job.rounds_done(), "completed");
}

// --- Deadlines

void FlJobs::advance(Transaction& transaction) {
  const std::unique_lock lock(mutex_);
  for (auto& [id, entry] : entries_) advance(transaction, entry);
  arm_timer(transaction.now);
}

/// Shifts deadlines after a clock adjustment, so that rounds keep their duration.
void FlJobs::follow_clock(Transaction& transaction, Duration by) {
  const std::unique_lock lock(mutex_);
  for (auto& [id, entry] : entries_) {
    if (entry.retry_at) *entry.retry_at += by;
    if (entry.job->state != FlState::running) continue;
    FlJob job = *entry.job;
    job.closes_at += by;
    put(transaction, entry, std::move(job));
  }
}

/// Closes the round if it has all its updates, or handles its timeout if that has passed.
void FlJobs::advance(Transaction& transaction, Entry& entry) {
  if (entry.job->state != FlState::running || entry.closing) return;
  if (entry.retry_at && *entry.retry_at > transaction.now) return;
  if (entry.accepted >= entry.job->terms.target()) {
    start_closing(transaction, entry);
  } else if (entry.job->closes_at <= transaction.now) {
    time_out(transaction, entry);
  }
}

void FlJobs::time_out(Transaction& transaction, Entry& entry) {
  if (entry.accepted >= entry.job->terms.least()) return start_closing(transaction, entry);
  FlJob job = *entry.job;
  if (!job.extended) {
    job.extended = true;
    job.closes_at = transaction.now + Duration(job.terms.round_timeout_ms);
    announce(transaction, job, job.round, "extended");
    request_training(transaction, entry, job);
  } else {
    release_nodes(transaction, job);
    job.state = FlState::paused;
    job.reason = "round " + std::to_string(job.round) + " had " + std::to_string(entry.accepted) +
                 " of at least " + std::to_string(job.terms.least()) +
                 " updates when it timed out for the second time";
    announce(transaction, job, job.round, "paused");
  }
  put(transaction, entry, std::move(job));
}

/// Sets the timer to wake the writer at the earliest deadline of any round.
void FlJobs::arm_timer(Time now) {
  std::optional<Time> next;
  for (const auto& [id, entry] : entries_) {
    if (entry.job->state != FlState::running || entry.closing) continue;
    const Time due = entry.retry_at.value_or(entry.job->closes_at);
    next = std::min(next.value_or(due), due);
  }
  timer_.cancel();
  if (!next) return;
  timer_.expires_after(std::max(*next - now, Duration{1}));
  timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) asio::co_spawn(io_, tick(), asio::detached);
  });
}

struct FlJobs::AdvanceJobs {
  Result<> run(Transaction& transaction) const {
    transaction.fl_jobs->advance(transaction);
    return {};
  }
};

Async<void> FlJobs::tick() {
  const AdvanceJobs command;
  const auto advanced = co_await coordinator_.send_internal(command);
  if (!advanced) spdlog::error("cannot close FL rounds: {}", advanced.error().message);
}

// --- Aggregation

void FlJobs::start_closing(Transaction& transaction, Entry& entry) {
  entry.closing = true;
  entry.retry_at.reset();
  announce(transaction, *entry.job, entry.job->round, "aggregating");
  asio::co_spawn(io_, close(plan_closing(entry)), asio::detached);
}

FlJobs::Closing FlJobs::plan_closing(const Entry& entry) {
  const FlJob& job = *entry.job;
  Contents& contents = coordinator_.contents();
  std::vector<Digest> files;
  const auto path = [&contents, &files](const StoredFile& file) {
    files.push_back(file.digest);
    return contents.files().path(file.digest);
  };
  Closing closing{.job = job.id,
                  .round = {.strategy = job.terms.strategy,
                            .model = path(job.models.back().file),
                            .updates = {},
                            .state = job.optimizer.transform(path),
                            .privacy = {},
                            .next_model = contents.new_path(),
                            .next_state = contents.new_path()},
                  .updates = {},
                  .files = {}};
  if (entry.plan) closing.round.privacy = entry.plan->round(job.clip, job.terms.target_clients);
  for (const auto& [key, update] : entry.updates) {
    if (update.counted_in != 0) continue;
    closing.updates.push_back(key);
    closing.round.updates.push_back({.client_id = update.client,
                                     .file = path(update.file),
                                     .num_samples = update.num_samples,
                                     .kind = update.kind,
                                     .staleness = job.round - update.round,
                                     .base = path(job.model(update.round)->file)});
  }
  closing.files = std::move(files);
  return closing;
}

/// Computes the next model and moves the new files into the content store. Runs on the slow pool.
Result<FlJobs::Aggregated> FlJobs::aggregate(const fl::Round& round, Contents& contents,
                                             Random& random, std::size_t threads) {
  VCP_TRY_ASSIGN(const auto outcome, fl::close_round(round, random, fl::on_threads(threads)));
  const auto take = [&contents](const std::filesystem::path& path) -> Result<Aggregated::File> {
    std::error_code error;
    const std::uint64_t size = std::filesystem::file_size(path, error);
    if (error) return fail(Code::io, "cannot read " + path.string() + ": " + error.message());
    VCP_TRY_ASSIGN(auto pin, contents.adopt(path));
    return Aggregated::File{.pin = std::move(pin), .size = size};
  };
  VCP_TRY_ASSIGN(auto model, take(round.next_model));
  Aggregated aggregated{.model = std::move(model), .optimizer = {}, .next_clip = outcome.next_clip};
  if (!outcome.has_state) return aggregated;
  VCP_TRY_ASSIGN(auto optimizer, take(round.next_state));
  aggregated.optimizer.emplace(std::move(optimizer));
  return aggregated;
}

struct FlJobs::FinishRound {
  Closing closing;
  Result<Aggregated> aggregated;

  Result<> run(Transaction& transaction) const {
    transaction.fl_jobs->finish_closing(transaction, closing, aggregated);
    return {};
  }
};

Async<void> FlJobs::close(Closing closing) {
  std::move_only_function<Result<Aggregated>()> work =
      [&closing, &contents = coordinator_.contents(), &random = coordinator_.random(),
       threads = options_.threads]() -> Result<Aggregated> {
    // Fetch the files. If the database cannot deliver one now, closing is retried later.
    for (const Digest& file : closing.files) {
      VCP_TRY(contents.files().size(file));
    }
    return aggregate(closing.round, contents, random, threads);
  };
  Result<Aggregated> aggregated = co_await coordinator_.pools().slow.run(std::move(work));
  FinishRound finish{.closing = std::move(closing), .aggregated = std::move(aggregated)};
  const auto finished = co_await coordinator_.send_internal(std::move(finish));
  if (!finished) spdlog::error("cannot close an FL round: {}", finished.error().message);
}

void FlJobs::finish_closing(Transaction& transaction, const Closing& closing,
                            const Result<Aggregated>& aggregated) {
  const std::unique_lock lock(mutex_);
  const Result<Entry*> found = entry_of(closing.job);
  if (!found) return;  // the job was deleted in the meantime
  Entry& entry = **found;
  entry.closing = false;
  if (aggregated) {
    publish(transaction, entry, closing, *aggregated);
  } else {
    fail_closing(transaction, entry, aggregated.error());
  }
  advance(transaction, entry);
  arm_timer(transaction.now);
}

void FlJobs::fail_closing(Transaction& transaction, Entry& entry, const Error& error) {
  if (error.code == Code::unavailable) {
    entry.retry_at = transaction.now + kRetryAfter;
    return;
  }
  FlJob job = *entry.job;
  release_nodes(transaction, job);
  job.state = FlState::paused;
  job.reason = "round " + std::to_string(job.round) + " could not be closed: " + error.message;
  spdlog::warn("FL job {}: {}", job.id.to_string(), job.reason);
  announce(transaction, job, job.round, "paused");
  put(transaction, entry, std::move(job));
}

/// Closes the round and opens the next one, in a single commit.
void FlJobs::publish(Transaction& transaction, Entry& entry, const Closing& closing,
                     const Aggregated& aggregated) {
  FlJob job = *entry.job;
  std::vector<const FlUpdate*> counted;
  for (const UpdateKey& key : closing.updates) counted.push_back(&entry.updates.at(key));
  FlRound round = summarize(job, counted);
  round.closed_at = transaction.now;
  transaction.batch.put(Table::fl_rounds, fl_round_key(job.id, round.round), encode(round));
  announce(transaction, job, round.round, "closed",
           render_metrics(round, view(entry).epsilon_after(round.round)));
  spend_updates(transaction, entry, closing);

  const StoredFile model = aggregated.model.record();
  transaction.refer(job.owner, model.digest, model.size);
  job.models.push_back({.round = job.round + 1, .file = model});
  const std::optional<StoredFile> before = std::exchange(job.optimizer, std::nullopt);
  if (aggregated.optimizer) {
    job.optimizer = aggregated.optimizer->record();
    transaction.refer(job.owner, job.optimizer->digest, job.optimizer->size);
  }
  if (before) transaction.release(job.owner, before->digest);
  job.clip = aggregated.next_clip.value_or(job.clip);
  drop_old_models(transaction, entry, job);
  open_next_round(transaction, entry, job);
  put(transaction, entry, std::move(job));
  ++rounds_closed_;
}

/// Releases the updates that were aggregated into the model. If the job accepts stale updates,
/// their records are kept so that duplicates can be detected.
void FlJobs::spend_updates(Transaction& transaction, Entry& entry, const Closing& closing) {
  const FlJob& job = *entry.job;
  for (const UpdateKey& key : closing.updates) {
    FlUpdate update = entry.updates.at(key);
    transaction.release(job.owner, update.file.digest);
    --entry.accepted;
    if (job.terms.accepts_stale_updates()) {
      update.counted_in = job.round;
      put_update(transaction, entry, std::move(update));
    } else {
      transaction.batch.erase(Table::fl_updates, fl_update_key(job.id, update));
      entry.updates.erase(key);
    }
  }
}

/// Drops models beyond the retention limits, except those that pending updates were trained from.
void FlJobs::drop_old_models(Transaction& transaction, Entry& entry, FlJob& job) const {
  std::uint64_t needed = job.models.back().round;
  for (const auto& [key, update] : entry.updates) {
    if (update.counted_in == 0) needed = std::min(needed, key.first);
  }
  std::size_t kept = 0;
  std::uint64_t bytes = 0;
  auto first = job.models.end();
  while (first != job.models.begin()) {
    const FlModel& model = *std::prev(first);
    bytes += model.file.size;
    const bool fits = kept < options_.keep_models && bytes <= options_.keep_model_bytes;
    if (!fits && model.round < needed) break;
    --first;
    ++kept;
  }
  for (auto model = job.models.begin(); model != first; ++model) {
    transaction.release(job.owner, model->file.digest);
  }
  job.models.erase(job.models.begin(), first);
  // Updates trained from a dropped model are rejected anyway, so their records are not needed.
  while (!entry.updates.empty() && entry.updates.begin()->first.first < job.models.front().round) {
    transaction.batch.erase(Table::fl_updates,
                            fl_update_key(job.id, entry.updates.begin()->second));
    entry.updates.erase(entry.updates.begin());
  }
}

}  // namespace vcp::server

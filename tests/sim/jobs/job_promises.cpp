// SPDX-License-Identifier: Apache-2.0
#include "job_promises.hpp"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <utility>

#include "model.hpp"
#include "state/content/usage_records.hpp"
#include "vcp/base/big_endian.hpp"

namespace vcp::sim {

using server::FlJob;
using server::FlJobView;
using server::FlState;
using server::FlUpdate;
using server::StoredFile;
using store::Table;

namespace {

/// The server does not follow smaller adjustments of the clock.
constexpr Duration kDeadlineSlack{1'000};

constexpr Duration kAggregationRetry{1'000};

/// The server looks at running jobs every second, so a longer silence is a pause of its process.
/// It need not notice a short one.
constexpr Duration kShortestPause{1'000};
constexpr Duration kNoticedPause{3'000};

/// Longer than any pause of a server, and than the queue of its pools.
constexpr Duration kLongestStall{30'000};

std::vector<FlJobView> jobs_of(const server::Assembly& parts) {
  return parts.services.views.fl_jobs.list(std::nullopt, {}, {}, SIZE_MAX);
}

FlJobId job_in(std::string_view key) {
  FlJobId id;
  std::ranges::copy(key.substr(0, id.bytes.size()), id.bytes.begin());
  return id;
}

}  // namespace

std::uint64_t JobPromises::Ledger::pending() const {
  return static_cast<std::uint64_t>(
      std::ranges::count_if(updates, [](const auto& entry) { return !entry.second.is_counted; }));
}

std::size_t JobPromises::unfinished() const {
  return static_cast<std::size_t>(std::ranges::count_if(ledgers_, [](const auto& entry) {
    return !entry.second.is_deleted && entry.second.job.state != FlState::completed;
  }));
}

// --- What becomes durable

void JobPromises::stored(const store::Batch& batch, const Durable& durable) {
  bool has_changed = false;
  std::vector<std::pair<FlJobId, UpdateKey>> erased;
  batch.for_each([&](const store::Batch::Write& write) {
    if (write.table == Table::fl_jobs && write.erase) {
      promises_.require(doomed_.contains(job_in(write.key)), "a job was deleted unasked");
      ledgers_.at(job_in(write.key)).is_deleted = true;
      promises_.reach(Path::job_deleted);
    } else if (write.table == Table::fl_jobs) {
      store_job(server::decode_fl_job(write.value).value(), durable);
    } else if (write.table == Table::fl_updates && write.erase) {
      const std::string_view rest = write.key.substr(sizeof(FlJobId));
      erased.emplace_back(job_in(write.key),
                          UpdateKey(read_u64(rest), rest.substr(sizeof(std::uint64_t))));
    } else if (write.table == Table::fl_updates) {
      store_update(ledgers_.at(job_in(write.key)), server::decode_fl_update(write.value).value(),
                   durable);
    } else if (write.table == Table::fl_rounds && !write.erase) {
      store_round(ledgers_.at(job_in(write.key)), server::decode_fl_round(write.value).value());
    } else if (write.table == Table::receipts && !write.erase &&
               write.key.size() > sizeof(TaskId)) {
      promises_.expect_leaf(read_u64(write.value),
                            sha256(write.value.substr(sizeof(std::uint64_t))));
    } else {
      return;
    }
    has_changed = true;
  });
  for (const auto& [id, key] : erased) {
    const Ledger& ledger = ledgers_.at(id);
    promises_.require(ledger.is_deleted || ledger.updates.at(key).is_counted,
                      "an update was erased before it counted");
  }
  if (has_changed) check_references(durable);
}

void JobPromises::store_job(const FlJob& job, const Durable& durable) {
  Ledger& ledger = ledgers_[job.id];
  promises_.require(!ledger.is_deleted, "a deleted job came back");
  promises_.note(job.id.half(1) + job.round + std::to_underlying(job.state));
  if (job.round != ledger.job.round) {
    const double weight = read_weight(job.models.back().file, durable);
    if (ledger.models.empty()) ledger.models.push_back(weight);
    promises_.require(std::abs(weight - ledger.models.back()) < 1e-9, "round ", job.round, " of a ",
                      job.terms.strategy.name, " job has the wrong model");
  }
  promises_.require(job.round == ledger.models.size(), "a job is in round ", job.round, " after ",
                    ledger.models.size(), " models");
  promises_.require((job.state == FlState::completed) == (job.round > job.terms.rounds),
                    "a job did not complete with its last round");
  for (const server::FlModel& model : job.models) files_.insert(model.file.digest);
  if (job.optimizer) files_.insert(job.optimizer->digest);
  if (job.choice) check_choice(ledger, job, durable);
  count_transition(ledger.job, job);
  ledger.versions.emplace(job.state, job.round, job.updated_at);
  ledger.job = job;
}

/// The best model is that of its round, and no retained one is wider, or comparable and better.
void JobPromises::check_choice(const Ledger& ledger, const FlJob& job, const Durable& durable) {
  const server::FlModel& best = job.choice->model;
  promises_.require(
      std::abs(read_weight(best.file, durable) - ledger.models.at(best.round - 1)) < 1e-9,
      "the best model is not that of its round");
  for (const server::FlModel& model : job.models) {
    const bool is_better = model.score.coverage == best.score.coverage &&
                           model.score.value() < best.score.value() - 1e-9;
    promises_.require(!is_better && model.score.clients <= best.score.clients,
                      "a job has not chosen its best model");
  }
  if (job.model(best.round) == nullptr) promises_.reach(Path::best_model_outlasted);
}

void JobPromises::count_transition(const FlJob& before, const FlJob& job) {
  if (job.extended && !before.extended) promises_.reach(Path::round_extended);
  if (job.state == before.state) return;
  if (job.state == FlState::completed) {
    promises_.reach(Path::job_completed);
  } else if (before.state == FlState::paused) {
    promises_.reach(Path::job_resumed);
  } else if (job.reason.contains("timed out")) {
    promises_.require(ledgers_.at(job.id).pending() < job.terms.least(),
                      "a job timed out with enough updates");
    promises_.reach(Path::job_paused_at_deadline);
  } else if (job.state == FlState::paused) {
    // A full bucket needs an operator, as a full disk does. One that is away must pause nothing.
    promises_.require(
        job.reason == "paused on request" || job.reason.ends_with("the bucket is full"),
        "a job was paused: ", job.reason);
    promises_.reach(Path::job_paused);
  }
}

void JobPromises::store_update(Ledger& ledger, const FlUpdate& update, const Durable& durable) {
  const UpdateKey key{update.round, update.client};
  if (update.counted_in != 0) {
    return promises_.require(ledger.updates.at(key).is_counted, "an update was spent uncounted");
  }
  const FlJob& job = ledger.job;
  promises_.require(!ledger.updates.contains(key), "an update was accepted twice");
  promises_.require(job.state == FlState::running && !ledger.is_deleted,
                    "a job that does not run accepted an update");
  promises_.require(update.round == job.round || job.terms.accepts_stale_updates(),
                    "an update was accepted for a closed round");
  ledger.updates[key] = {.record = update, .weight = read_weight(update.file, durable)};
  files_.insert(update.file.digest);
  promises_.reach(Path::update_accepted);
}

void JobPromises::store_round(Ledger& ledger, const server::FlRound& round) {
  const server::FlTerms& terms = ledger.job.terms;
  promises_.require(round.round == ledger.models.size(), "round ", round.round,
                    " closed twice, or out of turn");
  std::vector<const Update*> counted;
  for (const server::FlRound::Member& member : round.clients) {
    const auto base = static_cast<std::uint64_t>(member.metrics.at(kBase));
    Update& update = ledger.updates.at({base, member.client});
    promises_.require(!std::exchange(update.is_counted, true), "an update counted twice");
    if (base < round.round) promises_.reach(Path::stale_update_counted);
    counted.push_back(&update);
  }
  promises_.require(counted.size() == round.count && round.count >= terms.least(),
                    "a round closed with too few updates");
  promises_.require(ledger.pending() == 0 || terms.accepts_stale_updates(),
                    "a round left out an update");
  promises_.reach(Path::round_closed);
  if (round.count < terms.target()) promises_.reach(Path::round_closed_at_deadline);
  aggregate(ledger, counted);
}

/// Computes the next model by the formulas of docs/internals/aggregation.md, with η = 1.
void JobPromises::aggregate(Ledger& ledger, const std::vector<const Update*>& updates) {
  const fl::Strategy& strategy = ledger.job.terms.strategy;
  double change = 0;
  double divisor = 0;
  for (const Update* update : updates) {
    const double delta = update->weight - ledger.models.at(update->record.round - 1);
    const auto staleness = static_cast<double>(ledger.models.size() - update->record.round);
    const double share =
        strategy.name == "fedbuff" ? 1 : static_cast<double>(update->record.num_samples);
    change += share * delta / std::sqrt(1 + staleness);
    divisor += share;
  }
  const double beta = strategy.name == "fedavgm" ? strategy.parameters.at("beta") : 0;
  ledger.momentum = beta * ledger.momentum + change / divisor;
  ledger.models.push_back(ledger.models.back() + ledger.momentum);
}

double JobPromises::read_weight(const StoredFile& file, const Durable& durable) {
  const Result<std::string> bytes = durable.read_content(file.digest);
  const std::optional<double> weight = bytes ? weight_in(*bytes) : std::nullopt;
  promises_.require(weight.has_value(), "a job was stored with a file that cannot be read");
  return weight.value_or(0);
}

// --- Content

/// Returns each file once for every reference to it.
std::vector<StoredFile> JobPromises::files_in_use() const {
  std::vector<StoredFile> files;
  for (const auto& [id, ledger] : ledgers_) {
    if (ledger.is_deleted) continue;
    for (const server::FlModel& model : ledger.job.models) files.push_back(model.file);
    if (ledger.job.optimizer) files.push_back(*ledger.job.optimizer);
    if (ledger.job.choice) files.push_back(ledger.job.choice->model.file);
    for (const auto& [key, update] : ledger.updates) {
      if (!update.is_counted) files.push_back(update.record.file);
    }
  }
  return files;
}

std::uint64_t JobPromises::bytes_in_use() const {
  std::set<Digest> counted;
  std::uint64_t bytes = 0;
  for (const StoredFile& file : files_in_use()) {
    if (counted.insert(file.digest).second) bytes += file.size;
  }
  return bytes;
}

void JobPromises::check_references(const Durable& durable) {
  References expected;
  for (const StoredFile& file : files_in_use()) ++expected[file.digest];
  for (const auto& [digest, count] : expected) {
    promises_.require(durable.read_content(digest).has_value(), "a job has lost a file");
  }
  for (auto at = files_.begin(); at != files_.end();) {
    const auto record = durable.records.get(Table::content, at->view()).value();
    const std::uint64_t count = record ? server::decode_content(*record).value().references : 0;
    promises_.require(count == expected[*at], "a file has ", count, " references instead of ",
                      expected[*at]);
    at = count == 0 ? files_.erase(at) : std::next(at);
  }
  const auto total =
      durable.records.get(Table::meta, std::string(server::kTotalPrefix) + kJobOwner).value();
  promises_.require((total ? read_u64(*total) : 0) == bytes_in_use(),
                    "the owner of the jobs is charged for other bytes than it stores");
}

void JobPromises::check_files(server::Assembly& parts) {
  while (parts.step_pools()) {  // A late upload may still be waiting for its removal.
  }
  const store::ContentStore& files = parts.services.contents.files();
  std::set<Digest> kept;
  promises_.require(files.for_each([&kept](const Digest& file) { kept.insert(file); }).has_value(),
                    "the files cannot be listed");
  const auto excuse = [&kept](std::string_view, std::string_view record) {
    for (const auto& file : server::decode_resumable(record).value().files())
      kept.erase(file.digest);
    return true;
  };
  static_cast<void>(parts.services.views.store.scan(Table::meta, server::kResumableKeys,
                                                    server::kResumableKeysEnd,
                                                    store::Order::ascending, excuse));
  promises_.require(kept == files_, kept.size(), " files are kept, and jobs use ", files_.size());
}

// --- What readers see

bool JobPromises::is_stored(const std::vector<FlJobView>& views) const {
  const auto matches = [this](const FlJobView& view) {
    const auto found = ledgers_.find(view.job->id);
    if (found == ledgers_.end() || found->second.is_deleted) return false;
    return encode(*view.job) == encode(found->second.job) &&
           view.accepted == found->second.pending();
  };
  const auto live =
      std::ranges::count_if(ledgers_, [](const auto& entry) { return !entry.second.is_deleted; });
  return std::ssize(views) == live && std::ranges::all_of(views, matches);
}

void JobPromises::check_views(const server::Assembly& parts, std::string_view when) {
  seen_ = jobs_of(parts);
  promises_.require(is_stored(seen_), "readers see other jobs than are stored, ", when);
  promises_.require(parts.services.views.usage.of(kJobOwner) == bytes_in_use(),
                    "readers see other usage than is stored, ", when);
}

void JobPromises::started(server::Assembly& parts) {
  check_views(parts, "after a restart");
  waits_.clear();
  looked_at_ = schedule_.steady();
  for (const FlJobView& view : seen_) {
    if (view.job->state != FlState::running) continue;
    // These timeouts are so short that an outage gives a round the whole of its timeout again.
    const Wait wait = follow(view, parts.services.contents.files());
    waits_.emplace(view.job->id, wait);
    if (view.accepted == 0) continue;
    promises_.reach(view.accepted < view.job->terms.target() ? Path::round_recovered
                                                             : Path::aggregation_recovered);
  }
}

void JobPromises::look(server::Assembly& parts, bool disk_failed) {
  if (disk_failed) {
    if (!is_stored(seen_)) promises_.reach(Path::job_rolled_back);
    return check_views(parts, "after a failed write");
  }
  for (const FlJobView& before : std::exchange(seen_, jobs_of(parts))) {
    if (before.closing && !parts.services.views.fl_jobs.find(before.job->id)) {
      promises_.reach(Path::job_deleted_while_aggregating);
    }
  }
  const Duration silence = schedule_.steady() - std::exchange(looked_at_, schedule_.steady());
  if (silence > kShortestPause) {
    for (auto& [id, wait] : waits_) {
      wait.since = looked_at_;
      wait.is_whole = silence > kNoticedPause;
    }
  }
  std::map<FlJobId, Wait> waits;
  for (const FlJobView& view : seen_) {
    if (view.job->state != FlState::running) continue;
    const Wait& wait = waits[view.job->id] = follow(view, parts.services.contents.files());
    check_progress(*view.job, wait, parts.wakes_at());
  }
  waits_ = std::move(waits);
}

/// Returns what a running job waits for, and since when.
JobPromises::Wait JobPromises::follow(const FlJobView& view, const store::ContentStore& files) {
  const FlJob& job = *view.job;
  const Phase phase{.round = job.round,
                    .extended = job.extended,
                    .closing = view.closing,
                    .is_full = view.accepted >= job.terms.target()};
  const Time now = schedule_.steady();
  const auto found = waits_.find(job.id);
  if (found == waits_.end()) return {.phase = phase, .since = now, .is_whole = true};
  const Wait& before = found->second;
  if (before.phase == phase) return before;
  if (before.phase.round != phase.round) return {.phase = phase, .since = now, .is_whole = true};
  if (before.phase.closing && !phase.closing) {
    promises_.reach(Path::aggregation_failed);
    promises_.require(std::filesystem::is_empty(files.directory() / "unfinished"),
                      "an aggregation that failed has left its files behind");
  }
  const bool has_timed_out = !phase.is_full && (phase.closing || phase.extended);
  if (before.is_whole && !before.phase.closing && has_timed_out) {
    promises_.require(now + kDeadlineSlack >= before.since + Duration(job.terms.round_timeout_ms),
                      "a round timed out early");
  }
  return {.phase = phase, .since = now, .is_whole = phase.extended && !before.phase.extended};
}

/// A round that is full is aggregated, and any other round is looked at when its deadline passes.
void JobPromises::check_progress(const FlJob& job, const Wait& wait, std::optional<Time> wakes_at) {
  const Time due = wait.since + kDeadlineSlack +
                   (wait.phase.is_full ? kAggregationRetry : Duration(job.terms.round_timeout_ms));
  promises_.require(wait.phase.closing || (wakes_at && *wakes_at <= due),
                    "nothing wakes the writer in time for round ", job.round, " of a job");
  promises_.require(schedule_.steady() <= due + kLongestStall, "a job is stuck in round ",
                    job.round);
}

// --- Responses

void JobPromises::showed(const FlJob& job) {
  const auto found = ledgers_.find(job.id);
  promises_.require(found != ledgers_.end() &&
                        found->second.versions.contains({job.state, job.round, job.updated_at}),
                    "a job was shown in a state that is not durable");
}

void JobPromises::took_update(const FlJobId& id, const FlUpdate& update, bool is_new) {
  auto& updates = ledgers_.at(id).updates;
  const auto found = updates.find({update.round, update.client});
  const bool is_durable = found != updates.end() && found->second.record == update;
  promises_.require(is_durable, "an update was acknowledged that is not durable");
  if (!is_new) return promises_.reach(Path::update_repeated);
  promises_.require(is_durable && !std::exchange(found->second.is_acknowledged, true),
                    "an update was acknowledged as new twice");
}

void JobPromises::deleted(const FlJobId& id) {
  promises_.require(ledgers_.at(id).is_deleted, "a deletion was acknowledged that is not durable");
}

}  // namespace vcp::sim

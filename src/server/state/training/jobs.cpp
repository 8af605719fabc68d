// SPDX-License-Identifier: Apache-2.0
#include "jobs.hpp"

#include <algorithm>
#include <ranges>

#include "records/read_table.hpp"
#include "records/training/kept_round.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

/// Reads the records of Table::meta whose keys are `prefix` followed by a client's name or a round.
template <class Record>
Result<std::vector<Record>> read_with_prefix(const store::Backend& backend,
                                             const std::string& prefix,
                                             Result<Record> (*decode)(std::string_view)) {
  std::vector<Record> records;
  VCP_TRY(read_table(backend, Table::meta, decode, records, prefix, prefix + '\xff'));
  return records;
}

using FlEntries = std::map<FlJobId, FlJobEntry>;

Result<FlJobEntry> make_entry(FlJob job) {
  FlJobEntry entry;
  if (job.terms.privacy) {
    auto plan = fl::PrivacyPlan::make(*job.terms.privacy, job.terms.strategy, job.terms.rounds,
                                      job.terms.noise_source());
    if (!plan) return fail(Code::corrupt, "a stored FL job is damaged: " + plan.error().message);
    entry.plan = std::make_shared<const fl::PrivacyPlan>(std::move(*plan));
  }
  entry.roster.open_round(job.round);
  entry.job = std::make_shared<const FlJob>(std::move(job));
  return entry;
}

Result<> restore_update(FlEntries& entries, std::string_view key, std::string_view bytes) {
  VCP_TRY_ASSIGN(FlUpdate update, decode_fl_update(bytes));
  FlJobId id;
  std::ranges::copy(key.substr(0, id.bytes.size()), id.bytes.begin());
  const auto found = entries.find(id);
  if (found == entries.end()) return fail(Code::corrupt, "a stored FL update has no job");
  FlJobEntry& entry = found->second;
  if (!entry.job->model(update.round)) return fail(Code::corrupt, "an FL update has no model");
  if (update.counted_in == 0) ++entry.accepted;
  entry.roster.note_sent(update);
  FlJobEntry::UpdateKey place{update.round, update.client};
  entry.updates.emplace(std::move(place), std::move(update));
  return {};
}

/// Restores a job's clients, the inputs that it keeps for audits, and its secure messages.
Result<> restore_details(const store::Backend& backend, FlJobEntry& entry, Time now) {
  const FlJobId& id = entry.job->id;
  VCP_TRY_ASSIGN(const auto sites, read_with_prefix(backend, fl_site_key(id, ""), decode_fl_site));
  for (const FlSite& site : sites) entry.roster.restore(site, now);
  VCP_TRY_ASSIGN(auto kept, read_with_prefix(backend, fl_kept_prefix(id), decode_fl_kept_round));
  for (FlKeptRound& inputs : kept) {
    auto& place = entry.kept[inputs.round];
    place = std::make_shared<const FlKeptRound>(std::move(inputs));
  }
  if (!entry.job->secure) return {};
  VCP_TRY_ASSIGN(const auto messages,
                 read_with_prefix(backend, secure_message_prefix(id), decode_secure_message));
  for (const SecureMessage& message : messages) entry.transcript.add(message);
  return {};
}

}  // namespace

Result<> FlJobs::load(Time now) {
  std::vector<FlJob> jobs;
  VCP_TRY(read_table(backend_, Table::fl_jobs, decode_fl_job, jobs));
  FlEntries entries;
  for (FlJob& job : jobs) {
    const FlJobId id = job.id;
    VCP_TRY_ASSIGN(entries[id], make_entry(std::move(job)));
  }
  Result<> restored;
  VCP_TRY(backend_.scan(Table::fl_updates, "", "", store::Order::ascending,
                        [&](std::string_view key, std::string_view bytes) {
                          restored = restore_update(entries, key, bytes);
                          return restored.has_value();
                        }));
  VCP_TRY(restored);
  for (auto& [id, entry] : entries) VCP_TRY(restore_details(backend_, entry, now));
  const MutexLock lock(mutex_);
  entries_.swap(entries);
  ids_.clear();
  for (const auto& [id, entry] : entries_) index(*entry.job);
  return {};
}

// --- Reading

std::optional<FlJobView> FlJobs::find(const FlJobId& id) const {
  const SharedLock lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end()) return std::nullopt;
  return found->second.view();
}

std::vector<FlJobView> FlJobs::list(const std::optional<std::string>& owner,
                                    std::optional<FlState> state,
                                    const std::optional<FlJobId>& before, std::size_t limit) const {
  std::vector<FlJobView> page;
  const SharedLock lock(mutex_);
  const auto listed = ids_.find(owner);
  if (listed == ids_.end()) return page;
  const std::set<FlJobId>& ids = listed->second;
  auto at = before ? ids.lower_bound(*before) : ids.end();
  while (at != ids.begin() && page.size() < limit) {
    const FlJobEntry& entry = entries_.at(*--at);
    if (!state || entry.job->state == *state) page.push_back(entry.view());
  }
  return page;
}

std::uint64_t FlJobs::count(const std::string& owner) const {
  const SharedLock lock(mutex_);
  const auto found = ids_.find(owner);
  return found == ids_.end() ? 0 : found->second.size();
}

void FlJobs::index(const FlJob& job) {
  ids_[job.owner].insert(job.id);
  ids_[std::nullopt].insert(job.id);
}

void FlJobs::unindex(const FlJob& job) {
  ids_[job.owner].erase(job.id);
  ids_[std::nullopt].erase(job.id);
}

std::optional<FlRound> FlJobs::open_round(const FlJobId& id) const {
  const SharedLock lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end()) return std::nullopt;
  return summarize(*found->second.job, found->second.pending());
}

Result<std::optional<FlRound>> FlJobs::closed_round(const FlJobId& id, std::uint64_t round) const {
  VCP_TRY_ASSIGN(const auto stored, backend_.get(Table::fl_rounds, fl_round_key(id, round)));
  if (!stored) return std::nullopt;
  return decode_fl_round(*stored);
}

Result<std::vector<FlEvaluation>> FlJobs::evaluations(const FlJobId& id,
                                                      std::uint64_t round) const {
  return read_with_prefix(backend_, fl_evaluation_key(id, round, ""), decode_fl_evaluation);
}

std::map<std::string, FlSite> FlJobs::sites(const FlJobId& id, const std::string& first,
                                            std::size_t limit) const {
  const SharedLock lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end()) return {};
  const auto& all = found->second.roster.sites();
  const auto begin = all.lower_bound(first);
  return {begin, std::ranges::next(begin, static_cast<std::ptrdiff_t>(limit), all.end())};
}

void FlJobs::add_awaited(FlJobView& view, const FlRoster::Names& token_holders) const {
  const SharedLock lock(mutex_);
  const auto found = entries_.find(view.job->id);
  if (found == entries_.end() || found->second.job->round != view.job->round) return;
  view.awaited = found->second.awaited(token_holders);
  view.lost_evaluators = found->second.lost_evaluators();
  view.commit = found->second.commit;
}

std::shared_ptr<const FlKeptRound> FlJobs::kept_round(const FlJobId& id,
                                                      std::uint64_t round) const {
  const SharedLock lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end() || !found->second.kept.contains(round)) return nullptr;
  return found->second.kept.at(round);
}

Result<SecurePrompt> FlJobs::prompt(const FlJobId& id, const std::string& client) const {
  const SharedLock lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end()) return not_found("FL job");
  const FlJobEntry& entry = found->second;
  SecurePrompt wanted{.job = entry.job, .commit = entry.commit};
  wanted.awaited = entry.job->is_collecting() && entry.transcript.awaits(*entry.job, client);
  if (wanted.awaited) wanted.messages = entry.transcript.needed_by(*entry.job, client);
  return wanted;
}

Result<> FlJobs::may_send(const FlJobId& id, std::uint64_t round, const std::string& client) const {
  const SharedLock lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end()) return not_found("FL job");
  if (found->second.updates.contains({round, client})) return {};
  return found->second.check_accepts(round, client);
}

FlJobs::Statistics FlJobs::statistics() const {
  const SharedLock lock(mutex_);
  Statistics statistics{
      .jobs = {}, .updates_accepted = updates_accepted_, .rounds_closed = rounds_closed_};
  for (const auto& [id, entry] : entries_) ++statistics.jobs[entry.job->state];
  return statistics;
}

bool FlJobs::uses_module(const Module& module) const {
  const SharedLock lock(mutex_);
  return std::ranges::any_of(entries_, [&](const auto& each) {
    const FlJob& job = *each.second.job;
    return (module.is_published() || job.owner == module.owner) &&
           job.state != FlState::completed && job.terms.trainer &&
           job.terms.trainer->module == module.digest;
  });
}

// --- For the writer

std::vector<FlJobId> FlJobs::ids() const {
  const SharedLock lock(mutex_);
  const auto keys = std::views::keys(entries_);
  return {keys.begin(), keys.end()};
}

std::vector<FlJobId> FlJobs::due_jobs(Time now) const {
  std::vector<FlJobId> ids;
  const SharedLock lock(mutex_);
  for (const auto& [id, entry] : entries_) {
    if (entry.is_due(now)) ids.push_back(id);
  }
  return ids;
}

Time FlJobs::next_deadline() const {
  const SharedLock lock(mutex_);
  Time next = Time::max();
  for (const auto& [id, entry] : entries_) next = std::min(next, entry.deadline());
  return next;
}

}  // namespace vcp::server

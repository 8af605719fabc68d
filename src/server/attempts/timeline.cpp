// SPDX-License-Identifier: Apache-2.0
#include "timeline.hpp"

#include <algorithm>
#include <map>
#include <ranges>

#include "vcp/model/history.hpp"
#include "vcp/model/protocol/log_cut.hpp"
#include "vcp/model/replication.hpp"

namespace vcp::server {
namespace {

using EntriesByEpoch = std::map<Epoch, TimelineEntry>;

TimelineEntry& add_entry(EntriesByEpoch& entries, const model::Lease& lease) {
  return entries[lease.epoch] = {.epoch = lease.epoch, .node = lease.node.value, .lease = &lease};
}

void set_end(TimelineEntry& entry, Time at, RunStatus outcome, std::string_view detail) {
  if (at != Time()) entry.ended_at = at;
  entry.outcome = outcome;
  entry.detail = detail;
}

EntriesByEpoch entries_of(const model::Task& task) {
  EntriesByEpoch entries;
  for (const model::Lease& lease : task.leases) add_entry(entries, lease);
  for (const model::NodeResult& answer : task.node_results) {
    TimelineEntry& entry = add_entry(entries, answer.lease);
    set_end(entry, answer.reported_at, answer.outcome, answer.detail);
    entry.answer = &answer;
  }
  if (task.history) {
    for (const model::EndedLease& ended : task.history->leases) {
      set_end(add_entry(entries, ended.lease), ended.ended_at, ended.outcome, ended.detail);
    }
  }
  for (const model::Attempt& failure : task.failures) {
    const TimelineEntry bare{
        .epoch = failure.epoch, .node = failure.node.value, .outcome = failure.outcome};
    TimelineEntry& entry = entries.try_emplace(failure.epoch, bare).first->second;
    // For a result, this says why it was rejected.
    if (entry.detail.empty()) entry.detail = failure.detail;
  }
  return entries;
}

}  // namespace

Timeline timeline_of(const model::Task& task) {
  // The results of a reused task are those of another task's attempts.
  if (task.reused || model::replication_of(task).anonymous) return {};
  const EntriesByEpoch entries = entries_of(task);
  Timeline timeline{.omitted =
                        task.started - std::min<std::uint64_t>(task.started, entries.size())};
  for (const auto& [epoch, entry] : entries) {
    const bool is_secret = entry.lease != nullptr && entry.lease->audit && !is_final(task.status);
    if (!is_secret) timeline.attempts.push_back(entry);
  }
  return timeline;
}

model::AttemptLog log_of(const model::Task& task, const TimelineEntry& attempt) {
  if (const model::AttemptLog* const kept = model::find_log(task, attempt.epoch)) return *kept;
  if (attempt.answer != nullptr) return model::log_of(attempt.epoch, *attempt.answer->result);
  return {};
}

model::AttemptLog latest_log(const model::Task& task) {
  const Timeline timeline = timeline_of(task);
  for (const TimelineEntry& attempt : timeline.attempts | std::views::reverse) {
    model::AttemptLog log = log_of(task, attempt);
    if (!log.text.empty() || log.cut) return log;
  }
  return {};
}

KeptLog unreported_log(const model::Task& task) {
  model::AttemptLog latest = latest_log(task);
  const TimelineEntry attempt = entries_of(task)[latest.epoch];
  if (!latest.is_partial && attempt.outcome != RunStatus::cancelled) return {};
  if (!attempt.lease || attempt.lease->granted_at < task.stretches->verified.at) return {};
  return protocol::kept_log(std::move(latest.text), latest.cut);
}

}  // namespace vcp::server

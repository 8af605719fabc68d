// SPDX-License-Identifier: Apache-2.0
#include "lease_table.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "vcp/base/text/utf8_text.hpp"

namespace vcp::node {

namespace {

/// A task may run for up to an hour. A training task may take as long as the longest round, and a
/// stretch, which the node can hand over, as long as its whole task.
constexpr std::chrono::hours kLongestRun{1};
constexpr std::chrono::hours kLongestTask{30 * 24};

/// Output is buffered outside the program's memory. It may use this fraction of the node's memory
/// limit, or more if the lease reserves memory for it.
constexpr std::uint64_t kOutputDivisor = 4;
constexpr std::uint64_t kMinOutputMb = 1;

/// The limit on log bytes in one request. JSON escaping can turn one byte into six.
constexpr std::size_t kMaxLogBytes = 128 << 10;

bool has_started(const LeaseEntry& held) {
  return held.state == LeaseEntry::State::running || held.state == LeaseEntry::State::finished;
}

/// Returns true if the lease's result is in flight and about to be settled. Results with files are
/// excluded, because they can take a long time to send.
bool is_sent(const LeaseEntry& held) {
  return held.state == LeaseEntry::State::finished && !held.report && held.file_bytes == 0;
}

/// Returns true if the node is doing work for the lease that does not count towards its time limit.
bool is_preparing(const LeaseEntry& held) {
  return held.file_bytes > 0 || !has_started(held) ||
         (held.state == LeaseEntry::State::running && held.preparing_since);
}

std::optional<double> progress_of(const LeaseEntry& held, LeaseEntry::Clock::time_point now) {
  if (held.state == LeaseEntry::State::finished) return 1;
  if (is_preparing(held) || held.lease.max_execution_time.count() <= 0) {
    return std::nullopt;
  }
  Load::Seconds elapsed = now - held.since - held.preparation_time;
  return std::clamp(elapsed / Load::Seconds(held.lease.max_execution_time), 0.0, 1.0);
}

/// Shortens a stretch that would pass more checkpoints than a report can list.
void limit_checkpoints(Lease& lease) {
  const std::uint64_t interval = lease.limits.checkpoint_interval.value_or(0);
  if (!lease.stretch || interval == 0) return;
  const std::uint64_t passed = gas_before(lease) / interval;
  const std::uint64_t last = lease.stretch->until_gas / interval;
  if (last < passed || last - passed < protocol::kMaxReportedCheckpoints) return;
  lease.stretch->until_gas = (passed + protocol::kMaxReportedCheckpoints) * interval;
}

/// Returns a source that reads a state without keeping it on disk.
ByteSource borrowed_state(const std::shared_ptr<const ByteSource>& state) {
  return {.size = state->size,
          .read = [weak = std::weak_ptr(state)](std::uint64_t offset,
                                                std::span<char> out) -> Result<std::size_t> {
            if (const auto source = weak.lock()) return source->read(offset, out);
            return fail(Code::conflict, "the task has moved on from this state");
          }};
}

void stop_to_hand_back(LeaseEntry& held) {
  held.hand_back = true;
  held.stop.request_stop();
}

}  // namespace

void LeaseTable::enter(LeaseEntry& held, LeaseEntry::State state) {
  if (!has_started(held)) --unstarted_;
  held.state = state;
  if (!has_started(held)) ++unstarted_;
  held.since = LeaseEntry::Clock::now();
}

LeaseEntryPtr LeaseTable::accept(Lease lease) {
  auto held = std::make_shared<LeaseEntry>();
  held->lease = std::move(lease);
  if (held->lease.stretch) {
    held->stretch = std::make_unique<StretchEntry>();
    limit_checkpoints(held->lease);
  }
  held->since = LeaseEntry::Clock::now();
  const MutexLock lock(mutex_);
  if (!held_.try_emplace(held->lease.epoch, held).second) return nullptr;  // duplicate lease
  ++unstarted_;
  if (std::optional<Refusal> refusal = refusal_of(held->lease)) {
    end(held, RunStatus::handed_back, std::move(refusal->reason), refusal->unfit);
    return nullptr;
  }
  limit_output(*held);
  if (held->stretch) release_states_of(held->lease.task_id);
  return held;
}

/// A task's next lease can overtake the response to the upload of its last state. It shows that the
/// coordinator is done with that upload, which must not keep the disk from the next state.
void LeaseTable::release_states_of(const std::string& task_id) {
  for (const auto& [epoch, held] : held_) {
    if (!held->stretch || !held->stretch->has_paused || held->lease.task_id != task_id) continue;
    held->stretch->end.reset();
    held->discarded = true;
  }
}

std::optional<LeaseTable::Refusal> LeaseTable::refusal_of(const Lease& lease) const {
  if (closed_) return Refusal{"the node is shutting down"};
  // Results in flight don't occupy a slot: the coordinator may already have reused it.
  // Nor do the logs of revoked leases.
  const auto has_slot = [](const auto& each) {
    return !is_sent(*each.second) && !each.second->owes_log;
  };
  if (held_.size() - sent_ > bounds_.slots &&
      std::cmp_greater(std::ranges::count_if(held_, has_slot), bounds_.slots)) {
    return Refusal{"the node has no free slot"};
  }
  if (lease.proof && !lease.proof->has_files()) {
    return Refusal{"the circuit has no proving key or witness generator", true};
  }
  if (lease.needed_mb() > bounds_.memory_mb) {
    return Refusal{"it needs " + std::to_string(lease.needed_mb()) +
                       " MB of memory, but this node offers tasks only " +
                       std::to_string(bounds_.memory_mb) + " MB",
                   true};
  }
  if (lease.max_execution_time > (lease.training || lease.stretch ? kLongestTask : kLongestRun)) {
    return Refusal{"its time limit is longer than this node allows", true};
  }
  return std::nullopt;
}

void LeaseTable::limit_output(LeaseEntry& held) const {
  model::RunLimits& limits = held.lease.limits;
  const std::uint64_t counted_mb = held.lease.needed_mb() - limits.memory_mb;
  const std::uint64_t most_mb =
      std::max({counted_mb, bounds_.memory_mb / kOutputDivisor, kMinOutputMb});
  held.output_capped = limits.output_bytes > most_mb << 20 ||
                       limits.files_bytes.value_or(0) > file_bytes_per_thread();
  limits.output_bytes = std::min(limits.output_bytes, most_mb << 20);
  if (limits.files_bytes)
    limits.files_bytes = std::min(*limits.files_bytes, file_bytes_per_thread());
}

void LeaseTable::ready(const LeaseEntryPtr& held) {
  const MutexLock lock(mutex_);
  if (held->state != LeaseEntry::State::fetching || held->discarded) return;
  enter(*held, LeaseEntry::State::waiting);
  const auto priority = [](const LeaseEntryPtr& each) { return each->lease.priority; };
  waiting_.insert(std::ranges::upper_bound(waiting_, priority(held), std::greater(), priority),
                  held);
  startable_.notify_one();
}

void LeaseTable::abandon(const LeaseEntryPtr& held, RunStatus status, std::string detail) {
  const MutexLock lock(mutex_);
  if (held->state != LeaseEntry::State::fetching || held->discarded) return;
  end(held, status, std::move(detail));
}

void LeaseTable::refuse(const LeaseEntryPtr& held, std::string detail) {
  const MutexLock lock(mutex_);
  if (held->state != LeaseEntry::State::fetching || held->discarded) return;
  end(held, RunStatus::handed_back, std::move(detail), true);
}

bool LeaseTable::can_start() const {
  if (waiting_.empty() || unsent_file_bytes_ > bounds_.file_bytes) return false;
  const Lease& next = waiting_.front()->lease;
  if (unsent_files_ >= bounds_.unsent_files && (next.limits.files_bytes || next.stretch)) {
    return false;
  }
  return running_memory_mb_ + next.needed_mb() <= bounds_.memory_mb;
}

LeaseEntryPtr LeaseTable::take() {
  MutexLock lock(mutex_);
  startable_.wait(lock, [this]() VCP_REQUIRES(mutex_) { return shut_down_ || can_start(); });
  if (shut_down_) return nullptr;
  auto held = std::move(waiting_.front());
  waiting_.pop_front();
  enter(*held, LeaseEntry::State::running);
  running_.push_back(held);
  running_memory_mb_ += held->lease.needed_mb();
  if (can_start()) startable_.notify_one();  // a large task may have freed memory for several
  return held;
}

void LeaseTable::set_preparing(LeaseEntry& held, bool preparing) {
  const MutexLock lock(mutex_);
  const auto now = LeaseEntry::Clock::now();
  if (held.preparing_since) held.preparation_time += now - *held.preparing_since;
  held.preparing_since = preparing ? std::optional(now) : std::nullopt;
}

std::size_t LeaseTable::preparing_since_before(LeaseEntry::Clock::time_point time) const {
  const MutexLock lock(mutex_);
  return static_cast<std::size_t>(std::ranges::count_if(held_, [time](const auto& each) {
    const LeaseEntry& held = *each.second;
    if (held.state == LeaseEntry::State::fetching) return held.since < time;
    return held.state == LeaseEntry::State::running && held.preparing_since.value_or(time) < time;
  }));
}

bool LeaseTable::needs_module(const Digest& module) const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(
      held_, [&module](const auto& each) { return each.second->lease.module_id == module; });
}

bool LeaseTable::finish(const LeaseEntryPtr& held, Report report, Load::Seconds thread_time) {
  const MutexLock lock(mutex_);
  std::erase(running_, held);
  running_memory_mb_ -= held->lease.needed_mb();
  if (can_start()) startable_.notify_one();
  // Preparation is done once for many tasks, so it does not predict how long the next one takes.
  thread_time = std::max(Load::Seconds(thread_time - held->preparation_time), Load::Seconds(0));
  per_task_ = average_task_time(per_task_, thread_time);
  if (held->discarded) {
    if (!held->owes_log || report.log.empty()) return false;
    keep_log(held, std::move(report));
  } else if (held->hand_back && report.status == RunStatus::cancelled) {
    end(held, RunStatus::handed_back,
        closed_ ? "the node is shutting down" : "the node had to stop before a checkpoint");
  } else if (held->output_capped && report.status == RunStatus::output_too_large) {
    // Memory may be available later, but the owner's limit on files makes the node unfit.
    const bool unfit = held->lease.limits.files_bytes.has_value();
    end(held, RunStatus::handed_back, "it writes more output than this node has room for", unfit);
  } else {
    keep_result(held, std::move(report));
  }
  return finished_.size() == 1;
}

void LeaseTable::keep_result(const LeaseEntryPtr& held, Report report) {
  enter(*held, LeaseEntry::State::finished);
  held->file_bytes = report.file_bytes.size;
  unsent_file_bytes_ += held->file_bytes;
  held->has_file = report.has_bytes();
  if (held->has_file) {
    ++unsent_files_;
    last_file_at_ = held->since;
  } else {
    report.file_bytes.read = nullptr;  // An empty output folder may keep a file open as well.
  }
  if (held->stretch && report.status == RunStatus::paused) {
    held->stretch->has_paused = true;
    held->stretch->end = std::make_shared<const ByteSource>(std::move(report.file_bytes));
    report.file_bytes = borrowed_state(held->stretch->end);
    ++paused_;
  }
  held->report = std::move(report);
  finished_.push_back(held);
}

/// Queues the log of a revoked run as a late hand-back, which coordinators up to 0.4.0 ignore.
void LeaseTable::keep_log(const LeaseEntryPtr& held, Report report) {
  if (!held_.try_emplace(held->lease.epoch, held).second) return;
  end(held, RunStatus::handed_back, "the lease was revoked");
  held->report->log = std::move(report.log);
  held->report->log_truncated = report.log_truncated;
  held->report->log_cut = report.log_cut;
}

void LeaseTable::end(const LeaseEntryPtr& held, RunStatus status, std::string detail, bool unfit) {
  enter(*held, LeaseEntry::State::finished);
  held->report = Report{.task_id = held->lease.task_id,
                        .epoch = held->lease.epoch,
                        .rank = held->lease.rank,
                        .status = status,
                        .unfit = unfit,
                        .detail = std::move(detail)};
  finished_.push_back(held);
}

std::vector<Report> LeaseTable::take_finished(std::size_t max_count, std::size_t max_bytes) {
  std::vector<Report> reports;
  std::size_t bytes = 0;
  const MutexLock lock(mutex_);
  while (!finished_.empty() && reports.size() < max_count) {
    Report& next = *finished_.front()->report;
    bytes += next.output.size() + next.log.size() + next.public_signals.size();
    if (!reports.empty() && bytes > max_bytes) break;
    reports.push_back(std::move(next));
    finished_.front()->report.reset();
    if (is_sent(*finished_.front())) ++sent_;
    finished_.pop_front();
  }
  return reports;
}

void LeaseTable::requeue(std::vector<Report> reports) {
  const MutexLock lock(mutex_);
  for (Report& report : reports) {
    auto found = held_.find(report.epoch);
    if (found == held_.end()) continue;
    if (found->second->discarded) {
      drop_finished(report.epoch);
      continue;
    }
    if (is_sent(*found->second)) --sent_;
    found->second->report = std::move(report);
    finished_.push_back(found->second);
  }
}

void LeaseTable::settle(Epoch epoch) {
  const MutexLock lock(mutex_);
  drop_finished(epoch);
}

void LeaseTable::drop_finished(Epoch epoch) {
  const auto found = held_.find(epoch);
  if (found == held_.end()) return;
  if (is_sent(*found->second)) --sent_;
  const LeaseEntryPtr held = std::move(found->second);
  held_.erase(found);
  if (held->stretch && held->stretch->has_paused) {
    held->stretch->end.reset();
    --paused_;
  }
  if (held->has_file) --unsent_files_;
  unsent_file_bytes_ -= held->file_bytes;
  if (held->has_file || held->file_bytes > 0) startable_.notify_one();
}

void LeaseTable::cancel(Epoch epoch) {
  const MutexLock lock(mutex_);
  auto found = held_.find(epoch);
  if (found == held_.end()) return;
  auto held = found->second;
  if (held->state == LeaseEntry::State::finished) {
    held->discarded = true;  // it is removed when the coordinator responds to its result
  } else {
    held->owes_log = !held->lease.training;  // A training's log could reveal the node's data.
    discard(held);
  }
}

void LeaseTable::cancel_all() {
  const MutexLock lock(mutex_);
  auto all = std::exchange(held_, {});
  finished_.clear();
  sent_ = 0;
  paused_ = 0;
  unsent_file_bytes_ = 0;
  unsent_files_ = 0;
  for (auto& [epoch, held] : all) {
    if (held->state != LeaseEntry::State::finished) discard(held);
  }
}

void LeaseTable::discard(const LeaseEntryPtr& held) {
  held->discarded = true;
  held->stop.request_stop();
  if (!has_started(*held)) --unstarted_;
  if (held->state == LeaseEntry::State::waiting) drop_waiting(held);
  held_.erase(held->lease.epoch);
}

void LeaseTable::drop_waiting(const LeaseEntryPtr& held) {
  std::erase(waiting_, held);
  startable_.notify_one();  // the next lease in the queue may fit
}

void LeaseTable::hand_back_unstarted() {
  const MutexLock lock(mutex_);
  std::vector<LeaseEntryPtr> leases;
  for (const auto& [epoch, held] : held_) {
    if (!has_started(*held)) leases.push_back(held);
  }
  hand_back(leases);
}

void LeaseTable::hand_back_ready_before(LeaseEntry::Clock::time_point time) {
  const MutexLock lock(mutex_);
  std::vector<LeaseEntryPtr> leases;
  for (const LeaseEntryPtr& held : waiting_) {
    if (held->since < time) leases.push_back(held);
  }
  hand_back(leases);
}

std::optional<LeaseEntry::Clock::time_point> LeaseTable::waiting_since() const {
  const MutexLock lock(mutex_);
  if (waiting_.empty()) return std::nullopt;
  return (*std::ranges::min_element(waiting_, {}, &LeaseEntry::since))->since;
}

void LeaseTable::hand_back(const std::vector<LeaseEntryPtr>& leases) {
  for (const LeaseEntryPtr& held : leases) {
    if (held->state == LeaseEntry::State::waiting) drop_waiting(held);
    end(held, RunStatus::handed_back, "the node cannot start it in time");
  }
}

void LeaseTable::hand_back_running() {
  const MutexLock lock(mutex_);
  for (const auto& held : running_) {
    const bool is_pausing = held->stretch && held->stretch->hand_over.stop_requested();
    if (!is_pausing) stop_to_hand_back(*held);
  }
}

void LeaseTable::hand_over_stretches(LeaseEntry::Clock::time_point deadline) {
  const MutexLock lock(mutex_);
  std::vector<LeaseEntryPtr> unstarted;
  for (const auto& [epoch, held] : held_) {
    if (!held->stretch) continue;
    if (!has_started(*held)) unstarted.push_back(held);
    StretchEntry& stretch = *held->stretch;
    stretch.hand_back_at = std::min(deadline, stretch.hand_back_at.value_or(deadline));
    if (stretch.has_checkpoint) stretch.hand_over.request_stop();
  }
  hand_back(unstarted);
}

void LeaseTable::passed_checkpoint(LeaseEntry& held) {
  const MutexLock lock(mutex_);
  held.stretch->has_checkpoint = true;
  if (held.stretch->hand_back_at) held.stretch->hand_over.request_stop();
}

void LeaseTable::hand_back_overdue(LeaseEntry::Clock::time_point now) {
  const MutexLock lock(mutex_);
  for (const auto& held : running_) {
    if (!held->stretch || held->stretch->has_checkpoint) continue;
    const auto& deadline = held->stretch->hand_back_at;
    if (deadline && *deadline <= now) stop_to_hand_back(*held);
  }
}

void LeaseTable::close() {
  const MutexLock lock(mutex_);
  closed_ = true;
}

void LeaseTable::shut_down() {
  const MutexLock lock(mutex_);
  shut_down_ = true;
  startable_.notify_all();
}

bool LeaseTable::is_backed_up_since_before(LeaseEntry::Clock::time_point time) const {
  const MutexLock lock(mutex_);
  return unsent_files_ >= bounds_.unsent_files && last_file_at_ < time;
}

Load LeaseTable::load() const {
  const MutexLock lock(mutex_);
  Load load{.slots = bounds_.slots,
            .threads = bounds_.threads,
            .finished = static_cast<std::uint32_t>(finished_.size()),
            .per_task = per_task_};
  auto now = LeaseEntry::Clock::now();
  for (const auto& held : running_) load.running.emplace_back(now - held->since);
  load.sent = static_cast<std::uint32_t>(sent_);
  load.held = static_cast<std::uint32_t>(held_.size() - sent_);
  // A paused task keeps its thread until its state is sent, because its next stretch follows then.
  load.waiting = static_cast<std::uint32_t>(unstarted_) + paused_;
  return load;
}

std::vector<Renewal> LeaseTable::renewals() const {
  std::vector<Renewal> renewals;
  const MutexLock lock(mutex_);
  auto now = LeaseEntry::Clock::now();
  renewals.reserve(held_.size());
  for (const auto& [epoch, held] : held_) {
    renewals.push_back({held->lease.task_id, epoch, progress_of(*held, now), is_preparing(*held)});
  }
  return renewals;
}

bool LeaseTable::has_logs() const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(running_,
                             [](const LeaseEntryPtr& held) { return !held->log.empty(); });
}

std::vector<LogPart> LeaseTable::logs(std::span<const FollowedLog> followed) const {
  std::vector<LogPart> parts;
  std::size_t room = kMaxLogBytes;
  const MutexLock lock(mutex_);
  for (const FollowedLog& log : followed) {
    const auto found = held_.find(log.epoch);
    if (found == held_.end() || found->second->lease.task_id != log.task_id) continue;
    const std::string bytes = found->second->log.after(log.from, room);
    if (bytes.empty()) continue;
    room -= bytes.size();
    parts.push_back({.task_id = log.task_id,
                     .epoch = log.epoch,
                     .from = log.from,
                     .size = bytes.size(),
                     .text = valid_utf8(bytes)});
  }
  return parts;
}

std::size_t LeaseTable::size() const {
  const MutexLock lock(mutex_);
  return held_.size();
}

std::size_t LeaseTable::running() const {
  const MutexLock lock(mutex_);
  return running_.size();
}

bool LeaseTable::has_finished() const {
  const MutexLock lock(mutex_);
  return !finished_.empty();
}

}  // namespace vcp::node

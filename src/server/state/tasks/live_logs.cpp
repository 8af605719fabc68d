// SPDX-License-Identifier: Apache-2.0
#include "live_logs.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>

#include "vcp/base/system/mutex.hpp"
#include "vcp/base/text/utf8_text.hpp"
#include "vcp/model/history.hpp"

namespace vcp::server {

namespace {

/// How long to keep a log without followers. `vcp submit` follows one log in many short requests.
constexpr Duration kKeepUnfollowed{10'000};

/// How long to keep it if it has not been saved, which takes a heartbeat or the end of its lease.
constexpr Duration kKeepUnsaved = std::chrono::hours(1);

/// Returns the start of the log of a task with checkpoints, which no later stretch can cut away.
std::string start_of_joined_log(const KeptLog& verified, std::string_view live) {
  if (verified.omitted > 0) return verified.text.substr(0, verified.cut_at);
  return std::string(utf8_prefix(std::string(verified.text).append(live), kKeptLogBytes / 2));
}

}  // namespace

struct LiveLogs::Shared {
  struct Log {
    std::string owner;
    std::set<std::shared_ptr<Signal>> followers;
    std::optional<Time> left_at;  ///< when the log was first seen without followers
    NodeId node;                  ///< the sender; empty while the task is not running
    Epoch epoch{};                ///< the epoch of the sender's lease
    std::uint64_t received = 0;   ///< bytes that the program wrote; `text` can be longer
    std::string text;
    bool full = false;  ///< it takes no further parts
    bool is_saved = true;

    void begin(const model::Lease& lease) {
      node = lease.node;
      epoch = lease.epoch;
      received = 0;
      text.clear();
      full = false;
      is_saved = true;
    }

    [[nodiscard]] bool was_left_before(Time time) const { return left_at && *left_at < time; }

    [[nodiscard]] bool still_runs(const model::Task& task) const {
      return std::ranges::any_of(task.leases, [this](const model::Lease& lease) {
        return is_of(lease.node, lease.epoch);
      });
    }

    void save_in(model::Task& task) {
      if (!still_runs(task)) full = true;
      if (std::exchange(is_saved, true)) return;
      // The node may have reported the whole log, or sent more of it to an earlier follower.
      const model::AttemptLog* const kept = model::find_log(task, epoch);
      if (kept != nullptr && (!kept->is_partial || kept->text.size() >= text.size())) return;
      model::add_logs(task, {{.epoch = epoch, .text = text, .is_partial = true}});
    }

    [[nodiscard]] bool is_of(const NodeId& sender, Epoch lease) const {
      return node == sender && epoch == lease;
    }

    void append(const protocol::LogPart& part) {
      received += part.size;
      full = text.size() + part.text.size() > kMaxBytes;
      if (full) return;
      text += part.text;
      is_saved = false;
    }
  };

  Mutex mutex;
  std::unordered_map<TaskId, Log> logs VCP_GUARDED_BY(mutex);
  std::set<std::pair<NodeId, std::shared_ptr<Signal>>> listeners VCP_GUARDED_BY(mutex);
  bool closed VCP_GUARDED_BY(mutex) = false;

  /// Wakes the node's listeners.
  void wake(const NodeId& node) VCP_REQUIRES(mutex) {
    for (auto at = listeners.lower_bound({node, nullptr});
         at != listeners.end() && at->first == node; ++at) {
      at->second->set();
    }
  }

  /// Drops logs that have had no followers for a while.
  void drop_unfollowed(Time now) VCP_REQUIRES(mutex) {
    for (auto& [id, log] : logs) {
      if (log.followers.empty() && !log.left_at) log.left_at = now;
    }
    std::erase_if(logs, [now](const auto& entry) {
      const Log& log = entry.second;
      return log.was_left_before(now - (log.is_saved ? kKeepUnfollowed : kKeepUnsaved));
    });
  }
};

LiveLogs::LiveLogs(const Clock& clock) : clock_(clock), logs_(std::make_shared<Shared>()) {}

// --- Followers

Result<std::unique_ptr<LiveLogs::Follower>> LiveLogs::follow(const model::Task& task,
                                                             std::shared_ptr<Signal> more) {
  const MutexLock lock(logs_->mutex);
  logs_->drop_unfollowed(clock_.steady());
  const std::string& owner = task.spec->owner;
  std::size_t all = 0;
  std::size_t of_owner = 0;
  for (const auto& [id, log] : logs_->logs) {
    const std::size_t count = std::max<std::size_t>(log.followers.size(), 1);
    all += count;
    if (log.owner == owner) of_owner += count;
  }
  if (all >= kMaxFollowers || of_owner >= kMaxFollowersPerOwner) {
    return fail(Code::rate_limited, "too many logs are being followed");
  }
  Shared::Log& log = logs_->logs[task.id];
  log.owner = owner;
  log.followers.insert(more);
  log.left_at.reset();
  logs_->wake(log.node);  // It may have been told to stop sending.
  return std::make_unique<Follower>(logs_, task.id, std::move(more));
}

LiveLogs::Follower::Follower(std::shared_ptr<Shared> logs, const TaskId& task,
                             std::shared_ptr<Signal> more)
    : logs_(std::move(logs)), task_(task), more_(std::move(more)) {}

LiveLogs::Follower::~Follower() {
  const MutexLock lock(logs_->mutex);
  logs_->logs.at(task_).followers.erase(more_);
}

std::string LiveLogs::Follower::read(const model::Task& task, std::size_t position) {
  const MutexLock lock(logs_->mutex);
  Shared::Log& log = logs_->logs.at(task_);
  if (!log.still_runs(task)) {
    // The next node runs the same program, so it produces the same log again.
    const auto next = std::ranges::find(task.leases, 0U, &model::Lease::rank);
    log.begin(next == task.leases.end() ? model::Lease() : *next);
    logs_->wake(log.node);
  }
  if (task.stretches) {
    const std::string start = start_of_joined_log(task.stretches->verified.log, log.text);
    return start.substr(std::min(position, start.size()));
  }
  return position < log.text.size() ? log.text.substr(position) : std::string();
}

void LiveLogs::notify(std::span<const scheduler::TaskChange> changes) {
  const MutexLock lock(logs_->mutex);
  if (logs_->logs.empty()) return;
  for (const scheduler::TaskChange& change : changes) {
    const auto found = logs_->logs.find(change.record->id);
    if (found == logs_->logs.end()) continue;
    for (const auto& more : found->second.followers) more->set();
  }
}

// --- Saving

std::vector<TaskId> LiveLogs::unsaved(const std::optional<NodeId>& node) const {
  const MutexLock lock(logs_->mutex);
  std::vector<TaskId> ids;
  for (const auto& [id, log] : logs_->logs) {
    if (!log.is_saved && (!node || log.node == *node)) ids.push_back(id);
  }
  return ids;
}

void LiveLogs::save(std::span<const scheduler::TaskChange> changes) {
  const MutexLock lock(logs_->mutex);
  if (logs_->logs.empty()) return;
  for (const auto& [task, durable] : changes) {
    const auto found = logs_->logs.find(task->id);
    if (durable && found != logs_->logs.end()) found->second.save_in(*task);
  }
}

// --- Nodes

/// Registers a waiting node, so that `wanted` is set when one of its tasks gets a follower.
class LiveLogs::Listener {
 public:
  Listener(std::shared_ptr<Shared> logs, NodeId node, std::shared_ptr<Signal> wanted)
      : logs_(std::move(logs)), place_(std::move(node), std::move(wanted)) {
    const MutexLock lock(logs_->mutex);
    logs_->listeners.insert(place_);
    if (logs_->closed) place_.second->set();
  }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;
  ~Listener() {
    const MutexLock lock(logs_->mutex);
    logs_->listeners.erase(place_);
  }

 private:
  std::shared_ptr<Shared> logs_;
  std::pair<NodeId, std::shared_ptr<Signal>> place_;
};

Async<std::vector<protocol::FollowedLog>> LiveLogs::exchange(NodeId node,
                                                             std::vector<protocol::LogPart> parts,
                                                             Duration wait,
                                                             std::stop_token abandoned) {
  const auto wanted = std::make_shared<Signal>();
  const Listener listener(logs_, node, wanted);
  auto followed = take(node, parts);
  if (!followed.empty() || wait <= Duration::zero()) co_return followed;
  co_await wait_until(wanted, std::chrono::steady_clock::now() + wait, abandoned);
  co_return take(node, {});
}

std::vector<protocol::FollowedLog> LiveLogs::take(const NodeId& node,
                                                  std::span<const protocol::LogPart> parts) {
  const MutexLock lock(logs_->mutex);
  for (const protocol::LogPart& part : parts) {
    const auto id = TaskId::parse(part.task_id);
    const auto found = id ? logs_->logs.find(*id) : logs_->logs.end();
    if (found == logs_->logs.end()) continue;
    Shared::Log& log = found->second;
    if (!log.is_of(node, part.epoch) || log.received != part.from || log.full) continue;
    log.append(part);
    for (const auto& more : log.followers) more->set();
  }
  const Time now = clock_.steady();
  logs_->drop_unfollowed(now);
  std::vector<protocol::FollowedLog> wanted;
  for (const auto& [id, log] : logs_->logs) {
    if (log.node != node || log.full || log.was_left_before(now - kKeepUnfollowed)) continue;
    wanted.push_back({.task_id = id.to_string(), .epoch = log.epoch, .from = log.received});
  }
  return wanted;
}

void LiveLogs::wake(const NodeId& node) {
  const MutexLock lock(logs_->mutex);
  logs_->wake(node);
}

void LiveLogs::close() {
  const MutexLock lock(logs_->mutex);
  logs_->closed = true;
  for (const auto& [node, wanted] : logs_->listeners) wanted->set();
}

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
// Intervals are numbered as in vcp/model/check_record.hpp.
#include "intervals.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <optional>
#include <span>
#include <stop_token>
#include <string_view>
#include <utility>
#include <vector>

#include "base/files/output_file.hpp"
#include "base/json/exact.hpp"
#include "base/output/progress.hpp"
#include "checkpoint_list.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/stretches.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

std::string describe_checkpoint(const Checkpoint& checkpoint) {
  return "state " + checkpoint.hash.to_string() + " at " + std::to_string(checkpoint.gas) + " gas";
}

std::vector<model::EarlierInterval> read_earlier_intervals(const json::Value& receipt) {
  std::vector<model::EarlierInterval> earlier;
  const std::optional<json::Value> resumed = receipt.find("resumed");
  if (const auto listed = resumed ? resumed->find("intervals") : std::nullopt) {
    for (const auto& [name, each] : *listed) {
      earlier.push_back({.gas = integer_at(each, "gas"), .last = integer_at(each, "last")});
    }
  }
  return earlier;
}

/// One replay of consecutive intervals.
class IntervalReplay {
 public:
  /// `list` may be empty although the receipt counts checkpoints, if all intervals are replayed.
  IntervalReplay(const PausableTask& task, const json::Value& receipt,
                 std::span<const Checkpoint> list, ListedState start, std::uint64_t goal)
      : task_(task),
        claimed_(read_checkpoint_hash(receipt)),
        earlier_(read_earlier_intervals(receipt)),
        list_(list),
        first_(start.number + 1),
        goal_(goal),
        reached_(std::move(start)) {}

  Result<Rerun> run() {
    node::Report report = run_stretch();
    // A stretch also pauses when its time is over.
    while (report.status == RunStatus::paused && difference_.empty()) {
      reached_.file = std::move(report.file_bytes);
      if (reached_.number == goal_) {
        return same("the same: " + describe_checkpoint(reached_.checkpoint));
      }
      time_used_ += report.execution_time;
      if (time_used_ >= task_.job.lease.max_execution_time) {
        return fail(Code::timed_out, "the time ran out in " + name(reached_.number + 1));
      }
      report = run_stretch();
    }
    return difference_.empty() ? judge_ending(report) : differs(difference_);
  }

  /// Returns the state at which a replay without a difference has paused.
  [[nodiscard]] const ByteSource& state() const { return reached_.file; }

 private:
  node::Report run_stretch() {
    node::Lease lease = task_.job.lease;
    protocol::StretchOrder order{.until_gas =
                                     goal_ <= list_.size() ? list_[goal_ - 1].gas : UINT64_MAX};
    if (reached_.number > 0) {
      order.from = {.gas = reached_.checkpoint.gas, .hash = reached_.checkpoint.hash};
    }
    const auto earlier =
        std::ranges::upper_bound(earlier_, reached_.number, {}, &model::EarlierInterval::last);
    if (earlier != earlier_.end()) {
      // The run must pause where its interval changed. Without the list, it pauses at every
      // checkpoint until then.
      lease.limits.checkpoint_interval = earlier->gas;
      const std::uint64_t pause = earlier->last <= list_.size() ? list_[earlier->last - 1].gas
                                                                : reached_.checkpoint.gas + 1;
      order.until_gas = std::min(order.until_gas, pause);
    }
    lease.stretch = order;
    Progress progress;
    show(progress);
    const auto on_checkpoint = [this, &progress](const Checkpoint& checkpoint) {
      compare(checkpoint);
      show(progress);
    };
    return task_.execute({.lease = lease,
                          .module = task_.job.module,
                          .input = task_.job.input,
                          .files = task_.job.files,
                          .stop = stop_.get_token(),
                          .state = reached_.file,
                          .on_checkpoint = on_checkpoint});
  }

  void show(Progress& progress) const {
    if (!task_.shows_progress) return;
    const auto done = static_cast<double>(reached_.number + 1 - first_);
    const std::uint64_t number = std::min(reached_.number + 1, goal_);
    progress.show("replaying", done / static_cast<double>(goal_ + 1 - first_), name(number));
  }

  void compare(const Checkpoint& here) {
    if (!difference_.empty()) return;
    const std::uint64_t index = reached_.number;
    if (index == claimed_.count) {
      difference_ = describe_checkpoint(here) + " here, the program's end in the receipt";
    } else if (!list_.empty() && list_[index] != here) {
      difference_ = describe_checkpoint(here) + " here, " + describe_checkpoint(list_[index]) +
                    " in the receipt";
    } else {
      passed_.add(here);
      reached_.checkpoint = here;
      ++reached_.number;
      return;
    }
    stop_.request_stop();
  }

  Result<Rerun> judge_ending(const node::Report& report) const {
    if (auto obstacle = find_obstacle(name(reached_.number + 1), report)) {
      return std::unexpected(std::move(*obstacle));
    }
    if (reached_.number < claimed_.count) {
      return differs("the program ends here (" + std::string(to_string(report.status)) +
                     "), but goes on in the receipt");
    }
    if (first_ == 1 && passed_ != claimed_) {
      return Rerun{.verdict = "checkpoints: " + passed_.sha256.to_string() + " here, " +
                              claimed_.sha256.to_string() + " in the receipt"};
    }
    VCP_TRY_ASSIGN(const Rerun ending, compare_ending(task_.replay, report));
    return ending.is_same ? same(ending.verdict) : differs(ending.verdict);
  }

  [[nodiscard]] std::string name(std::uint64_t number) const {
    return "interval " + std::to_string(number) + " of " + std::to_string(claimed_.count + 1);
  }

  [[nodiscard]] Rerun differs(const std::string& how) const {
    return {.verdict = name(reached_.number + 1) + " differs: " + how};
  }

  /// Adds to a verdict that begins with "the same" which intervals it covers.
  [[nodiscard]] Rerun same(const std::string& verdict) const {
    const std::string all = std::to_string(claimed_.count + 1);
    if (first_ == 1 && goal_ > claimed_.count) {
      return {.is_same = true, .verdict = verdict + ", all intervals (" + all + ")"};
    }
    const std::string subject = first_ == goal_
                                    ? name(goal_) + " is "
                                    : "intervals " + std::to_string(first_) + " to " +
                                          std::to_string(goal_) + " of " + all + " are ";
    return {.is_same = true, .verdict = subject + verdict + "; the rest was not replayed"};
  }

  const PausableTask& task_;
  model::CheckpointHash claimed_;
  std::vector<model::EarlierInterval> earlier_;
  std::span<const Checkpoint> list_;
  std::uint64_t first_;
  std::uint64_t goal_;
  ListedState reached_;  ///< the last checkpoint that matched; its file is that of the last pause
  model::CheckpointHash passed_;
  std::chrono::milliseconds time_used_{0};
  std::string difference_;
  std::stop_source stop_;
};

Result<Rerun> replay_all_intervals(Session& session, const json::Value& receipt,
                                   const PausableTask& task) {
  const model::CheckpointHash claimed = read_checkpoint_hash(receipt);
  Result<std::vector<Checkpoint>> list = fetch_checkpoints(session, receipt);
  if (!list && (list.error().code == Code::conflict || list.error().code == Code::too_large)) {
    std::cerr << "vcp: the list of checkpoints is not available, so only its hash is compared\n";
    list = std::vector<Checkpoint>();
  }
  VCP_TRY(list);
  return IntervalReplay(task, receipt, *list, {}, claimed.count + 1).run();
}

/// Returns the latest available state at one of the `earlier` checkpoints.
Result<ListedState> find_starting_state(Session& session, const json::Value& receipt,
                                        const std::string& given,
                                        std::span<const Checkpoint> earlier,
                                        const std::string& directory) {
  if (!given.empty()) {
    Result<ListedState> state = open_listed_state(given, earlier);
    if (!state) state.error().message.insert(0, "--state " + given + ": ");
    return state;
  }
  if (earlier.empty()) return ListedState{};
  Result<ListedState> state = fetch_listed_state(session, receipt, earlier, directory + "/state");
  if (state) return state;
  std::cerr << "vcp: the coordinator's state cannot be used: "
            << terminal::strip_controls(state.error().message) << '\n';
  return ListedState{};
}

}  // namespace

Result<Rerun> replay_intervals(Session& session, const json::Value& receipt,
                               const IntervalArguments& arguments, const PausableTask& task,
                               const std::string& directory) {
  if (!arguments.interval) return replay_all_intervals(session, receipt, task);
  const model::CheckpointHash claimed = read_checkpoint_hash(receipt);
  const std::uint64_t goal = *arguments.interval;
  const std::uint64_t last = claimed.count + 1;
  if (goal < 1 || goal > last) {
    return fail(Code::invalid, "--interval: the task has intervals 1 to " + std::to_string(last));
  }
  std::optional<OutputFile> saved;
  if (!arguments.save_state.empty()) {
    if (goal == last) {
      return fail(Code::invalid,
                  "--save-state: the last interval ends the program, without a state");
    }
    // A file that cannot be written should not cost a long computation.
    VCP_TRY(saved.emplace(arguments.save_state).write(""));
  }
  VCP_TRY_ASSIGN(const auto list, fetch_checkpoints(session, receipt));
  const auto earlier = std::span(list).first(goal - 1);
  VCP_TRY_ASSIGN(auto start,
                 find_starting_state(session, receipt, arguments.state, earlier, directory));
  if (start.number < earlier.size()) {
    std::cerr << "vcp: the state before interval " << goal
              << " is not available, so it is computed, beginning with interval "
              << start.number + 1 << '\n';
  }
  IntervalReplay replay(task, receipt, list, std::move(start), goal);
  Result<Rerun> rerun = replay.run();
  if (rerun && rerun->is_same && saved) {
    VCP_TRY(
        copy_state(replay.state(), [&saved](std::string_view part) { return saved->write(part); }));
    VCP_TRY(saved->finish());
  }
  return rerun;
}

Result<Rerun> replay_unlisted_intervals(const json::Value& receipt, const PausableTask& task) {
  return IntervalReplay(task, receipt, {}, {}, read_checkpoint_hash(receipt).count + 1).run();
}

Result<> copy_state(const ByteSource& state, const client::Sink& sink) {
  constexpr std::size_t kPartBytes = 1 << 20;
  std::string part(kPartBytes, '\0');
  for (std::uint64_t offset = 0; offset < state.size;) {
    VCP_TRY_ASSIGN(const auto count, state.read(offset, part));
    if (count == 0) return fail(Code::io, "the state is shorter than expected");
    VCP_TRY(sink(std::string_view(part).substr(0, count)));
    offset += count;
  }
  return {};
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include "on_commit.hpp"

#include <algorithm>
#include <utility>

#include "editor.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

constexpr Duration kJobTick{1'000};
constexpr Duration kLongestJobTick{2'000};

void make_up_in_all_jobs(Transaction& transaction, Duration outage) {
  for (const FlJobId& id : transaction.views.fl_jobs.ids()) {
    FlJobEditor::open(transaction, id)->make_up_for(outage);
  }
}

/// Adapts the jobs to what happened while the coordinator was down. It precedes all other commands.
struct TakeUpFlJobs {
  bool is_rewound;

  void run(Transaction& transaction) const {
    for (const FlJobId& id : transaction.views.fl_jobs.ids()) {
      FlJobEditor::open(transaction, id)->take_up(is_rewound);
    }
    if (is_rewound) transaction.batch.erase(store::Table::meta, kFlRewoundKey);
  }
};

/// Closes, extends or pauses each round that is due.
struct AdvanceFlJobs {
  static void run(Transaction& transaction) {
    for (const FlJobId& id : transaction.views.fl_jobs.due_jobs(transaction.now)) {
      FlJobEditor::open(transaction, id)->advance();
    }
    transaction.consumer<FlRounds>().watch_deadlines();
  }
};

/// Records the outcome of a round's aggregation, unless the job has been deleted meanwhile.
struct FinishFlRound {
  FlAggregation aggregation;
  Result<FlAggregated> aggregated;

  void run(Transaction& transaction) const {
    auto editor = FlJobEditor::open(transaction, aggregation.job);
    if (editor) editor->finish_round(aggregation, aggregated);
  }
};

}  // namespace

void FlRounds::start_aggregation(const FlJobEntry& entry) {
  services_.pools.slow.post([this, plan = plan_aggregation(entry, services_.contents)]() mutable {
    const auto work = [&] {
      return aggregate(plan, services_.contents, services_.random, options_.threads);
    };
    Result<FlAggregated> aggregated = Pool::guarded(work);
    queue_.send(FinishFlRound{std::move(plan), std::move(aggregated)});
  });
}

Result<> FlRounds::load(RecoveredState& /*stored*/) {
  VCP_TRY(services_.views.fl_jobs.load(services_.clock.now()));
  for (const FlJobId& id : services_.views.fl_jobs.ids()) ids_.continue_after(id);
  VCP_TRY_ASSIGN(const auto mark, services_.views.store.get(store::Table::meta, kFlRewoundKey));
  is_rewound_ = mark.has_value();
  return {};
}

void FlRounds::start(const scheduler::Changes& /*changes*/) {
  queue_.send(TakeUpFlJobs{is_rewound_});
  queue_.send(AdvanceFlJobs{});
}

void FlRounds::before_commands(Transaction& transaction) {
  if (!ticked_at_ || transaction.now - *ticked_at_ <= kLongestJobTick) return;
  const Duration outage = transaction.now - *std::exchange(ticked_at_, transaction.now);
  spdlog::warn("the coordinator stood still for {} s, which rounds of FL jobs get back",
               outage.count() / 1'000);
  make_up_in_all_jobs(transaction, outage);
}

void FlRounds::on_commit(scheduler::Changes& /*changes*/, CommitCycle& cycle) {
  if (wakes_at_ && *wakes_at_ <= services_.clock.steady()) {
    wakes_at_.reset();
    queue_.send(AdvanceFlJobs{});
  }
  if (!std::exchange(is_wake_outdated_, false)) return;
  const Time deadline = services_.views.fl_jobs.next_deadline();
  if (deadline == Time::max()) return ticked_at_.reset();
  ticked_at_ = cycle.transaction.now;
  const Duration left = std::clamp(deadline - cycle.transaction.now, Duration{1}, kJobTick);
  wakes_at_ = std::min(wakes_at_.value_or(Time::max()), services_.clock.steady() + left);
}

/// Shifts the deadlines, so that rounds keep their duration.
void FlRounds::on_clock_set(Transaction& transaction, Duration by) {
  if (ticked_at_) *ticked_at_ += by;
  for (const FlJobId& id : services_.views.fl_jobs.ids()) {
    FlJobEditor::open(transaction, id)->follow_clock(by);
  }
}

/// No client can connect while the last requests drain, so no round may time out meanwhile.
void FlRounds::close(CommitCycle& cycle) {
  make_up_in_all_jobs(cycle.transaction, Duration::zero());
}

void FlRounds::roll_back(RecoveredState& stored) {
  if (const Result<> loaded = load(stored); !loaded) {
    spdlog::error("the stored FL jobs can no longer be read: {}", loaded.error().message);
  }
}

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#include "reporter.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <chrono>
#include <exception>
#include <utility>

#include "outage_tracker.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::node {

namespace {

using client::Backoff;
using std::chrono::milliseconds;
using std::chrono::seconds;

/// The delay before retrying a result with files.
constexpr seconds kFilesPause{2};

/// A delay for more results is reconsidered this often, because tasks may end sooner than expected.
constexpr milliseconds kGatheringStep{2};

/// The maximum number and total size of the results in one request.
constexpr std::size_t kMaxReports = 1024;
constexpr std::size_t kMaxReportBytes = 4 << 20;

/// The number of groups that may be in flight. With two, the coordinator can read one while it
/// writes the other to disk.
constexpr int kGroupsAtOnce = 2;

}  // namespace

Reporter::Reporter(Executor executor, Link& link, LeaseTable& lease_table, Random& random,
                   std::size_t max_uploads, Hooks hooks)
    : executor_(executor),
      link_(link),
      lease_table_(lease_table),
      random_(random),
      max_uploads_(max_uploads),
      hooks_(std::move(hooks)),
      finished_(executor) {}

void Reporter::start() {
  for (int i = 0; i < kGroupsAtOnce; ++i) spawn(send_groups());
}

void Reporter::retry_now() {
  ++retry_now_calls_;
  notify();
}

void Reporter::stop() {
  stopped_ = true;
  retry_now();  // each call wakes one coroutine
}

void Reporter::spawn(Async<void> work) {
  ++coroutines_;
  asio::co_spawn(executor_, std::move(work), [this](std::exception_ptr thrown) {
    if (thrown) std::rethrow_exception(thrown);
    --coroutines_;
    hooks_.on_progress();
  });
}

/// Waits for more results. Returns false at once if another coroutine is doing so, because that one
/// will send them all.
Async<bool> Reporter::gather(milliseconds delay) {
  if (delay.count() == 0) co_return true;
  if (is_gathering_.exchange(true)) co_return false;
  const auto end = std::chrono::steady_clock::now() + delay;
  while (delay.count() > 0) {
    co_await pause_for(executor_, std::min(delay, kGatheringStep));
    const auto left = std::chrono::floor<milliseconds>(end - std::chrono::steady_clock::now());
    delay = std::min(left, batching_delay(hooks_.load()));
  }
  is_gathering_ = false;
  co_return true;
}

Async<void> Reporter::send_groups() {
  Backoff backoff(random_, milliseconds(100), seconds(2));
  std::size_t max_reports = kMaxReports;
  int failures = 0;  // consecutive failures; only the first is logged as a warning
  while (true) {
    std::vector<Report> reports;
    if (const Load now = hooks_.load(); sending_groups_ == 0 || is_worth_second_request(now)) {
      const bool is_own_group = co_await gather(batching_delay(now));
      if (is_own_group && pausing_groups_ == 0) {
        reports = lease_table_.take_finished(max_reports, kMaxReportBytes);
      }
    }
    send_files_separately(reports);
    if (reports.empty()) {
      if (stopped_) break;
      co_await finished_.wait(seconds(5));
      continue;
    }
    hooks_.on_progress();  // the threads that ran these tasks are free
    ++sending_groups_;
    auto settlements = co_await link_.report(reports);
    --sending_groups_;
    if (settlements) {
      settle(reports, *settlements);
      max_reports = kMaxReports;
    } else if (is_unknown_node(settlements.error())) {
      hooks_.on_unknown_node();
    } else {
      spdlog::log(failures++ == 0 ? spdlog::level::warn : spdlog::level::debug,
                  "{} results are waiting to be sent: {}", reports.size(),
                  settlements.error().message);
      // Halve the group: a proxy may be rejecting one of the results, such as the largest.
      max_reports = std::max<std::size_t>(reports.size() / 2, 1);
    }
    if (reports.empty()) {
      backoff.reset();
      failures = 0;
      continue;
    }
    lease_table_.requeue(std::move(reports));
    if (stopped_) break;
    ++pausing_groups_;
    co_await pause_after_failure(backoff);
    --pausing_groups_;
  }
}

/// Files can take minutes to send, so each result with files or a state gets its own request.
void Reporter::send_files_separately(std::vector<Report>& reports) {
  std::vector<Report> others;
  for (Report& report : reports) {
    if (!report.has_bytes()) {
      others.push_back(std::move(report));
    } else if (queue_upload(std::move(report))) {
      spawn(send_uploads());
    }
  }
  if (others.size() < reports.size()) hooks_.on_progress();  // their threads are free
  reports = std::move(others);
}

/// Returns whether the caller must start another uploader.
bool Reporter::queue_upload(Report report) {
  const MutexLock lock(mutex_);
  uploads_.push_back(std::move(report));
  if (uploaders_ == max_uploads_) return false;
  ++uploaders_;
  return true;
}

/// Returns the next result for an uploader, which must end if there is none.
std::optional<Report> Reporter::take_upload() {
  const MutexLock lock(mutex_);
  if (uploads_.empty() || stopped_) {
    --uploaders_;
    return std::nullopt;
  }
  Report next = std::move(uploads_.front());
  uploads_.pop_front();
  return next;
}

Async<void> Reporter::send_uploads() {
  while (true) {
    std::optional<Report> next = take_upload();
    if (!next) break;
    std::vector<Report> alone;
    alone.push_back(std::move(*next));
    co_await send_with_files(std::move(alone));
  }
}

Async<void> Reporter::send_with_files(std::vector<Report> report) {
  const auto settlement = co_await link_.report(report);
  if (settlement) {
    settle(report, *settlement);
  } else if (is_unknown_node(settlement.error())) {
    hooks_.on_unknown_node();
  } else {
    spdlog::warn("a result with files could not be sent: {}", settlement.error().message);
  }
  if (!report.empty() && !stopped_) {
    Backoff backoff(random_, kFilesPause, kFilesPause);
    co_await pause_after_failure(backoff);
    lease_table_.requeue(std::move(report));
    notify();
  }
}

/// Applies the settlements, and leaves in `reports` only the results that must be sent again.
void Reporter::settle(std::vector<Report>& reports, const std::vector<Settlement>& settlements) {
  std::vector<Report> again;
  for (std::size_t i = 0; i < reports.size(); ++i) {
    Report& report = reports[i];
    const Settlement settlement = i < settlements.size() ? settlements[i] : Settlement::deferred;
    if (settlement == Settlement::deferred) {
      again.push_back(std::move(report));
      continue;
    }
    lease_table_.settle(report.epoch);
    if (settlement == Settlement::accepted) ++accepted_;
    if (settlement == Settlement::refused) {
      spdlog::error("the result of {} was refused", report.task_id);
    }
  }
  reports = std::move(again);
  hooks_.on_progress();
}

/// Waits for the next backoff interval, or longer if the coordinator has asked for that.
Async<void> Reporter::pause_after_failure(Backoff& backoff) {
  return pause_unless(
      executor_, std::max(backoff.next(), link_.retry_after()),
      [this, calls = retry_now_calls_.load()] { return retry_now_calls_ != calls; });
}

}  // namespace vcp::node

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <vector>

#include "vcp/base/check.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::server {

/// Holds callbacks until a commit is on disk, then runs them on the io_context. Thread-safe.
class DurableGate {
 public:
  using Resume = std::move_only_function<void(const Result<>&)>;

  DurableGate(boost::asio::io_context& io, std::uint64_t durable)
      : io_(io), durable_(durable), begun_(durable) {}

  /// Returns whether `commit` is on disk.
  [[nodiscard]] bool passed(std::uint64_t commit) const {
    const MutexLock lock(mutex_);
    return commit <= durable_;
  }

  [[nodiscard]] std::uint64_t durable() const {
    const MutexLock lock(mutex_);
    return durable_;
  }

  [[nodiscard]] std::optional<Error> failure() const {
    const MutexLock lock(mutex_);
    return failure_;
  }

  /// Marks `commit` as begun. Readers may see its changes from now on.
  void begin(std::uint64_t commit) {
    const MutexLock lock(mutex_);
    VCP_CHECK(commit == begun_ + 1);
    begun_ = commit;
  }

  /// Abandons the commit begun last because it wrote nothing. Its number will be reused.
  void abandon() {
    std::vector<Resume> waiting;
    std::uint64_t before = 0;
    {
      const MutexLock lock(mutex_);
      VCP_CHECK(begun_ > durable_);
      before = begun_ - 1;
      auto those = waiting_.extract(begun_);
      if (!those.empty()) waiting = std::move(those.mapped());
      begun_ = before;
    }
    wait(before, std::move(waiting));
  }

  /// Reports a failure to all waiters. Call this once the views show only durable state, so that a
  /// waiter that receives the error can safely continue reading.
  void roll_back() {
    std::vector<Resume> failed;
    MutexLock lock(mutex_);
    VCP_CHECK(failure_.has_value());
    begun_ = durable_;
    rolled_back_ = true;
    for (auto& [commit, resumes] : waiting_) add(failed, std::move(resumes));
    waiting_.clear();
    const Result<> outcome = std::unexpected(*failure_);
    lock.unlock();
    release(std::move(failed), outcome);
  }

  /// Runs the callbacks once `commit` is on disk or has failed. Never runs them inside this call.
  void wait(std::uint64_t commit, std::vector<Resume> resumes) {
    if (!resumes.empty()) settle(commit, std::move(resumes));
  }

  /// Like `wait`, but waits for everything that readers may have seen so far.
  void wait_for_begun(Resume resume) {
    std::vector<Resume> resumes;
    resumes.push_back(std::move(resume));
    settle(std::nullopt, std::move(resumes));
  }

  /// Records the outcome of a commit. After a failure, `roll_back` must be called.
  void reached(std::uint64_t commit, const Result<>& outcome) {
    std::vector<Resume> freed;
    bool disk_is_idle = false;
    {
      const MutexLock lock(mutex_);
      if (!outcome) {
        if (!failure_) failure_ = outcome.error();
        return;
      }
      VCP_CHECK(commit > durable_ && commit <= begun_);  // Commits become durable in order.
      durable_ = commit;
      disk_is_idle = begun_ == commit;
      const auto end = waiting_.upper_bound(commit);
      for (auto at = waiting_.begin(); at != end; at = waiting_.erase(at)) {
        add(freed, std::move(at->second));
      }
    }
    if (disk_is_idle && freed.size() >= kConvoy) return release_in_halves(std::move(freed));
    if (!freed.empty()) release(std::move(freed), outcome);
  }

  /// Destroys the waiting callbacks without running them.
  void discard_waits() {
    decltype(waiting_) discarded;  // Destroyed after the lock is released.
    const MutexLock lock(mutex_);
    discarded.swap(waiting_);
  }

 private:
  // These delays are counted in passes through the io_context's queue.
  /// Lets an already scheduled cycle run first, so that the disk writes the next commit while the
  /// responses are being sent.
  static constexpr int kAfterCycle = 2;
  /// Also leaves time for the first half's next requests to arrive, be read, and run in a cycle.
  static constexpr int kAfterNextRequests = kAfterCycle + 4;

  /// The smallest number of waiters that is worth splitting across two commits.
  static constexpr std::size_t kConvoy = 16;

  static void add(std::vector<Resume>& all, std::vector<Resume> more) {
    if (all.empty()) return all.swap(more);
    std::ranges::move(more, std::back_inserter(all));
  }

  /// Queues or releases the callbacks. Without `awaited`, they wait for the commit begun last.
  void settle(std::optional<std::uint64_t> awaited, std::vector<Resume> resumes) {
    Result<> outcome;
    MutexLock lock(mutex_);
    const std::uint64_t commit = awaited.value_or(begun_);
    if (commit > durable_) {
      if (!rolled_back_) {
        add(waiting_[commit], std::move(resumes));
        return;
      }
      outcome = std::unexpected(*failure_);
    }
    lock.unlock();
    release(std::move(resumes), std::move(outcome));
  }

  /// Breaks up a convoy. Clients that get responses together return together, so the server and the
  /// disk are idle alternately. With two groups, one is served while the other waits for the disk.
  void release_in_halves(std::vector<Resume> resumes) {
    const auto middle = resumes.begin() + std::ssize(resumes) / 2;
    std::vector<Resume> later(std::make_move_iterator(middle),
                              std::make_move_iterator(resumes.end()));
    resumes.erase(middle, resumes.end());
    release(std::move(resumes), {});
    release(std::move(later), {}, kAfterNextRequests);
  }

  void release(std::vector<Resume> resumes, Result<> outcome, int rounds = kAfterCycle) {
    boost::asio::post(
        io_, [this, rounds, resumes = std::move(resumes), outcome = std::move(outcome)]() mutable {
          if (rounds > 1) return release(std::move(resumes), std::move(outcome), rounds - 1);
          for (Resume& resume : resumes) resume(outcome);
        });
  }

  boost::asio::io_context& io_;
  mutable Mutex mutex_;
  std::uint64_t durable_ VCP_GUARDED_BY(mutex_);
  std::uint64_t begun_ VCP_GUARDED_BY(mutex_);
  std::optional<Error> failure_ VCP_GUARDED_BY(mutex_);
  bool rolled_back_ VCP_GUARDED_BY(mutex_) = false;
  std::map<std::uint64_t, std::vector<Resume>> waiting_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server

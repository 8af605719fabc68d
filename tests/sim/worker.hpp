// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <semaphore>
#include <stop_token>
#include <thread>
#include <utility>

#include "schedule.hpp"

namespace vcp::sim {

/// Runs blocking code on a separate thread. The thread runs only while the schedule is paused, and
/// waits in simulated time, so a run is still determined by its seed.
class Worker {
 public:
  explicit Worker(Schedule& schedule) : schedule_(schedule) {}
  ~Worker() {
    if (!thread_.joinable()) return;
    thread_.request_stop();
    turn_.release();
  }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  [[nodiscard]] bool busy() const { return busy_; }

  /// Runs `work` until it waits or finishes. When it finishes, calls `done` from outside the work.
  void start(std::function<void()> work, std::function<void()> done) {
    if (!thread_.joinable()) {
      thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
    }
    work_ = std::move(work);
    done_ = std::move(done);
    busy_ = true;
    go_on();
  }

  /// Waits until the given time or until `go_on` is called. Call only from the work.
  void wait_until(Time when) {
    schedule_.at(when, [this, wait = ++waits_] {
      if (busy_ && wait == waits_) go_on();
    });
    over_.release();
    turn_.acquire();
  }

  /// Ends the work's wait. Call only from outside the work.
  void go_on() {
    ++waits_;
    turn_.release();
    over_.acquire();
    if (!busy_) std::exchange(done_, nullptr)();
  }

 private:
  void run(const std::stop_token& stop) {
    while (true) {
      turn_.acquire();
      if (stop.stop_requested()) return;
      std::exchange(work_, nullptr)();
      busy_ = false;
      over_.release();
    }
  }

  Schedule& schedule_;
  std::binary_semaphore turn_{0};  // lets the thread run
  std::binary_semaphore over_{0};
  std::function<void()> work_;
  std::function<void()> done_;
  std::uint64_t waits_ = 0;
  bool busy_ = false;
  std::jthread thread_;
};

}  // namespace vcp::sim

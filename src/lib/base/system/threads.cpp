// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/threads.hpp"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include "vcp/base/check.hpp"

namespace vcp {

void in_parallel(unsigned threads, std::size_t count,
                 const std::function<void(unsigned worker, std::size_t number)>& task) {
  VCP_CHECK(threads > 0);
  std::atomic<std::size_t> next{0};
  const auto work = [&](unsigned worker) {
    for (std::size_t number = next++; number < count; number = next++) task(worker, number);
  };
  std::vector<std::jthread> others;
  const auto helpers = static_cast<unsigned>(std::min<std::size_t>(threads, count));
  for (unsigned worker = 1; worker < helpers; ++worker) others.emplace_back(work, worker);
  work(0);
}

void sleep_for(std::chrono::nanoseconds duration, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop, duration, [] { return false; });
}

}  // namespace vcp

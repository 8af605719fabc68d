// SPDX-License-Identifier: Apache-2.0
#include "parallel.hpp"

#include <algorithm>
#include <new>
#include <string>
#include <system_error>
#include <utility>

#include "base/output/progress.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/system/threads.hpp"

namespace vcp::cli::exports {

namespace {

Result<> take_step(const Step& step, unsigned worker, std::size_t number) try {
  return step(worker, number);
} catch (const std::bad_alloc&) {
  return fail(Code::no_space, "out of memory");
}

}  // namespace

Result<> run_steps(std::string_view status, unsigned threads, std::size_t count,
                   const Step& step) try {
  if (count == 0) return {};
  Mutex mutex;
  Result<> outcome;
  std::size_t done = 0;
  Progress progress;
  const auto show = [&] {
    progress.show(status, static_cast<double>(done) / static_cast<double>(count),
                  std::to_string(done) + " of " + std::to_string(count));
  };
  // Without a terminal, every update is a line of its own.
  const std::size_t stride = std::max<std::size_t>(1, count / (progress.visible() ? 1'000 : 20));
  show();
  in_parallel(threads, count, [&](unsigned worker, std::size_t number) {
    if (const MutexLock lock(mutex); !outcome) return;
    Result<> result = take_step(step, worker, number);
    const MutexLock lock(mutex);
    if (outcome) outcome = std::move(result);
    if (++done % stride == 0) show();
  });
  return outcome;
} catch (const std::system_error& error) {
  return fail(Code::io, "a thread cannot be started: " + error.code().message());
}

}  // namespace vcp::cli::exports

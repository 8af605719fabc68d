// SPDX-License-Identifier: Apache-2.0
#include "preparer.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <exception>
#include <system_error>
#include <utility>

#include "vcp/base/logging.hpp"
#include "vcp/wasm/cache.hpp"

namespace vcp::node {

namespace {

/// How often a module is downloaded or compiled in vain before it is left to its first task.
constexpr int kMaxPreparations = 3;
constexpr std::chrono::minutes kPreparationRetryDelay{1};

/// How long a compilation may go on beside tasks that have other modules.
constexpr std::chrono::seconds kMaxCompetition{10};

/// The compiler yields to tasks, but must not starve, since a task may come to wait for it.
constexpr int kPreparationNiceness = 10;

/// A module is prepared only if the node offers tasks this many times its size in memory.
constexpr std::uint64_t kMemoryPerModuleByte = 4;

}  // namespace

void Preparer::offer(const std::vector<protocol::PublishedModule>& modules) {
  if (options_.modules == nullptr || options_.prepare_bytes == 0) return;
  const std::uint64_t largest = (options_.memory_mb << 20) / kMemoryPerModuleByte;
  std::uint64_t left = options_.prepare_bytes;
  std::vector<Candidate> chosen;
  const MutexLock lock(mutex_);
  for (const protocol::PublishedModule& module : modules) {
    if (chosen.size() == protocol::kMaxModulesToPrepare) break;
    if (module.size > std::min(left, largest)) continue;
    left -= module.size;
    const Candidate* const known = find_candidate(module.module_id);
    chosen.push_back(known != nullptr ? *known : Candidate{.module = module});
  }
  candidates_ = std::move(chosen);
}

void Preparer::step(Clock::time_point now, Conditions conditions) {
  const MutexLock lock(mutex_);
  if (compilation_.valid()) {
    if (compilation_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
      return supervise(now, conditions);
    }
    conclude(now);
  }
  if (!conditions.may_work || conditions.is_busy || fetcher_.active() > 0) return;
  for (Candidate& candidate : candidates_) {
    if (!candidate.is_settled && advance(candidate, now)) return;
  }
}

/// Stops a compilation that is in the way or no longer wanted, unless a task is waiting for it.
void Preparer::supervise(Clock::time_point now, Conditions conditions) {
  const bool is_awaited = lease_table_.needs_module(compiling_);
  if (is_awaited || !conditions.is_busy) undisturbing_at_ = now;
  const bool is_wanted = conditions.may_work && find_candidate(compiling_) != nullptr;
  if (!is_awaited && (!is_wanted || now - undisturbing_at_ >= kMaxCompetition)) {
    stop_.request_stop();
  }
}

void Preparer::conclude(Clock::time_point now) {
  const Result<> result = compilation_.get();
  if (result) {
    spdlog::info("prepared the published module {}", compiling_.to_string());
  } else {
    spdlog::info("did not prepare the published module {}: {}", compiling_.to_string(),
                 result.error().message);
  }
  if (Candidate* const candidate = find_candidate(compiling_)) {
    candidate->is_settled = result || result.error().code != Code::unavailable ||
                            candidate->compilations == kMaxPreparations;
    candidate->not_before = now + kPreparationRetryDelay;
  }
}

/// Starts the download or the compilation that the module needs next. Returns false if it has not.
bool Preparer::advance(Candidate& candidate, Clock::time_point now) {
  const auto& [id, size] = candidate.module;
  const bool is_downloaded = cache_.contains(id);
  if (now < candidate.not_before && (!is_downloaded || candidate.compilations > 0)) return false;
  const bool is_compiled = options_.modules->is_prepared(id);
  const bool can_download = candidate.downloads < kMaxPreparations && cache_.has_room(size);
  const bool is_feasible =
      (is_downloaded || can_download) && (is_compiled || options_.modules->can_prepare(size));
  candidate.is_settled = (is_downloaded && is_compiled) || !is_feasible;
  if (candidate.is_settled) return false;
  candidate.not_before = now + kPreparationRetryDelay;
  if (!is_downloaded) {
    ++candidate.downloads;
    fetcher_.fetch_ahead(id);
    return true;
  }
  spdlog::info("compiling the published module {} while there is no work", id.to_string());
  ++candidate.compilations;
  compiling_ = id;
  undisturbing_at_ = now;
  stop_ = {};
  try {
    compilation_ = std::async(std::launch::async, &Preparer::compile, this, id, stop_.get_token());
  } catch (const std::system_error&) {
    candidate.is_settled = true;  // A process that is short of threads has none to spare.
  }
  return true;
}

Result<> Preparer::compile(const Digest& module, const std::stop_token& stop) const {
  // This applies to this thread only, and to the compiler process that it starts.
  setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), kPreparationNiceness);
  try {
    const auto file = cache_.find(module);
    if (!file) return fail(Code::unavailable, "it is no longer in the cache");
    return options_.modules->prepare(module, file->bytes(), stop);
  } catch (const std::exception& error) {
    return fail(Code::internal, error.what());
  }
}

Preparer::Candidate* Preparer::find_candidate(const Digest& module) {
  const auto found = std::ranges::find(candidates_, module,
                                       [](const Candidate& each) { return each.module.module_id; });
  return found == candidates_.end() ? nullptr : &*found;
}

}  // namespace vcp::node

// SPDX-License-Identifier: Apache-2.0
#include "search.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

constexpr std::size_t kTasksSearchedPerJob = 1'000;
constexpr std::size_t kMaxRecentSearches = 16;

using SearchVisitor = std::function<Result<>(const model::Task&)>;

/// Visits the tasks from the newest one back to `oldest` at least, on a pool.
Async<Result<>> search_tasks(const Core& core, const TaskFilter& filter, model::WorkId oldest,
                             const SearchVisitor& visit) {
  std::optional<TaskId> before;
  const auto read_page = [&]() -> Result<> {
    VCP_TRY_ASSIGN(const auto page, core.views.tasks.list(filter, before, kTasksSearchedPerJob));
    for (const model::TaskPtr& task : page.tasks) VCP_TRY(visit(*task));
    before = page.next;
    return {};
  };
  do {
    VCP_CO_TRY(co_await core.pools.slow.run(read_page));
  } while (before && before->bytes > oldest.bytes);
  co_return Result<>();
}

}  // namespace

Async<Result<>> find_stopped_stages(const Core& core, const std::string& owner,
                                    StoppedStages& stopped) {
  const TaskFilter cancelled{.owner = owner, .status = model::TaskStatus::cancelled};
  const SearchVisitor add = [&](const model::Task& task) { return stopped.add(task); };
  const model::WorkId oldest;
  co_return co_await search_tasks(core, cancelled, oldest, add);
}

Async<Result<Pipeline>> ReaderSearch::update(const Core& core) {
  const auto find_submitted = [&] { return stages_.submitted_stage(first().id); };
  VCP_CO_TRY_ASSIGN(const Stage submitted, co_await core.pools.quick.carry_on(find_submitted));
  const model::WorkId oldest = std::max(settled_, submitted.id);
  std::optional<TaskId> next_oldest;
  const SearchVisitor add = [&](const model::Task& task) {
    // Ids only grow, so the next update needs nothing older than the newest task, or than the
    // oldest one that still waits for its files.
    const bool awaits_files = task.spec->borrowed && !is_final(task.status);
    if (!next_oldest || awaits_files) next_oldest = task.id;
    return stages_.add(task);
  };
  const TaskFilter owned{.owner = first_.owner};
  VCP_CO_TRY(co_await search_tasks(core, owned, oldest, add));
  if (next_oldest) settled_ = {next_oldest->bytes};
  const auto trace = [&] { return stages_.from(first()); };
  co_return co_await core.pools.quick.carry_on(trace);
}

std::unique_ptr<ReaderSearch> RecentSearches::take(const Stage& first) {
  const MutexLock lock(mutex_);
  const auto found = std::ranges::find(searches_, first, &ReaderSearch::first);
  if (found == searches_.end()) return nullptr;
  std::unique_ptr<ReaderSearch> search = std::move(*found);
  searches_.erase(found);
  return search;
}

void RecentSearches::put(std::unique_ptr<ReaderSearch> search) {
  const MutexLock lock(mutex_);
  if (searches_.size() == kMaxRecentSearches) searches_.pop_front();
  searches_.push_back(std::move(search));
}

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#include "keeping.hpp"

#include <algorithm>
#include <string_view>

#include "attempts.hpp"
#include "engine/transaction.hpp"
#include "records/keys.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// The keys in Table::meta whose values say when a repair last needed a stage.
constexpr std::string_view kNeededKeys = "needed/";
constexpr std::string_view kNeededKeysEnd = "needed0";

std::string needed_key(const model::WorkId& stage) {
  return std::string(kNeededKeys).append(stage.view());
}

/// A mark from the future lapses too, because the clock may have been set back by years.
bool is_valid_mark(std::string_view mark, Time time) {
  if (mark.size() != sizeof(std::uint64_t)) return false;
  const Time marked{Duration(static_cast<Duration::rep>(read_u64(mark)))};
  return std::chrono::abs(time - marked) < kKeptForRepair;
}

/// Returns the tasks that a set keeps beside its rows.
Result<std::vector<TaskId>> list_replaced_tasks(const Views& views, const model::SetId& set) {
  const std::string prefix = replaced_prefix(set);
  std::vector<TaskId> ids;
  const auto add = [&](std::string_view key, std::string_view) {
    if (!key.starts_with(prefix)) return false;
    TaskId& id = ids.emplace_back();
    std::ranges::copy(key.substr(prefix.size(), id.bytes.size()), id.bytes.begin());
    return true;
  };
  VCP_TRY(views.store.scan(store::Table::meta, prefix, "", store::Order::ascending, add));
  return ids;
}

/// Returns the most that a stage can count towards the limit after one more repair. A result and
/// its latest repair count as one, but a cancelled task and a segment that run again count twice.
Result<std::uint64_t> count_after_repair(const Views& views, const Stage& stage) {
  const model::SetPtr set = views.sets.find({stage.id.bytes});
  if (!set) {
    VCP_TRY_ASSIGN(const model::TaskPtr task, views.tasks.find({stage.id.bytes}));
    VCP_TRY_ASSIGN(const auto repair, noted_repair(views, {stage.id.bytes}));
    if (!task || repair) return 0;  // Its repair is a stage of its own.
    return task->status == model::TaskStatus::cancelled ? 2 : 1;
  }
  VCP_TRY_ASSIGN(const model::TaskPtr last_segment, last_segment_of(views, *set));
  std::uint64_t count = set->submitted + (last_segment ? set->submitted - 1 : set->cancelled);
  VCP_TRY_ASSIGN(const auto replaced, list_replaced_tasks(views, set->id));
  for (const TaskId& id : replaced) {
    VCP_TRY_ASSIGN(const auto repair, noted_repair(views, id));
    if (repair) continue;
    VCP_TRY_ASSIGN(const model::TaskPtr task, views.tasks.find(id));
    if (task) count += task->next ? 2 : 1;
  }
  return count;
}

}  // namespace

Result<bool> KeepForRepair::run(Transaction& transaction) const {
  std::string mark;
  append_u64(mark, static_cast<std::uint64_t>(transaction.now.time_since_epoch().count()));
  for (const Stage& stage : stages) {
    if (is_needed) {
      transaction.batch.put(store::Table::meta, needed_key(stage.id), mark);
    } else {
      transaction.batch.erase(store::Table::meta, needed_key(stage.id));
    }
  }
  return true;
}

bool is_kept_for_repair(const Views& views, const model::WorkId& stage, Time time) {
  if (views.offenders.empty()) return false;
  const auto mark = views.store.get(store::Table::meta, needed_key(stage));
  return mark && *mark && is_valid_mark(**mark, time);
}

Result<> erase_lapsed_keeping(Transaction& transaction) {
  const auto erase_if_lapsed = [&transaction](std::string_view key, std::string_view mark) {
    if (!is_valid_mark(mark, transaction.now)) transaction.batch.erase(store::Table::meta, key);
    return true;
  };
  return transaction.views.store.scan(store::Table::meta, kNeededKeys, kNeededKeysEnd,
                                      store::Order::ascending, erase_if_lapsed);
}

Result<std::optional<std::string>> warn_of_retention(const Views& views,
                                                     std::span<const Stage> stages,
                                                     std::uint64_t limit) {
  std::uint64_t count = 0;
  for (const Stage& stage : stages) {
    VCP_TRY_ASSIGN(const std::uint64_t more, count_after_repair(views, stage));
    count += more;
  }
  if (count <= limit) return std::nullopt;
  const auto minutes = std::chrono::duration_cast<std::chrono::minutes>(kKeptForRepair).count();
  return "after the repair, its stages may count as " + std::to_string(count) +
         " tasks, but the coordinator keeps only " + std::to_string(limit) +
         " (retain_ended_tasks); it may delete them " + std::to_string(minutes) +
         " minutes after the repair, so collect the results at once";
}

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#include "short_ids.hpp"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <vector>

#include "engine/command.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::WorkId;

namespace {

constexpr std::string_view kLowestId = "00000000-0000-0000-0000-000000000000";
constexpr std::string_view kHighestId = "ffffffff-ffff-ffff-ffff-ffffffffffff";
constexpr std::size_t kMinShortId = 8;

/// Completes a short id with the last characters of `filler`.
std::optional<WorkId> padded_id(std::string_view text, std::string_view filler) {
  return WorkId::parse(std::string(text).append(filler.substr(text.size())));
}

/// Returns the next greater id, or `id` if there is none.
WorkId id_after(const WorkId& id) {
  WorkId next = id;
  for (std::uint8_t& byte : next.bytes | std::views::reverse) {
    if (++byte != 0) return next;
  }
  return id;
}

/// Returns the two greatest ids below `end` of each kind in the scope.
Result<std::vector<WorkId>> ids_below(const Views& views, const WorkId& end, const IdScope& scope) {
  std::vector<WorkId> ids;
  if (scope.sets) {
    for (const model::SetPtr& set : views.sets.list(scope.owner, model::SetId{end.bytes}, 2)) {
      ids.push_back({set->id.bytes});
    }
  }
  if (scope.tasks) {
    VCP_TRY_ASSIGN(const TaskPage page,
                   views.tasks.list({.owner = scope.owner}, TaskId{end.bytes}, 2));
    for (const model::TaskPtr& task : page.tasks) ids.push_back({task->id.bytes});
  }
  return ids;
}

}  // namespace

bool is_short_id(std::string_view text) {
  return text.size() >= kMinShortId && text.size() < kLowestId.size() &&
         padded_id(text, kLowestId).has_value();
}

Result<WorkId> expand_id(const Views& views, std::string_view text, const IdScope& scope) {
  VCP_CHECK(is_short_id(text));
  const WorkId first = padded_id(text, kLowestId).value_or(WorkId());
  WorkId end = id_after(padded_id(text, kHighestId).value_or(WorkId()));
  if (scope.older_than) end = std::min(end, WorkId{scope.older_than->bytes});
  VCP_TRY_ASSIGN(auto ids, ids_below(views, end, scope));
  std::erase_if(ids, [&first](const WorkId& id) { return id < first; });
  if (ids.size() == 1) return ids.front();
  if (ids.empty()) {
    std::string kind = scope.tasks ? "task" : "set";
    if (scope.tasks && scope.sets) kind += " or set";
    return not_found(scope.older_than ? kind + " that is older than the task's set" : kind);
  }
  return fail(Code::not_found, Cause::ambiguous_id,
              "several ids begin with " + std::string(text) + ", such as " + ids[0].to_string() +
                  " and " + ids[1].to_string());
}

}  // namespace vcp::server

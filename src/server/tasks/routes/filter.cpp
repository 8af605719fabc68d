// SPDX-License-Identifier: Apache-2.0
#include "filter.hpp"

#include <algorithm>
#include <array>

#include "rest/authorization.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

Parsed<std::vector<TaskId>> TaskIdList::parse(std::string_view text) {
  constexpr std::size_t kMaxIds = 200;  // about as many as fit in a request line
  std::vector<TaskId> ids;
  while (true) {
    const std::size_t comma = text.find(',');
    const auto id = TaskId::parse(text.substr(0, comma));
    if (!id) return std::unexpected("must be task ids, separated by commas");
    if (ids.size() == kMaxIds) {
      return std::unexpected("must not have more than " + std::to_string(kMaxIds) + " ids");
    }
    ids.push_back(*id);
    if (comma == std::string_view::npos) return ids;
    text.remove_prefix(comma + 1);
  }
}

Parsed<server::Tag> TagFilter::parse(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == 0 || equals == std::string_view::npos) return std::unexpected("must be KEY=VALUE");
  return server::Tag(text.substr(0, equals), text.substr(equals + 1));
}

Result<server::TaskFilter> task_filter_of(const Query& query) {
  server::TaskFilter filter;
  VCP_TRY_ASSIGN(filter.status, query.get(kTaskStatus));
  VCP_TRY_ASSIGN(filter.type, query.get(kTaskType));
  VCP_TRY_ASSIGN(filter.module, query.get(kTaskModule));
  VCP_TRY_ASSIGN(filter.created_after, query.get(kCreatedAfter));
  VCP_TRY_ASSIGN(filter.created_before, query.get(kCreatedBefore));
  VCP_TRY_ASSIGN(filter.updated_after, query.get(kUpdatedAfter));
  VCP_TRY_ASSIGN(filter.updated_before, query.get(kUpdatedBefore));
  VCP_TRY_ASSIGN(filter.node, query.get(kTaskNode));
  VCP_TRY_ASSIGN(filter.name_contains, query.get(kNameContains));
  VCP_TRY_ASSIGN(filter.first_of_sets, query.get(kFirstOfSets));
  VCP_TRY_ASSIGN(const auto name, query.get(kTaskName));
  VCP_TRY_ASSIGN(filter.tags, query.all(kTaskTag));
  // The name is a tag without a key. It comes first because it is the most selective.
  if (name) filter.tags.emplace(filter.tags.begin(), "", *name);
  return filter;
}

bool has_bulk_filter(const Query& query) {
  constexpr std::array kNames{kTaskStatus.name,    kTaskType.name,     kTaskModule.name,
                              kTaskName.name,      kTaskTag.name,      kCreatedAfter.name,
                              kCreatedBefore.name, kTaskNode.name,     kNameContains.name,
                              kUpdatedAfter.name,  kUpdatedBefore.name};
  return std::ranges::any_of(kNames,
                             [&](std::string_view name) { return query.find(name).has_value(); });
}

Result<std::optional<std::string>> listed_owner(const http::Principal& who, const Query& query) {
  VCP_TRY_ASSIGN(const auto owner, query.get(kTaskOwner));
  if (!owner) return visible_owner(who);
  if (can_see(who, *owner)) return std::string(*owner);
  return fail(Code::forbidden, "only an administrator can list the tasks of another owner");
}

}  // namespace vcp::rest

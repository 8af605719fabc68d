// SPDX-License-Identifier: Apache-2.0
// Counts and finds the pending tasks by what they wait for.
#include "waiting.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "engine/scheduler_reader.hpp"
#include "filter.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "rest/shared_measurement.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using scheduler::kPendingReasons;
using scheduler::WaitReason;

struct WaitingCounts {
  std::map<std::string, std::map<WaitReason, WaitingGroup>> by_owner = {};
  Time counted_at = {};
};

template <class Visitor>
void describe(Visitor& visit, const WaitingGroup& r) {
  visit(r.reason, {.name = "waiting_for", .schema = "PendingReason"});
  visit(r.tasks, {.name = "tasks"});
  visit(r.oldest_since,
        {.name = "oldest_since",
         .help = "Since when the oldest of them has been pending, for whatever reason."});
}

template <class Visitor>
void describe(Visitor& visit, const WaitingSummary& r) {
  visit(r.groups,
        {.name = "reasons", .help = "Only those that some task has.", .schema = "WaitingGroup"});
  visit(r.counted_at, {.name = "counted_at"});
}

namespace {

/// The writer may have to wait while this many tasks are copied from the view.
constexpr std::size_t kWaitingPerSlice = 1'000;

using CountedWaits = SharedMeasurement<WaitingCounts>::Outcome;

std::vector<std::string_view> pending_reason_names() {
  std::vector<std::string_view> names;
  names.reserve(kPendingReasons.size());
  for (const WaitReason reason : kPendingReasons) names.push_back(to_string(reason));
  return names;
}

void add_to_group(WaitingGroup& group, std::uint64_t tasks, Time since) {
  group.tasks += tasks;
  group.oldest_since = std::min(group.oldest_since, since);
}

/// Counts from the newest task to the oldest, and so ends even while others keep submitting.
Async<CountedWaits> count_waiting(BacklogState& api, std::vector<std::string> owners) {
  auto counts = std::make_shared<WaitingCounts>();
  api.reader.catch_up();
  for (const std::string& owner : owners) {
    const server::TaskFilter filter{.owner = owner, .status = model::TaskStatus::pending};
    auto& groups = counts->by_owner[owner];
    std::optional<TaskId> before;
    do {
      VCP_CO_TRY_ASSIGN(const auto page, api.views.tasks.list(filter, before, kWaitingPerSlice));
      VCP_CO_TRY_ASSIGN(const auto reasons, co_await api.reader.pending_reasons(page.tasks));
      for (std::size_t i = 0; i < reasons.size(); ++i) {
        add_to_group(groups[reasons[i]], 1, page.tasks[i]->updated_at);
      }
      before = page.next;
    } while (before);
  }
  counts->counted_at = api.now();
  co_return counts;
}

/// Returns counts that cover at least the owner, or all owners.
Async<CountedWaits> recent_waiting_counts(BacklogState& api,
                                          const std::optional<std::string>& owner) {
  std::vector<std::string> owners;
  std::uint64_t unfinished = 0;
  for (const auto& [name, tasks] : api.views.tasks.count_active()) {
    owners.push_back(name);
    if (!owner || name == *owner) unfinished += tasks;
  }
  if (unfinished <= kMaxTasksMeasuredAfresh) {
    return count_waiting(api, owner ? std::vector{*owner} : std::move(owners));
  }
  api.waiting.refresh(count_waiting(api, std::move(owners)));
  return api.waiting.latest();
}

Async<Handled> get_waiting(BacklogState& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto owner, listed_owner(request.principal, query));
  VCP_CO_TRY_ASSIGN(auto summary, co_await summarize_waiting(api, owner));
  std::erase_if(summary.groups, [](const WaitingGroup& group) { return group.tasks == 0; });
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  co_return json_response(protocol::to_json(summary, Empty::written));
}

}  // namespace

Parsed<WaitReason> PendingReason::parse(std::string_view text) {
  for (const WaitReason reason : kPendingReasons) {
    if (to_string(reason) == text) return reason;
  }
  return std::unexpected(fmt::format("must be one of {}", fmt::join(pending_reason_names(), ", ")));
}

Async<Result<WaitingSummary>> summarize_waiting(BacklogState& api,
                                                const std::optional<std::string>& owner) {
  VCP_CO_TRY_ASSIGN(const auto counts, co_await recent_waiting_counts(api, owner));
  WaitingSummary summary{.counted_at = counts->counted_at};
  for (const WaitReason reason : kPendingReasons) {
    WaitingGroup sum{.reason = reason};
    for (const auto& [name, groups] : counts->by_owner) {
      const auto found = groups.find(reason);
      if (found == groups.end() || (owner && name != *owner)) continue;
      add_to_group(sum, found->second.tasks, found->second.oldest_since);
    }
    summary.groups.push_back(sum);
  }
  co_return summary;
}

Async<Result<server::TaskPage>> scan_waiting(BacklogState& api, const server::TaskFilter& filter,
                                             WaitReason reason, std::optional<TaskId> before) {
  server::TaskPage found;
  if (filter.status && !filter.status->contains(model::TaskStatus::pending)) co_return found;
  if (!before) api.reader.catch_up();
  server::TaskFilter pending = filter;
  pending.status = model::TaskStatus::pending;
  const auto read_page = [&] { return api.views.tasks.list(pending, before, kWaitingPerSlice); };
  VCP_CO_TRY_ASSIGN(const auto page, co_await api.pools.quick.run(read_page));
  VCP_CO_TRY_ASSIGN(const auto reasons, co_await api.reader.pending_reasons(page.tasks));
  for (std::size_t i = 0; i < reasons.size(); ++i) {
    if (reasons[i] == reason) found.tasks.push_back(page.tasks[i]);
  }
  found.next = page.next;
  co_return found;
}

void add_waiting_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/waiting",
                 .roles = kReaders,
                 .summary = "Count the pending tasks by what they wait for",
                 .detail = "The list of tasks takes each reason as `waiting_for`. More than 10,000 "
                           "unfinished tasks are counted in the background: the response then has "
                           "the last complete count, or is 503 until there is one.",
                 .parameters = {kTaskOwner},
                 .success = {.schema = "WaitingTasks"},
                 .handler = get_waiting});

  endpoints.define("WaitingTasks", response_schema("", WaitingSummary{}));
  endpoints.define("WaitingGroup", response_schema("", WaitingGroup{.oldest_since = {}}));
  endpoints.define("PendingReason", Schema::choice(pending_reason_names()));
}

}  // namespace vcp::rest

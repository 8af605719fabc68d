// SPDX-License-Identifier: Apache-2.0
// Counts and finds the pending tasks by what they wait for.
#include "waiting.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <unordered_map>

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
  using Groups = std::array<WaitingGroup, kPendingReasons.size()>;

  Groups counted = {};  ///< All tasks that were counted.
  std::unordered_map<std::string, Groups> by_owner = {};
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

void count_in(WaitingCounts::Groups& groups, WaitReason reason, Time since) {
  const auto* const found = std::ranges::find(kPendingReasons, reason);
  if (found == kPendingReasons.end()) return;  // The task has just started.
  WaitingGroup& group = groups[static_cast<std::size_t>(found - kPendingReasons.begin())];
  ++group.tasks;
  group.oldest_since = std::min(group.oldest_since, since);
}

enum class Counting : std::uint8_t { in_total, by_owner };

/// Counts from the newest task to the oldest, and so ends even while others keep submitting.
Async<CountedWaits> count_waiting(BacklogState& api, std::optional<std::string> owner,
                                  Counting counting) {
  auto counts = std::make_shared<WaitingCounts>();
  api.reader.catch_up();
  const server::TaskFilter filter{.owner = std::move(owner), .status = model::TaskStatus::pending};
  std::optional<TaskId> before;
  do {
    VCP_CO_TRY_ASSIGN(const auto page, api.views.tasks.list(filter, before, kWaitingPerSlice));
    VCP_CO_TRY_ASSIGN(const auto reasons, co_await api.reader.pending_reasons(page.tasks));
    for (std::size_t i = 0; i < reasons.size(); ++i) {
      const model::Task& task = *page.tasks[i];
      count_in(counts->counted, reasons[i], task.updated_at);
      if (counting == Counting::in_total) continue;
      count_in(counts->by_owner[task.spec->owner], reasons[i], task.updated_at);
    }
    before = page.next;
  } while (before);
  counts->counted_at = api.now();
  co_return counts;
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
  const bool is_shared = api.views.tasks.count_active(owner) > kMaxTasksMeasuredAfresh;
  if (is_shared) api.waiting.refresh(count_waiting(api, std::nullopt, Counting::by_owner));
  auto counting = is_shared ? api.waiting.latest() : count_waiting(api, owner, Counting::in_total);
  VCP_CO_TRY_ASSIGN(const auto counts, co_await std::move(counting));
  WaitingCounts::Groups groups = counts->counted;
  if (is_shared && owner) {
    const auto found = counts->by_owner.find(*owner);
    groups = found == counts->by_owner.end() ? WaitingCounts::Groups() : found->second;
  }
  WaitingSummary summary{{groups.begin(), groups.end()}, counts->counted_at};
  for (std::size_t i = 0; i < groups.size(); ++i) summary.groups[i].reason = kPendingReasons[i];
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

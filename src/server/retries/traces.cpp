// SPDX-License-Identifier: Apache-2.0
#include "traces.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// The keys in Table::meta. A trace is empty for a doubtful task, and otherwise a list of ids.
constexpr std::string_view kTraceKeys = "trace/";
constexpr std::string_view kTraceKeysEnd = "trace0";

/// The writer looks up every id in these bytes, which are at most 16,384 ids.
constexpr std::size_t kTraceBytesPerSweep = 256 << 10;

std::string trace_key(const TaskId& id) { return std::string(kTraceKeys).append(id.view()); }

std::vector<TaskId> ids_in_trace(std::string_view trace) {
  std::vector<TaskId> ids(trace.size() / TaskId().bytes.size());
  for (TaskId& id : ids) {
    std::ranges::copy(trace.substr(0, id.bytes.size()), id.bytes.begin());
    trace.remove_prefix(id.bytes.size());
  }
  return ids;
}

/// Returns whether a task is kept or has a trace. A task leaves the store in the commit that writes
/// its trace, so in this order neither is missed. An error counts as a yes.
bool can_pass_on_doubt(const Views& views, const TaskId& id) {
  if (views.tasks.is_kept(id).value_or(true)) return true;
  const auto is_stored = [&views](store::Table table, std::string_view key) {
    const auto found = views.store.get(table, key);
    return !found || found->has_value();
  };
  return is_stored(store::Table::finished, id.view()) ||
         is_stored(store::Table::meta, trace_key(id));
}

}  // namespace

Result<> TraceWriter::add(const TaskId& id) {
  VCP_TRY_ASSIGN(const model::TaskPtr task, views_.tasks.find(id));
  if (!task) return {};
  VCP_TRY_ASSIGN(Provenance grounds, provenance_of(views_, task));
  const bool is_doubtful = grounds.is_suspect || grounds.is_outdated;
  if (is_doubtful) grounds.rests_on.clear();
  std::string trace;
  for (const TaskId& source : grounds.rests_on) {
    const auto [known, is_new] = matters_.try_emplace(source);
    if (is_new) known->second = can_pass_on_doubt(views_, source);
    if (known->second) trace += source.view();
  }
  matters_[id] = is_doubtful || !trace.empty();
  if (matters_[id]) batch_.put(store::Table::meta, trace_key(id), trace);
  return {};
}

Result<Provenance> read_trace(const Views& views, const TaskId& id) {
  VCP_TRY_ASSIGN(const auto trace, views.store.get(store::Table::meta, trace_key(id)));
  if (!trace) return Provenance();
  return Provenance{.is_suspect = trace->empty(), .rests_on = ids_in_trace(*trace)};
}

Result<> erase_dead_traces(const Views& views, store::Batch& batch, std::string& next) {
  const std::string first = next.empty() ? std::string(kTraceKeys) : std::exchange(next, {});
  std::vector<std::pair<std::string, std::vector<TaskId>>> traces;
  std::size_t bytes = 0;
  const auto collect = [&](std::string_view key, std::string_view trace) {
    if (!trace.empty()) traces.emplace_back(key, ids_in_trace(trace));
    bytes += key.size() + trace.size();
    if (bytes >= kTraceBytesPerSweep) next = std::string(key) + '\0';
    return next.empty();
  };
  VCP_TRY(
      views.store.scan(store::Table::meta, first, kTraceKeysEnd, store::Order::ascending, collect));
  std::unordered_set<std::string> erased;
  const auto is_live = [&](const TaskId& id) {
    return !erased.contains(trace_key(id)) && can_pass_on_doubt(views, id);
  };
  for (const auto& [key, ids] : traces) {
    if (std::ranges::any_of(ids, is_live)) continue;
    batch.erase(store::Table::meta, key);
    erased.insert(key);
  }
  return {};
}

}  // namespace vcp::server

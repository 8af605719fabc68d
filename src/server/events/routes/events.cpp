// SPDX-License-Identifier: Apache-2.0
// The live stream of task, node, round and probation events.
#include <algorithm>
#include <chrono>
#include <memory>
#include <vector>

#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/streams/event_stream.hpp"
#include "tasks/routes/filter.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Exchange;
using http::Request;
using server::Event;
using server::EventFilter;
using server::EventLog;

namespace {

constexpr std::size_t kMaxWritten = 500;   ///< maximum events per write
constexpr std::uint64_t kMaxLag = 10'000;  ///< maximum events that a client may lag behind

// --- Parsing the request

/// A list of event types, separated by commas.
struct EventTypes {
  static Parsed<EventFilter> parse(std::string_view types) {
    EventFilter filter;
    filter.tasks = filter.nodes = filter.rounds = false;
    while (true) {
      const std::size_t comma = types.find(',');
      const std::string_view type = types.substr(0, comma);
      if (type == "task") {
        filter.tasks = true;
      } else if (type == "node") {
        filter.nodes = true;
      } else if (type == "round") {
        filter.rounds = true;
      } else if (type == "probation") {
        filter.probations = true;
      } else {
        return std::unexpected(
            "must be one or more of task, node, round and probation, separated by commas");
      }
      if (comma == std::string_view::npos) return filter;
      types.remove_prefix(comma + 1);
    }
  }

  static Schema schema() { return Schema::string().example(R"("task,node")"); }
};

constexpr Parameter kEventTypes{"types", EventTypes{},
                                "Only events of these types, separated by commas: `task`, `node`, "
                                "`round`, `probation`. By default the first three, or "
                                "only `task` if another parameter selects tasks."};
constexpr Parameter kEventTasks{"task_id", TaskIdList{},
                                "Only these tasks: up to 200 ids, separated by commas."};
constexpr Parameter kEventSet{"set_id", param::Id<model::SetId>{}, "Only tasks of this set."};

Result<std::optional<model::SetId>> followed_set(State& api, const http::Principal& who,
                                                 const Query& query) {
  VCP_TRY_ASSIGN(const auto id, query.get(kEventSet));
  if (!id) return id;
  const model::SetPtr set = api.views.sets.find(*id);
  if (set && can_see(who, set->spec.owner)) return id;
  return fail_field("?set_id", "there is no such set");
}

/// Fails if a new stream could never send an event for `ids`. A resumed one can, because the events
/// of deleted tasks remain.
Result<> check_any_task_exists(State& api, const Request& request, const std::vector<TaskId>& ids) {
  VCP_TRY_ASSIGN(const auto resumed_after, last_event_id(request));
  if (resumed_after) return {};
  for (const TaskId& id : ids) {
    VCP_TRY_ASSIGN(const auto task, api.views.tasks.find(id));
    if (task && can_see(request.principal, task->spec->owner)) return {};
  }
  return fail_field("?task_id", "there is no such task");
}

Result<std::uint64_t> start_of(const Request& request, const EventLog& log) {
  const std::uint64_t newest = log.newest();
  VCP_TRY_ASSIGN(const auto id, last_event_id(request));
  if (id > newest) {
    return fail_field("Last-Event-ID",
                      "is in the future: the newest event is " + std::to_string(newest));
  }
  return id.value_or(newest);
}

// --- Rendering events

std::string_view write_members(json::Writer& writer, const Event::OfTask& task) {
  writer.member("task_id", task.task.to_string())
      .member("status", to_string(task.status))
      .member("owner", task.owner);
  return "task";
}

std::string_view write_members(json::Writer& writer, const Event::OfNode& node) {
  writer.member("node_id", node.node.value).member("status", to_string(node.status));
  return "node";
}

std::string_view write_members(json::Writer& writer, const Event::OfRound& round) {
  writer.member("job_id", round.job).member("round", round.round).member("state", round.state);
  if (!round.metrics.empty()) writer.key("metrics").raw(round.metrics);
  return "round";
}

std::string_view write_members(json::Writer& writer, const Event::OfProbation& probation) {
  writer.member("node_id", probation.node.value)
      .member("offences", probation.offences)
      .member("probation_left", std::uint64_t{probation.probation_left})
      .member("shared_with", probation.shared_with);
  return "probation";
}

void append_event(std::string& out, std::uint64_t id, const Event& event) {
  std::string data;
  json::Writer writer(data);
  writer.begin_object();
  const std::string_view name = std::visit(
      [&writer](const auto& subject) { return write_members(writer, subject); }, event.subject);
  writer.member("at", to_rfc3339(event.at)).end_object();
  out.append("id: ").append(std::to_string(id)).append("\n");
  append_block(out, name, data);
}

void append_gap(std::string& out, std::uint64_t after, std::uint64_t first) {
  std::string data;
  json::Writer(data)
      .begin_object()
      .member("after", after)
      .member("next", first)
      .member("detail", "what happened between is not kept any more")
      .end_object();
  append_block(out, "gap", data);
}

// --- The stream

/// Returns whether `keep_matching` needs no disk I/O, unless a task leaves memory just now.
bool are_tasks_in_memory(const server::TaskStore& tasks, const EventLog::Page& page) {
  return std::ranges::all_of(page.events, [&tasks](const auto& numbered) {
    const auto* event = std::get_if<Event::OfTask>(&numbered.second.subject);
    return event == nullptr || tasks.find_in_memory(event->task) != nullptr;
  });
}

/// Removes the events of tasks that do not match or have been deleted.
Result<> keep_matching(const server::TaskStore& tasks, const EventFilter& filter,
                       EventLog::Page& page) {
  for (auto& numbered : std::exchange(page.events, {})) {
    if (const auto* event = std::get_if<Event::OfTask>(&numbered.second.subject)) {
      VCP_TRY_ASSIGN(const auto task, tasks.find(event->task));
      if (!task || !filter.admits_record(*task->spec)) continue;
    }
    page.events.push_back(std::move(numbered));
  }
  return {};
}

class EventStream {
 public:
  EventStream(State& api, Exchange& exchange, EventFilter filter, std::uint64_t after)
      : api_(api),
        log_(api.views.events),
        exchange_(exchange),
        filter_(std::move(filter)),
        position_(after),
        max_lag_(log_.newest() - after + kMaxLag),
        subscription_(log_, filter_, {wake_, &wake_->signal}) {}

  Async<void> run() {
    const bool started = co_await start_events(exchange_, wake_, position_);
    if (!started) co_return;
    bool open = co_await begin();
    while (open) {
      wake_->signal.reset();
      if (wake_->closing) co_return;
      open = co_await step();
    }
  }

 private:
  /// Sends a `gap` event if the first events that the client asked for are no longer stored.
  Async<bool> begin() {
    const EventLog::Page page = log_.read(position_, filter_, 0);
    if (page.first == position_ + 1) co_return true;
    std::string text;
    append_gap(text, position_, page.first);
    position_ = page.reached;
    co_return co_await send(text);
  }

  /// Sends the available events, or waits for more. Returns false once the stream has ended.
  Async<bool> step() {
    position_ = subscription_.skip(position_);
    if (const auto reason = reason_to_drop()) co_return co_await drop(*reason);
    EventLog::Page page = subscription_.read(position_, filter_, kMaxWritten);
    if (page.first > position_ + 1) {
      co_return co_await drop("too slow: the next events are no longer stored");
    }
    if (filter_.needs_records()) {
      const auto filter = [&] { return keep_matching(api_.views.tasks, filter_, page); };
      Result<> filtered;
      if (are_tasks_in_memory(api_.views.tasks, page)) {
        filtered = filter();
      } else {
        filtered = co_await api_.pools.quick.carry_on(filter);
      }
      if (!filtered) co_return co_await drop(filtered.error().message);
    }
    position_ = page.reached;
    if (!page.events.empty()) {
      std::string text;
      for (const auto& [id, event] : page.events) append_event(text, id, event);
      last_sent_id_ = page.events.back().first;
      co_return co_await send(text);
    }
    co_return co_await wait();
  }

  /// Keep-alives carry an id, so that a client that has had no event can resume too.
  Async<bool> wait() {
    const auto due = last_sent_ + kKeepAlive;
    if (std::chrono::steady_clock::now() >= due) {
      std::string text = ": keep-alive\n";
      if (last_sent_id_ != position_) text += "id: " + std::to_string(position_) + "\n";
      last_sent_id_ = position_;
      text += "\n";
      co_return co_await send(text);
    }
    if (position_ < log_.newest()) co_return true;
    std::shared_ptr<Signal> signal(wake_, &wake_->signal);
    co_await wait_until(std::move(signal), due);
    position_ = subscription_.skip(position_);
    max_lag_ = log_.newest() - position_ + kMaxLag;  // a burst is not the client's fault
    co_return true;
  }

  Async<bool> send(const std::string& text) {
    const Result<> sent = co_await exchange_.write(text);
    last_sent_ = std::chrono::steady_clock::now();
    // If the connection is not closing, the client read nothing for the whole idle timeout.
    if (!sent && !wake_->closing) subscription_.count_dropped();
    co_return sent.has_value();
  }

  std::optional<std::string_view> reason_to_drop() {
    const std::uint64_t behind = log_.newest() - position_;
    if (behind > max_lag_) return "too slow: too many events are waiting";
    max_lag_ = std::min(max_lag_, behind + kMaxLag);
    if (!check_token(api_, exchange_.request().principal)) {
      return "the token was revoked or has expired";
    }
    return std::nullopt;
  }

  /// Ends the stream, telling the client why if it is still reading.
  Async<bool> drop(std::string_view reason) {
    subscription_.count_dropped();
    const std::string text = dropped_event(reason);
    const Result<> sent = co_await exchange_.write(text);
    static_cast<void>(sent);
    co_return false;
  }

  State& api_;
  const EventLog& log_;
  Exchange& exchange_;
  const EventFilter filter_;
  std::uint64_t position_;  ///< every event up to this id has been sent or filtered out
  std::optional<std::uint64_t> last_sent_id_;
  std::uint64_t max_lag_;  ///< the allowed lag; shrinks as the client catches up
  std::shared_ptr<StreamWakeup> wake_ = std::make_shared<StreamWakeup>();
  EventLog::Subscription subscription_;
  std::chrono::steady_clock::time_point last_sent_ = std::chrono::steady_clock::now();
};

Async<Result<>> get_events(State& api, Exchange& exchange, Query query) {
  VCP_CO_TRY_ASSIGN(const auto types, query.get(kEventTypes));
  EventFilter filter = types.value_or(EventFilter());
  VCP_CO_TRY_ASSIGN(filter.tags, query.all(kTaskTag));
  VCP_CO_TRY_ASSIGN(filter.set, followed_set(api, exchange.request().principal, query));
  VCP_CO_TRY_ASSIGN(auto task_ids, query.get(kEventTasks));
  if (task_ids) {
    VCP_CO_TRY(check_any_task_exists(api, exchange.request(), *task_ids));
    std::ranges::sort(*task_ids);
    filter.task_ids = *task_ids;
  }
  if (task_ids || filter.needs_records()) {
    if (!filter.tasks) co_return fail_field("?types", "must include task if tasks are selected");
    if (!types) filter.nodes = filter.rounds = false;
  }
  filter.owner = visible_owner(exchange.request().principal);
  VCP_CO_TRY_ASSIGN(const auto after, start_of(exchange.request(), api.views.events));
  EventStream stream(api, exchange, std::move(filter), after);
  co_await stream.run();
  co_return Result<>();
}

}  // namespace

void add_event_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::system);
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/events",
       .roles = kReaders,
       .summary = "Follow changes as server-sent events",
       .detail =
           "Sends a `task`, `node` or `round` event for each change of state, once it is on disk. "
           "If `types` asks for it, `probation` says that a node was caught with a wrong result. "
           "Submitters and readers see the tasks and rounds of their own owner, and all nodes. The "
           "stream starts with the next event or after `Last-Event-ID`, even across a restart. "
           "The response's own `Last-Event-ID` header lets a client resume before its first event. "
           "`gap` comes first if events after that id are no longer stored. `dropped` comes last "
           "if the client was too slow or its token is no longer valid.",
       .parameters = {kEventTypes, kEventTasks, kEventSet, kTaskTag},
       .success = {.media_type = kEventStream},
       .handler = get_events});
}

}  // namespace vcp::rest

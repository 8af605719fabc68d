// SPDX-License-Identifier: Apache-2.0
// Streams a running task's standard error from its node to clients.
#include <algorithm>
#include <memory>

#include "attempts/timeline.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/streams/event_stream.hpp"
#include "tasks/routes/render.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/log_cut.hpp"
#include "vcp/model/replication.hpp"
#include "vcp/scheduler/joined_log.hpp"

namespace vcp::rest {

using model::Task;
using server::LiveLogs;

namespace {

using SteadyClock = std::chrono::steady_clock;
constexpr std::uint64_t kMaxFollowSeconds = 30ULL * 24 * 3'600;

constexpr Parameter kFollowFrom{"from", param::Integer{.greatest = LiveLogs::kMaxBytes},
                                "The byte offset in the log to start from."};
constexpr Parameter kFollowFor{
    "for", param::Integer{.greatest = kMaxFollowSeconds, .fallback = kMaxFollowSeconds},
    "Seconds after which the stream ends even if the task has not."};

/// The starting byte offset and maximum duration of a stream.
struct Extent {
  std::uint64_t from = 0;
  std::chrono::seconds lasts{0};
};

Result<Extent> extent_of(const http::Request& request, const Query& query) {
  VCP_TRY_ASSIGN(const auto lasts, query.get(kFollowFor));
  VCP_TRY_ASSIGN(const auto from, query.get(kFollowFrom));
  VCP_TRY_ASSIGN(const auto last_id, last_event_id(request));
  return Extent{.from = last_id.value_or(from), .lasts = std::chrono::seconds(lasts)};
}

/// Returns a run with the log of a task that has checkpoints, and has ended without a result.
model::TaskResult log_of_stretches(const Task& task) {
  model::TaskResult shown = task.aborted_run ? *task.aborted_run : model::TaskResult();
  if (const KeptLog rest = server::unreported_log(task); !rest.text.empty()) {
    protocol::assign_log(shown,
                         scheduler::joined(protocol::kept_log(shown.log, shown.log_cut), rest));
  }
  return shown;
}

/// Returns a run with the log that stands for an ended task. Without a result, that is the last log
/// that arrived, except that a gang keeps the log of the rank that made it fail.
model::TaskResult final_log(const Task& task) {
  if (task.stretches && !task.result()) return log_of_stretches(task);
  model::TaskResult shown{};
  const model::TaskResult* const run = task.last_run();
  model::AttemptLog latest = task.result() ? model::AttemptLog() : server::latest_log(task);
  if (run &&
      (!latest.is_partial || latest.text == run->log || model::replication_of(task).is_gang())) {
    shown.log = run->log;
    shown.log_cut = run->log_cut;
    shown.log_truncated = run->log_truncated;
  } else {
    shown.log = std::move(latest.text);
    shown.log_cut = latest.cut;
    shown.log_truncated = latest.cut.has_value();
  }
  return shown;
}

/// The event stream of one task. Each event's id is the number of log bytes delivered so far.
class TaskStream {
 public:
  TaskStream(WatchState& api, http::Exchange& exchange, TaskId task, const Extent& extent)
      : api_(api),
        exchange_(exchange),
        task_(task),
        begin_(extent.from),
        until_(SteadyClock::now() + extent.lasts) {}

  /// Starts following the log, unless the task has ended. Fails if too many logs are being
  /// followed.
  Result<> begin(const Task& task) {
    if (is_final(task.status)) return {};
    VCP_TRY_ASSIGN(auto follower, api_.live_logs.follow(task, {wake_, &wake_->signal}));
    follower_ = std::move(follower);
    return {};
  }

  Async<void> run() {
    const bool started = co_await start_events(exchange_, wake_);
    if (!started) co_return;
    bool open = true;
    while (open) {
      wake_->signal.reset();
      if (wake_->closing) co_return;
      open = co_await step();
    }
  }

 private:
  /// Sends any new log output, or waits for more. Returns false once the stream has ended.
  Async<bool> step() {
    const auto found = api_.views.tasks.find(task_);
    if (!found || !*found) co_return co_await drop("the task was deleted");
    if (!check_token(api_, exchange_.request().principal)) {
      co_return co_await drop("the token was revoked or has expired");
    }
    const Task& task = **found;
    if (is_final(task.status)) co_return co_await finish(task);
    const std::string more = follower_->read(task, position());
    if (!more.empty()) {
      const std::string event = log_event(more);
      co_return co_await send(event);
    }
    if (SteadyClock::now() >= until_) co_return false;
    const auto due = last_sent_ + kKeepAlive;
    if (SteadyClock::now() >= due) {
      const std::string comment = ": keep-alive\n\n";
      co_return co_await send(comment);
    }
    std::shared_ptr<Signal> signal(wake_, &wake_->signal);
    co_await wait_until(std::move(signal), std::min(until_, due));
    co_return true;
  }

  Async<bool> finish(const Task& task) {
    const Result<> durable = co_await api_.coordinator.durable(task.commit);
    if (!durable) co_return co_await drop(durable.error().message);
    const model::TaskResult run = final_log(visible(task));
    std::string text = rest_of_log(run);
    std::string data;
    json::Writer writer(data);
    writer.begin_object().member("status", to_string(task.status));
    if (run.log_truncated && !run.log.empty()) writer.member("log_truncated", true);
    writer.end_object();
    append_block(text, "end", data);
    const bool sent = co_await send(text);
    static_cast<void>(sent);
    co_return false;
  }

  /// Returns whether the client's bytes are a prefix of the final log. They may instead have come
  /// from a run that was not accepted.
  [[nodiscard]] bool continues_in(const model::TaskResult& run) const {
    const std::string& log = run.log;
    if (position() > log.size() || log.compare(begin_, sent_.size(), sent_) != 0) return false;
    // The tail after a cut is sent in one event. A client that has only some bytes beyond the cut
    // received them while the program was running, so they belong to the omitted middle.
    return !run.log_cut || position() <= run.log_cut->offset || begin_ == log.size();
  }

  /// Returns the events that complete the client's log.
  std::string rest_of_log(const model::TaskResult& run) {
    const bool starts_over = !continues_in(run);
    if (starts_over) {
      begin_ = 0;
      sent_.clear();
    }
    const std::string_view log = run.log;
    const std::size_t cut = run.log_cut ? run.log_cut->offset : log.size();
    std::string events;
    if (starts_over || position() < cut) events = log_event(log.substr(0, cut).substr(position()));
    if (run.log_cut && position() == cut) {
      events += log_event(log.substr(cut), run.log_cut->omitted_bytes);
    }
    return events;
  }

  /// Returns the event for the next part of the log. `omitted` counts the bytes missing before it.
  std::string log_event(std::string_view part, std::uint64_t omitted = 0) {
    std::string data;
    json::Writer writer(data);
    writer.begin_object().member("from", position()).member("text", part);
    if (omitted > 0) writer.member("omitted_bytes", omitted);
    writer.end_object();
    sent_ += part;
    std::string text = "id: " + std::to_string(position()) + "\n";
    append_block(text, "log", data);
    return text;
  }

  /// Ends the stream, telling the client why if it is still reading.
  Async<bool> drop(std::string_view reason) {
    const std::string text = dropped_event(reason);
    const bool sent = co_await send(text);
    static_cast<void>(sent);
    co_return false;
  }

  Async<bool> send(const std::string& text) {
    const Result<> sent = co_await exchange_.write(text);
    last_sent_ = SteadyClock::now();
    co_return sent.has_value();
  }

  /// Returns the offset of the next log byte to send.
  [[nodiscard]] std::size_t position() const { return begin_ + sent_.size(); }

  WatchState& api_;
  http::Exchange& exchange_;
  const TaskId task_;
  std::size_t begin_;  ///< the offset at which this stream started
  std::string sent_;   ///< the log bytes sent since then
  const SteadyClock::time_point until_;
  std::shared_ptr<StreamWakeup> wake_ = std::make_shared<StreamWakeup>();
  std::unique_ptr<LiveLogs::Follower> follower_;  ///< null if the task had already ended
  SteadyClock::time_point last_sent_ = SteadyClock::now();
};

Async<Result<>> get_task_events(WatchState& api, http::Exchange& exchange, Query query) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, exchange.request()));
  VCP_CO_TRY_ASSIGN(const Extent extent, extent_of(exchange.request(), query));
  TaskStream stream(api, exchange, task->id, extent);
  VCP_CO_TRY(stream.begin(*task));
  co_await stream.run();
  co_return Result<>();
}

}  // namespace

void add_task_event_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/events",
                 .roles = kReaders,
                 .summary = "Follow a task's standard error as it is written",
                 .detail = "Server-sent events: `log` with `{from, text}` for each part, where "
                           "`from` is its byte offset, and finally `end` with `{status}`. If the "
                           "log was truncated, the part after the cut has `omitted_bytes`, and "
                           "`end` has `log_truncated`. 429 if too many logs are being followed.",
                 .parameters = {kTaskId, kFollowFrom, kFollowFor},
                 .success = {.media_type = kEventStream},
                 .handler = get_task_events});
}

}  // namespace vcp::rest

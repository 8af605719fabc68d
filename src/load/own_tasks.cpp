// SPDX-License-Identifier: Apache-2.0
#include "own_tasks.hpp"

#include <algorithm>

#include "interruption.hpp"
#include "vcp/base/time.hpp"
#include "vcp/base/try.hpp"

namespace vcp::load {

Result<> OwnTasks::check(Recorder& recorder) {
  const std::uint64_t total = recorder.total() + open_.size();
  Result<> followed = follow(recorder);
  recorder.failed("not checked", total - recorder.total());
  if (!followed) followed.error().message.insert(0, "cannot check the results: ");
  return followed;
}

Result<> OwnTasks::follow(Recorder& recorder) {
  last_progress_ = Clock::now();
  while (!open_.empty() && !is_interrupted()) {
    VCP_TRY(wait_for_samples(recorder));
    const Moment waited_until = Clock::now();
    VCP_TRY(read_all(recorder, false));
    if (waited_until - last_progress_ >= target_.patience()) return read_all(recorder, true);
  }
  return {};
}

/// Reads from the API, and notes any outage. That holds back one request, which is this one.
Result<json::Value> OwnTasks::get(const std::string& path, Recorder& recorder,
                                  std::chrono::seconds wait) {
  const Moment asked = Clock::now();
  auto body = target_.call_patiently(client::Verb::get, path, wait, [&](const Error& error) {
    const Moment now = Clock::now();
    const Moment since = error.code == Code::timed_out ? asked : now;
    if (error.code != Code::rate_limited)
      recorder.outages().note_absence(since, now, error.message);
    return !is_interrupted();
  });
  if (body || !client::is_transient(body.error().code)) {
    recorder.outages().note_presence(Clock::now(), /*omitted=*/1);
  }
  return body;
}

/// Waits until all samples have ended, or one takes too long. Tasks run roughly in order, so few
/// others are left by then.
Result<> OwnTasks::wait_for_samples(Recorder& recorder) {
  for (std::size_t i = (open_.size() - 1) % kIdsPerRequest; i < open_.size(); i += kIdsPerRequest) {
    VCP_TRY_ASSIGN(const bool has_ended, wait_for(open_[i].id, recorder));
    if (!has_ended) break;
    last_progress_ = Clock::now();
  }
  return {};
}

Result<bool> OwnTasks::wait_for(const TaskId& id, Recorder& recorder) {
  while (Clock::now() - last_progress_ < target_.patience() && !is_interrupted()) {
    const auto shown =
        get("/tasks/" + id.to_string() + "?wait=1", recorder, std::chrono::seconds(1));
    if (!shown && shown.error().code == Code::not_found) return true;
    VCP_TRY(shown);
    const auto failure = failure_of(*shown, std::nullopt);
    if (!failure || !failure->is_unfinished) return true;
  }
  return false;
}

Result<> OwnTasks::read_all(Recorder& recorder, bool is_last_look) {
  for (std::size_t left = open_.size(); left > 0 && !is_interrupted();) {
    const auto end = open_.begin() + static_cast<std::ptrdiff_t>(std::min(left, kIdsPerRequest));
    const std::vector<Submitted> tasks(open_.begin(), end);
    open_.erase(open_.begin(), end);
    left -= tasks.size();
    VCP_TRY(read(tasks, recorder, is_last_look));
  }
  return {};
}

Result<> OwnTasks::read(std::span<const Submitted> tasks, Recorder& recorder, bool is_last_look) {
  while (!tasks.empty()) {
    std::string path = "/tasks?ids=";
    for (const Submitted& task : tasks) path += task.id.to_string() + ',';
    path.pop_back();
    VCP_TRY_ASSIGN(const json::Value page, get(path, recorder));
    const auto items = page.find("items");
    if (!items) return fail(Code::malformed, "the server's list of tasks has no items");
    // The list keeps the order of the ids, and leaves out those that it does not know.
    for (const json::Item item : *items) {
      const auto id = TaskId::parse(item.value.string_at("task_id")).value_or(TaskId());
      const auto found = std::ranges::find(tasks, id, &Submitted::id);
      if (found == tasks.end()) return fail(Code::malformed, "the server listed a wrong task");
      recorder.failed("task lost or deleted", static_cast<std::uint64_t>(found - tasks.begin()));
      settle(*found, item.value, recorder, is_last_look);
      tasks = {found + 1, tasks.end()};
    }
    if (items->size() == 0) break;
  }
  recorder.failed("task lost or deleted", tasks.size());
  return {};
}

void OwnTasks::settle(const Submitted& task, const json::Value& shown, Recorder& recorder,
                      bool is_last_look) {
  const auto failure = failure_of(shown, output_);
  if (!failure || !failure->is_unfinished) {
    const Moment end = end_of(task, shown);
    last_progress_ = std::max(last_progress_, end);
    recorder.record(failure, task.due, end);
  } else if (is_last_look) {
    recorder.record(failure, task.due, Clock::now());
  } else {
    open_.push_back(task);
  }
}

/// Translates a task's end to our clock. A task is created before we hear of it, so each one gives
/// an upper bound of the offset between the clocks, and the least bound errs on the slow side.
Moment OwnTasks::end_of(const Submitted& task, const json::Value& shown) {
  const Moment now = Clock::now();
  const auto created = parse_rfc3339(shown.string_at("created_at"));
  const auto ended = parse_rfc3339(shown.string_at("updated_at"));
  if (!created || !ended) return now;
  clock_offset_ =
      std::min(clock_offset_, task.accepted.time_since_epoch() - created->time_since_epoch());
  const Moment translated(ended->time_since_epoch() + clock_offset_);
  // These bounds hold even if the coordinator's clock was set between two tasks.
  return std::min(now, std::max({translated, task.accepted, task.due + (*ended - *created)}));
}

}  // namespace vcp::load

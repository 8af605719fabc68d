// SPDX-License-Identifier: Apache-2.0
// Runs that exceed the time limit of a single task. Such a run is a set of tasks called segments,
// each of which continues from the state that the previous one wrote. Only the newest segment keeps
// the state, unless the submitter asks to keep all of it.
#include <algorithm>

#include "state.hpp"
#include "vcp/base/big_endian.hpp"

namespace vcp::scheduler {
namespace {

constexpr std::string_view kStateFolder = "state/";

bool is_state(const TaskFile& file) { return file.path.starts_with(kStateFolder); }

std::uint64_t seed_from(const std::string& text) {
  const Digest hash = sha256(text);
  return read_u64(hash.view()) & kMaxSeed;
}

/// Returns the `given` files with their previous state replaced by `state`.
TaskFiles with_state(const BoxedOptional<TaskFiles>& given, const TaskFiles& state) {
  constexpr std::uint32_t kNone = UINT32_MAX;
  TaskFiles all;
  if (given) {
    std::vector<std::uint32_t> places(given->contents.size(), kNone);
    for (const TaskFile& file : given->list) {
      if (is_state(file)) continue;
      std::uint32_t& place = places[file.content];
      if (place == kNone) {
        place = static_cast<std::uint32_t>(all.contents.size());
        all.contents.push_back(given->contents[file.content]);
      }
      all.list.push_back(file);
      all.list.back().content = place;
    }
  }
  const auto first = static_cast<std::uint32_t>(all.contents.size());
  all.contents.insert(all.contents.end(), state.contents.begin(), state.contents.end());
  for (const TaskFile& file : state.list) {
    all.list.push_back(file);
    all.list.back().path.insert(0, kStateFolder);
    all.list.back().content += first;
  }
  std::ranges::sort(all.list, {}, &TaskFile::path);
  return all;
}

TaskSpec next_segment(const Task& ended) {
  TaskSpec next = *ended.spec;
  const TaskResult& result = *ended.result();
  next.seed = seed_from(std::to_string(*next.seed));
  next.segment = *result.segment;
  next.files = with_state(next.files, result.written->files);
  next.set = SetPosition{.set = next.set->set};
  next.after = BoxedDefault<After>();
  next.lineage = Lineage{.previous = Link{.task = ended.id}};  // Its receipt is not issued yet.
  return next;
}

}  // namespace

/// Creates the set for a run, and makes `spec` its first segment.
void Scheduler::State::begin_run(TaskSpec& spec) {
  const SetPtr run = make_set({.owner = spec.owner,
                               .name = *spec.name,
                               .tasks = *spec.segments,
                               .on_failure = OnFailure::cancel});
  spec.set = SetPosition{.set = run->id};
  if (spec.segment) return;  // The task replays a later segment.
  if (!spec.seed) spec.seed = seed_from(run->id.to_string());
  spec.segment = Segment();
}

/// Releases the state files of an ended segment, now that the next segment has the current state.
void Scheduler::State::drop_state(Task& ended) {
  const std::string& owner = ended.spec->owner;
  const auto drop = [&](Payload& payload) {
    if (payload.content) dropped_contents.emplace_back(owner, *payload.content);
    payload = {.bytes = {}, .content = {}, .size = payload.size};
  };
  for (NodeResult& node_result : ended.node_results) {
    if (!node_result.result->written) continue;
    auto result = std::make_shared<TaskResult>(*node_result.result);
    WrittenFiles written = *result->written;
    std::ranges::for_each(written.files.contents, drop);
    result->written = std::move(written);
    node_result.result = std::move(result);
  }
  if (ended.spec->set->index == 0) return;  // The first segment has only the submitted files.
  auto spec = std::make_shared<TaskSpec>(*ended.spec);
  TaskFiles files = *spec->files;
  std::vector<bool> is_given(files.contents.size());
  for (const TaskFile& file : files.list) {
    if (!is_state(file)) is_given[file.content] = true;
  }
  for (std::size_t i = 0; i < is_given.size(); ++i) {
    if (!is_given[i]) drop(files.contents[i]);
  }
  spec->files = std::move(files);
  ended.spec = std::move(spec);
}

std::vector<TaskPtr> Scheduler::continue_runs(Time now) {
  State& state = *state_;
  state.set_time(now);
  std::vector<TaskPtr> segments;
  for (const TaskId& id : std::exchange(state.unfinished, {})) {
    TaskEntry& ended = state.tasks.at(id);  // Ended tasks remain until `take_changes`.
    TaskSpec next = next_segment(*ended.record);
    if (!state.claim_set_position(next, std::nullopt)) continue;  // The run has been cancelled.
    TaskEntry& begun = state.make_task(std::move(next));
    state.enqueue(begun);
    Task& task = state.edit(ended);
    task.next = begun.record->id;
    if (!task.spec->keep_state) state.drop_state(task);
    segments.push_back(begun.record);
  }
  return segments;
}

}  // namespace vcp::scheduler

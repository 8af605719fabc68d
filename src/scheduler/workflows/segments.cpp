// SPDX-License-Identifier: Apache-2.0
#include "segments.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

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
  TaskFiles all = given ? *given : TaskFiles();
  std::erase_if(all.list, is_state);
  all.drop_unused_contents();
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
  const SetPosition& place = *ended.spec->set;
  next.set =
      place.segment
          ? SetPosition{.set = place.set, .index = place.index, .segment = *place.segment + 1}
          : SetPosition{.set = place.set};
  next.after = BoxedDefault<After>();
  // The receipt is not issued yet. `borrowed` lets a retry warn that the files may be incomplete.
  Lineage lineage{.previous = Link{.task = ended.id}};
  if (next.lineage->has_incomplete_source()) lineage.borrowed = next.lineage->borrowed;
  next.lineage = std::move(lineage);
  return next;
}

}  // namespace

void Segments::begin_run(TaskSpec& spec) {
  const SetPtr run = sets_.create({.owner = spec.owner,
                                   .name = *spec.name,
                                   .tasks = *spec.segments,
                                   .on_failure = OnFailure::cancel});
  spec.set = SetPosition{.set = run->id};
  if (spec.segment) return;  // The task replays a later segment.
  if (!spec.seed) spec.seed = seed_from(run->id.to_string());
  spec.segment = Segment();
}

void Segments::begin_run_in_set(TaskSpec& spec) {
  SetPosition place = *spec.set;
  place.segment = 0;
  spec.set = place;
  if (!spec.seed) spec.seed = seed_from(place.set.to_string() + '/' + std::to_string(place.index));
  spec.segment = Segment();
}

void Segments::note_completion(const Task& task) {
  if (task.wants_next()) unfinished_.push_back(task.id);
}

/// Releases the state files of an ended segment, now that the next segment has the current state.
void Segments::drop_state(Task& ended) {
  const auto drop = [&](Payload& payload) {
    if (payload.content) tasks_.drop_content(ended, *payload.content);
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
  if (ended.spec->segment_index() == 0) return;  // It has only the submitted files.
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

std::vector<TaskPtr> Segments::continue_runs() {
  std::vector<TaskPtr> segments;
  for (const TaskId& id : std::exchange(unfinished_, {})) {
    TaskEntry& ended = tasks_.at(id);
    TaskSpec next = next_segment(*ended.record);
    // A cancelled run ends here. In an ordinary set, the next segment is created and then
    // cancelled.
    if (next.is_set_a_run() && !sets_.claim_position(next, std::nullopt)) continue;
    TaskEntry& begun = tasks_.create(std::move(next));
    backlog_.enqueue(begun);
    Task& task = tasks_.edit(ended);
    task.next = begun.record->id;
    if (!task.spec->keep_state) drop_state(task);
    segments.push_back(begun.record.share());
  }
  return segments;
}

}  // namespace vcp::scheduler

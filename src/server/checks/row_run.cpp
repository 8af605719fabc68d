// SPDX-License-Identifier: Apache-2.0
#include "row_run.hpp"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "check.hpp"
#include "tasks/evidence.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::CheckOutcome;
using model::Task;
using model::TaskPtr;

namespace {

/// A step of a task with checkpoints runs about this much gas, or one interval if that is more.
constexpr std::uint64_t kGasPerStep = 200'000'000'000;

/// A dispute gets about this multiple of a task's time limit, and so does a later check.
constexpr int kTimeFactor = 10;

constexpr std::string_view kStateFolder = "state/";

std::unexpected<Error> cannot_compare(std::string why) {
  return fail(Code::conflict, std::move(why));
}

Result<TaskPtr> find_kept(const Views& views, const TaskId& id) {
  VCP_TRY_ASSIGN(TaskPtr task, views.tasks.find(id));
  if (!task) return cannot_compare("task " + id.to_string() + " has been deleted");
  return task;
}

/// Returns a task that runs exactly as `task` did, and that asks for no verification.
Result<Task> as_it_ran(const Views& views, const Task& task) {
  if (task.spec->training) return cannot_compare("it trained on its nodes' own data");
  if (task.spec->verification.proof) {
    return cannot_compare("it has a proof under a development key instead of a result to repeat");
  }
  TaskPtr original;
  if (task.reused) {
    VCP_TRY_ASSIGN(original, views.tasks.find(task.reused->task));
  }
  if (task.reused && !original && !task.reused->seed) {
    return cannot_compare("it reused the result of a task without a seed that has been deleted");
  }
  const Task& source = original ? *original : task;
  auto spec = std::make_shared<model::TaskSpec>(*source.spec);
  if (source.reused) spec->seed = source.reused->seed;
  spec->verification = {};
  Task copy;
  copy.id = source.id;  // Without a seed, it decides the random numbers.
  if (source.stretches) {
    copy.stretches = model::Stretches{.first_task = source.stretches->first_task};
  } else {
    std::uint32_t& limit = spec->requirements.max_execution_time_sec;
    limit = static_cast<std::uint32_t>(generous_time_limit(std::chrono::seconds(limit)).count());
  }
  copy.spec = std::move(spec);
  return copy;
}

/// Returns where the step from `gas` on ends: never far beyond the gas that the node reported.
std::uint64_t end_of_step(const Task& task, std::uint64_t gas) {
  const std::uint64_t interval = task.spec->checkpoint_interval();
  const std::uint64_t further = std::min(kGasPerStep / interval, model::kMaxStretchIntervals - 1);
  return next_multiple(std::min(gas + (further * interval), task.result()->gas_used), interval);
}

model::CoordinatorRun to_run(std::uint32_t rank, scheduler::Report& report) {
  return {.rank = rank,
          .outcome = report.outcome,
          .result = std::make_shared<const model::TaskResult>(std::move(report.result))};
}

}  // namespace

RowRun::Step RowRun::step(const std::stop_token& stop) {
  const auto attempt = [&] { return try_step(stop); };
  Result<Step> taken = Pool::guarded(attempt);
  if (taken) return std::move(*taken);
  const bool is_refusal = taken.error().code == Code::conflict;
  const std::string prefix = is_refusal ? "" : "the coordinator could not finish its run: ";
  return {.row = scheduler::Finding{.task = row_, .detail = prefix + taken.error().message}};
}

Result<RowRun::Step> RowRun::try_step(const std::stop_token& stop) {
  if (to_run_.empty()) VCP_TRY(list_segments());
  if (!task_) VCP_TRY(begin_task());
  VCP_TRY_ASSIGN(const bool has_ended, copy_.stretches ? run_stretch(stop) : run_rank(stop));
  return has_ended ? conclude_task() : Step();
}

Result<> RowRun::list_segments() {
  VCP_TRY_ASSIGN(TaskPtr task, find_kept(services_.views, row_));
  index_ = row_index_of(*task);
  for (to_run_.push_back(row_); task->spec->lineage->previous; to_run_.push_back(task->id)) {
    VCP_TRY_ASSIGN(task, find_kept(services_.views, task->spec->lineage->previous->task));
  }
  // The segments of release 0.2.0 do not name their predecessors.
  if (task->spec->segments && task->spec->segment_index() > 0) {
    return cannot_compare("the first segment of its run is unknown");
  }
  return {};
}

Result<> RowRun::begin_task() {
  VCP_TRY_ASSIGN(task_, find_kept(services_.views, to_run_.back()));
  VCP_TRY_ASSIGN(copy_, as_it_ran(services_.views, *task_));
  own_ = {};
  if (copy_.stretches) own_.checkpoints.emplace();
  if (!copy_.spec->lineage->previous) return {};
  auto spec = std::make_shared<model::TaskSpec>(*copy_.spec);
  VCP_TRY(use_own_files(*spec));
  copy_.spec = std::move(spec);
  return {};
}

/// Returns whether that was the task's last rank.
Result<bool> RowRun::run_rank(const std::stop_token& stop) {
  const auto rank = static_cast<std::uint32_t>(own_.ranks.size());
  VCP_TRY_ASSIGN(OwnRun own, rerun_(copy_, rank, stop));
  if (to_run_.size() > 1) VCP_TRY(keep_files(own));
  own_.ranks.push_back(to_run(rank, own.report));
  return own_.ranks.size() == copy_.spec->requirements.min_nodes;
}

/// Returns whether the run has ended, or has gone on beyond the end that the node reported.
Result<bool> RowRun::run_stretch(const std::stop_token& stop) {
  model::Stretches stretches = *copy_.stretches;
  stretches.rerun = model::StretchRerun{.purpose = model::RerunPurpose::dispute,
                                        .until_gas = end_of_step(*task_, stretches.verified.gas())};
  copy_.stretches = stretches;
  VCP_TRY_ASSIGN(OwnRun own, rerun_(copy_, 0, stop));
  const model::TaskResult& result = own.report.result;
  const std::vector<Checkpoint>& passed = result.claim->checkpoints;
  for (const Checkpoint& checkpoint : passed) own_.checkpoints->add(checkpoint);
  const bool is_paused = own.report.outcome == RunStatus::paused;
  if (!is_paused || (!passed.empty() && passed.back().gas > task_->result()->gas_used)) {
    own_.ranks.push_back(to_run(0, own.report));
    return true;
  }
  time_used_ += std::chrono::milliseconds(result.execution_time_ms);
  const std::chrono::seconds limit(copy_.spec->requirements.max_execution_time_sec);
  if (passed.empty() || time_used_ > std::max(generous_time_limit(limit), kTimeFactor * limit)) {
    return fail(Code::timed_out, "it took far longer than the task's time limit");
  }
  VCP_TRY_ASSIGN(auto pin, store_own_state(services_.contents, own.state));
  stretches.verified.state =
      model::SavedState{.checkpoint = passed.back(),
                        .file = {.bytes = {}, .content = pin.digest(), .size = own.state.size}};
  copy_.stretches = std::move(stretches);
  state_.emplace(std::move(pin));
  return false;
}

/// Keeps the files that a segment has written, because the stored ones are usually gone.
Result<> RowRun::keep_files(const OwnRun& own) {
  const auto& written = own.report.result.written;
  written_ = written ? written->files : model::TaskFiles();
  std::uint64_t size = 0;
  for (model::TaskFile& file : written_.list) file.offset = std::exchange(size, size + file.size);
  written_.contents = {{.bytes = {}, .content = {}, .size = size}};
  if (size == 0) return {};
  VCP_TRY_ASSIGN(auto pin, store_own_state(services_.contents, own.state));
  written_.contents.front().content = pin.digest();
  state_.emplace(std::move(pin));
  return {};
}

Result<> RowRun::use_own_files(model::TaskSpec& spec) const {
  if (!spec.files) return {};
  model::TaskFiles files = *spec.files;
  for (model::TaskFile& file : files.list) {
    if (!file.path.starts_with(kStateFolder)) continue;
    const model::TaskFile* const own = written_.find(file.path.substr(kStateFolder.size()));
    if (own == nullptr || own->sha256 != file.sha256) {
      return cannot_compare("a segment did not begin with the files of the one before");
    }
    file.content = static_cast<std::uint32_t>(files.contents.size());
    file.offset = own->offset;
  }
  files.contents.push_back(written_.contents.front());
  files.drop_unused_contents();
  spec.files = std::move(files);
  return {};
}

RowRun::Step RowRun::conclude_task() {
  const TaskPtr task = std::exchange(task_, nullptr);
  to_run_.pop_back();
  scheduler::Finding finding = scheduler::judge_completed(*task, own_);
  Step step;
  if (own_.ranks.front().outcome != RunStatus::paused) {
    step.others = find_refuted_results(services_.views, copy_, own_);
    std::erase_if(step.others,
                  [this](const scheduler::Finding& each) { return each.task == row_; });
  }
  if (!to_run_.empty()) {
    step.others.push_back(finding);
    if (finding.outcome == CheckOutcome::right) return step;
    // The row has come from this segment's files, so it shares the outcome.
    finding.task = row_;
    finding.detail =
        "in segment " + std::to_string(task->spec->segment_index()) + ", " + finding.detail;
  }
  step.row = std::move(finding);
  return step;
}

}  // namespace vcp::server

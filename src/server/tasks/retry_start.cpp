// SPDX-License-Identifier: Apache-2.0
#include "retry_start.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "engine/transaction.hpp"
#include "retries.hpp"
#include "state/tasks/checkpoint_list.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// A longer list is not copied, because that takes one commit. A replay then compares its hash.
constexpr std::uint64_t kMaxCopiedCheckpoints = 250'000;

constexpr Restarts kResumeNotRequested{"not_requested",
                                       "a state was kept, but the retry did not ask to resume"};
constexpr Restarts kRanWithoutCheckpoints{"no_checkpoints", "the earlier run had no checkpoints"};
constexpr Restarts kNoKeptState{"no_state", "no verified state of the earlier run is kept"};
constexpr Restarts kOtherObservableLimits{
    "other_limits",
    "a saved state is valid only with the same memory, scratch space and /dev/null"};
constexpr Restarts kOtherSourceFiles{"other_files",
                                     "input files come from a task that was retried"};
constexpr Restarts kSuspectKeptState{
    "suspect_state", "the saved state is suspect: it rests on a node that was caught"};
constexpr Restarts kUnusableKeptState{"unusable_state", "the saved state cannot be loaded"};

/// Returns whether the tasks agree in the limits that a program can observe.
bool have_same_sandbox(const model::TaskSpec& a, const model::TaskSpec& b) {
  return a.limits.memory_mb == b.limits.memory_mb &&
         a.limits.scratch_bytes == b.limits.scratch_bytes && a.limits.dev_null == b.limits.dev_null;
}

std::optional<Restarts> find_reason_to_restart(const Views& views, const model::Task& ended,
                                               const Result<ResumableRecord>& kept,
                                               const model::TaskSpec& spec) {
  if (!ended.stretches) return kRanWithoutCheckpoints;
  if (!kept) return kNoKeptState;
  if (!have_same_sandbox(*ended.spec, spec)) return kOtherObservableLimits;
  if (spec.borrowed) return kOtherSourceFiles;
  if (views.offenders.is_suspect(ended) ||
      views.offenders.rests_on_caught_node(kept->progress.verified)) {
    return kSuspectKeptState;
  }
  if (ended.reason && has_cause(*ended.reason, ended.detail, FailureCause::unusable_state)) {
    return kUnusableKeptState;
  }
  return std::nullopt;
}

Result<> check_room_to_resume(const model::Task& ended, const model::VerifiedPart& verified,
                              const model::TaskSpec& spec) {
  const auto needs = [&ended](std::string pointer, const std::string& limit) {
    return fail_field(std::move(pointer),
                      "to resume, task " + ended.id.to_string() + " needs a limit of " + limit);
  };
  if (spec.requirements.max_execution_time_sec * 1'000ULL <= verified.time_used_ms) {
    return needs(
        "/requirements/max_execution_time_sec",
        "more than the " + std::to_string(verified.time_used_ms / 1'000) + " s that it has used");
  }
  if (spec.limits.gas < verified.gas()) {
    return needs("/limits/gas",
                 "more than the " + std::to_string(verified.gas()) + " gas that it has used");
  }
  // The program may have exceeded a lower limit already, so that a replay would fail.
  const model::Limits& before = ended.spec->limits;
  if (spec.limits.output_bytes < before.output_bytes) {
    return needs("/limits/output_bytes", std::to_string(before.output_bytes) + " bytes or more");
  }
  if (spec.limits.files_bytes < before.files_bytes) {
    return needs("/limits/files_bytes", std::to_string(before.files_bytes) + " bytes or more");
  }
  return {};
}

void count_restart(std::vector<Restarts>& all, const Restarts& restart) {
  const auto same = std::ranges::find(all, restart.reason, &Restarts::reason);
  if (same == all.end()) return all.push_back(restart);
  ++same->tasks;
}

}  // namespace

void RetryStart::start_over(const Views& views, const model::Task& ended) {
  if (views.resumable.find(ended.id)) restart_ = kResumeNotRequested;
}

Result<> RetryStart::try_to_resume(const Views& views, Contents& contents, model::TaskPtr ended,
                                   model::TaskSpec& spec) {
  VCP_TRY_ASSIGN(const auto stored, views.store.get(store::Table::meta, resumable_key(ended->id)));
  Result<ResumableRecord> kept = stored ? decode_resumable(*stored) : not_found("state");
  restart_ = find_reason_to_restart(views, *ended, kept, spec);
  if (restart_) return {};
  VCP_TRY(check_room_to_resume(*ended, kept->progress.verified, spec));
  for (const StoredFile& file : kept->files()) {
    auto pin = contents.pin(file.digest);
    if (!pin && pin.error().code == Code::not_found) {
      restart_ = kUnusableKeptState;
      return {};
    }
    VCP_TRY(pin);
    pins_.push_back(std::move(*pin));
  }
  const std::uint64_t count = kept->progress.verified.checks.verified.count;
  if (count <= kMaxCopiedCheckpoints) {
    VCP_TRY_ASSIGN(checkpoints_, read_checkpoints(views.store, ended->id, 0, count));
  }
  set_resume_feature(spec, !spec.randomness());
  progress_ = std::move(kept->progress);
  ended_ = std::move(ended);
  return {};
}

model::TaskPtr RetryStart::apply(Transaction& transaction, model::TaskPtr task) {
  if (!report_) return task;
  ++report_->tasks;
  if (keeps_incomplete_files(*task->spec)) ++report_->with_old_files;
  if (task->reused) return task;
  if (restart_) count_restart(report_->started_over, *restart_);
  if (!ended_) return task;
  ++report_->resumed;
  put_checkpoints(transaction.batch, task->id, 0, checkpoints_);
  std::ranges::move(pins_, std::back_inserter(transaction.pins));
  return transaction.scheduler.resume(transaction.now, task->id, *ended_, *progress_);
}

void set_resume_feature(model::TaskSpec& spec, bool is_required) {
  model::Constraints wanted = *spec.requirements.constraints;
  std::erase(wanted.features, model::kResumeFeature);
  if (is_required) wanted.features.emplace_back(model::kResumeFeature);
  spec.requirements.constraints = std::move(wanted);
}

}  // namespace vcp::server

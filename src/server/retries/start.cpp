// SPDX-License-Identifier: Apache-2.0
#include "start.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "attempts.hpp"
#include "engine/transaction.hpp"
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
constexpr Restarts kNoRoomForKeptState{"no_room",
                                       "the state of another attempt needs higher limits"};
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

bool have_same_files(const model::TaskSpec& a, const model::TaskSpec& b) {
  if (a.borrowed || b.borrowed) return false;
  return a.files && b.files ? a.files->sha256() == b.files->sha256() : !a.files && !b.files;
}

/// Returns whether a task has failed because it could not load this very state.
bool failed_to_load(const model::Task& task, const model::VerifiedPart& verified) {
  return task.reason && has_cause(*task.reason, task.detail, FailureCause::unusable_state) &&
         task.stretches->verified.gas() == verified.gas();
}

std::optional<Restarts> find_reason_to_restart(const Views& views, const model::Task& attempt,
                                               const model::VerifiedPart& verified,
                                               const model::TaskSpec& spec) {
  if (!have_same_sandbox(*attempt.spec, spec)) return kOtherObservableLimits;
  if (!have_same_files(*attempt.spec, spec)) return kOtherSourceFiles;
  if (views.offenders.is_suspect(attempt) ||
      views.offenders.rests_on_caught_node(attempt, verified)) {
    return kSuspectKeptState;
  }
  return std::nullopt;
}

/// Returns `ended`, and then its other attempts that have a state, the furthest first.
Result<std::vector<model::TaskPtr>> attempts_with_states(const Views& views,
                                                         const model::TaskPtr& ended) {
  std::vector<model::TaskPtr> attempts{ended};
  for (const TaskId& id : views.resumable.find_in_chains(chains_of(views, *ended))) {
    VCP_TRY_ASSIGN(model::TaskPtr attempt, views.tasks.find(id));
    if (attempt && id != ended->id) attempts.push_back(std::move(attempt));
  }
  return attempts;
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

Result<StateChoice> choose_state(const Views& views, const model::TaskPtr& ended,
                                 const model::TaskSpec& spec) {
  StateChoice choice{.restart = ended->stretches ? kNoKeptState : kRanWithoutCheckpoints};
  if (!ended->stretches || !is_unsuccessful(*ended)) return choice;
  VCP_TRY_ASSIGN(const auto attempts, attempts_with_states(views, ended));
  for (const model::TaskPtr& attempt : attempts) {
    VCP_TRY_ASSIGN(const auto stored,
                   views.store.get(store::Table::meta, resumable_key(attempt->id)));
    Result<ResumableRecord> kept = stored ? decode_resumable(*stored) : not_found("state");
    if (!kept) continue;
    const model::VerifiedPart& verified = kept->progress.verified;
    std::optional<Restarts> flaw = find_reason_to_restart(views, *attempt, verified, spec);
    const auto refutes_it = [&](const model::TaskPtr& each) {
      return failed_to_load(*each, verified);
    };
    if (!flaw && std::ranges::any_of(attempts, refutes_it)) flaw = kUnusableKeptState;
    Result<> room = flaw ? Result<>() : check_room_to_resume(*attempt, verified, spec);
    if (!room) flaw = kNoRoomForKeptState;
    if (attempt == ended) choice.room = std::move(room);
    if (!flaw) {
      choice.usable.push_back({attempt, std::move(*kept)});
    } else if (choice.restart.reason == kNoKeptState.reason) {
      choice.restart = *flaw;
    }
  }
  return choice;
}

Result<> RetryStart::choose(const Views& views, Contents& contents, const model::TaskPtr& ended,
                            bool resumes, model::TaskSpec& spec) {
  if (!resumes && !ended->stretches) return {};
  VCP_TRY_ASSIGN(const StateChoice choice, choose_state(views, ended, spec));
  if (!resumes) {
    const bool could_resume = !choice.usable.empty() || !choice.room;
    if (choice.restart.reason != kNoKeptState.reason) restart_ = choice.restart;
    if (could_resume) restart_ = kResumeNotRequested;
    return {};
  }
  VCP_TRY(choice.room);
  for (const StateChoice::Usable& state : choice.usable) {
    if (!ended_) {
      VCP_TRY(load(views, contents, state));
    } else if (!further_ && state.kept.progress.verified.gas() > progress_->verified.gas()) {
      further_ = state.attempt->id;
    }
  }
  if (!ended_) {
    restart_ = choice.usable.empty() ? choice.restart : kUnusableKeptState;
  } else if (!spec.randomness()) {
    model::Constraints wanted = *spec.requirements.constraints;
    wanted.features.emplace_back(model::kResumeFeature);
    spec.requirements.constraints = std::move(wanted);
  }
  return {};
}

/// Makes the state the one to resume from, unless its files are gone.
Result<> RetryStart::load(const Views& views, Contents& contents,
                          const StateChoice::Usable& state) {
  for (const StoredFile& file : state.kept.files()) {
    auto pin = contents.pin(file.digest);
    if (!pin && pin.error().code == Code::not_found) return {};
    VCP_TRY(pin);
    pins_.push_back(std::move(*pin));
  }
  const std::uint64_t count = state.kept.progress.verified.checks.verified.count;
  if (count <= kMaxCopiedCheckpoints) {
    VCP_TRY_ASSIGN(checkpoints_, read_checkpoints(views.store, state.attempt->id, 0, count));
  }
  progress_ = state.kept.progress;
  ended_ = state.attempt;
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
  if (further_) {
    ++report_->further_states;
    report_->further_task = further_;
  }
  put_checkpoints(transaction.batch, task->id, 0, checkpoints_);
  std::ranges::move(pins_, std::back_inserter(transaction.pins));
  return transaction.scheduler.resume(transaction.now, task->id, *ended_, *progress_);
}

void forget_borrowed_randomness(model::TaskSpec& spec) {
  model::Constraints wanted = *spec.requirements.constraints;
  std::erase(wanted.features, model::kResumeFeature);
  std::erase(wanted.features, "random_from");
  spec.requirements.constraints = std::move(wanted);
}

}  // namespace vcp::server

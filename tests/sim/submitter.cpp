// SPDX-License-Identifier: Apache-2.0
#include "submitter.hpp"

#include <array>

#include "modules/commands.hpp"
#include "sets/commands.hpp"
#include "stretches/claims.hpp"
#include "tasks/commands.hpp"

namespace vcp::sim {

using model::Strategy;
using model::TaskPtr;
using model::TaskSpec;
using model::VerificationMode;
using server::Assembly;
using server::Created;

namespace {

constexpr Duration kMaxSilence{3'000};
constexpr int kMaxSubmissions = 20;
constexpr std::uint64_t kSubmissionsPerSet = 8;
constexpr std::uint32_t kTasksPerSet = 4;
constexpr std::size_t kRemembered = 6;
constexpr std::uint64_t kSubmissionsPerDeletion = 5;

/// Submits a task, and checks a reused result against what the scheduler knows at that moment.
struct CheckedSubmission {
  server::SubmitTask submit;
  Promises& promises;

  Result<TaskPtr> run(server::Transaction& transaction) {
    auto task = submit.run(transaction);
    if (task && (*task)->reused) promises.reused(**task, transaction);
    return task;
  }
};

server::StoredResponse render_id(const TaskPtr& task) {
  return {.status = 201, .body = "", .subject = task->id.to_string()};
}

/// Submits a task together with its module, as a request with `wasm_module` does.
Async<Result<Created>> create(Assembly& server, TaskSpec spec, Promises& promises) {
  const std::optional<server::IdempotencyKey> idempotency_key = server::IdempotencyKey{
      .owner = spec.owner, .scope = {}, .key = *spec.name, .request = sha256(*spec.name)};
  const server::Module module{
      .digest = spec.module, .owner = spec.owner, .description = "{}", .created_at = {}};
  Result<CheckedSubmission> command =
      CheckedSubmission{{.spec = std::move(spec), .module = module}, promises};
  co_return co_await server.coordinator.create(command, render_id, std::nullopt, idempotency_key);
}

}  // namespace

Submitter::Submitter(const Stage& stage, std::string owner, const Tastes& tastes)
    : stage_(stage), owner_(std::move(owner)), tastes_(tastes) {}

void Submitter::go_on() {
  if (stopped_) return;
  if (tastes_.sets > 0 && made_ % kSubmissionsPerSet == 0) begin_set();
  if (made_ % kSubmissionsPerDeletion == 0) delete_module();
  submit(make_spec(owner_ + "/" + std::to_string(++made_)), kMaxSubmissions);
  stage_.schedule.after(stage_.up_to(static_cast<std::uint64_t>(tastes_.pause.count())),
                        [this] { go_on(); });
}

void Submitter::stop() {
  stopped_ = true;
  if (set_) cancel_set(*set_);  // others may wait for its end
}

TaskSpec Submitter::make_spec(std::string key) const {
  Random& random = stage_.random;
  TaskSpec spec;
  spec.owner = owner_;
  spec.module = sha256(owner_);
  spec.name = key;
  spec.reuse = stage_.chance(tastes_.repeats);
  spec.input.bytes = spec.reuse ? "common " + std::to_string(random.below(3)) : std::move(key);
  spec.input.size = spec.input.bytes.size();
  spec.requirements.max_execution_time_sec = 5 + static_cast<std::uint32_t>(random.below(15));
  spec.max_retries = static_cast<std::uint32_t>(random.below(5));
  if (stage_.chance(tastes_.varied)) {
    spec.priority = static_cast<std::uint8_t>(random.below(10));
    spec.limits.memory_mb = 256U << random.below(4);
    constexpr std::array kStrategies{Strategy::weighted, Strategy::round_robin,
                                     Strategy::least_loaded, Strategy::latency_aware,
                                     Strategy::spread};
    spec.strategy = kStrategies[random.below(kStrategies.size())];
  }
  if (stage_.chance(tastes_.gangs)) {
    spec.requirements.min_nodes = 2 + static_cast<std::uint32_t>(random.below(2));
  }
  if (stage_.chance(tastes_.picky)) {
    model::Constraints wanted{.require_gpu = random.below(2) == 0};
    if (random.below(2) == 0) wanted.regions = {random.below(2) == 0 ? "eu" : "us"};
    spec.requirements.constraints = std::move(wanted);
  }
  if (tastes_.is_flood) spec.priority = 0;
  if (tastes_.sized > 0 && stage_.chance(tastes_.sized)) {
    spec.limits.memory_mb = 1 + static_cast<std::uint32_t>(random.below(4'096));
    model::Constraints wanted = *spec.requirements.constraints;
    if (random.below(4) == 0) wanted.min_memory_gb = 4 * random.uniform();
    if (random.below(4) == 0) wanted.max_latency_ms = 30 + 30 * random.uniform();
    spec.requirements.constraints = std::move(wanted);
  }
  if (stage_.chance(tastes_.quorums)) {
    spec.verification.mode = VerificationMode::quorum;
    spec.verification.agree = 2 + static_cast<std::uint32_t>(random.below(2));
    spec.verification.max_replicas = spec.verification.agree + 2;
    spec.verification.referee = random.below(3) == 0;
    spec.verification.adaptive = !spec.verification.referee && random.below(2) == 0;
  } else if (stage_.chance(tastes_.automatic)) {
    spec.verification.mode = VerificationMode::automatic;
    spec.verification.max_wrong = random.below(2) == 0 ? 0.1 : 1e-4;
  } else if (stage_.chance(tastes_.rechecks)) {
    spec.verification.mode = VerificationMode::recheck;
    spec.verification.probability = random.below(2) == 0 ? 1 : 0.5;
  }
  if (set_ && stage_.chance(tastes_.sets)) spec.set = model::SetPosition{.set = *set_};
  if (!spec.reuse && !earlier_.empty() && stage_.chance(tastes_.successors)) {
    spec.after = model::After{.work = {earlier_[random.below(earlier_.size())]},
                              .on_failure = random.below(2) == 0 ? model::AfterFailure::cancel
                                                                 : model::AfterFailure::run};
  }
  if (tastes_.files) spec.limits.files_bytes = 1'000;
  if (tastes_.files && !spec.after->work.empty()) {
    spec.borrowed = std::vector{model::BorrowedFiles{"in", spec.after->work.front(), ""}};
  }
  if (tastes_.runs > 0 && !spec.reuse && !spec.set && spec.requirements.min_nodes == 1 &&
      stage_.chance(tastes_.runs)) {
    spec.segments = 3;
    spec.keep_state = random.below(2) == 0;
    spec.limits.files_bytes = 1'000;
  }
  if (tastes_.checkpoints > 0 && !spec.segments && spec.requirements.min_nodes == 1 &&
      stage_.chance(tastes_.checkpoints)) {
    spec.checkpoint_gas = kIntervalsPerStretch * spec.checkpoint_interval();
    // Disputes over intervals need a referee.
    if (spec.verification.mode == VerificationMode::quorum && stage_.chance(0.5)) {
      spec.verification.referee = true;
      spec.verification.adaptive = false;
    }
  }
  if (tastes_.copies) spec.copy_group = std::string("all");
  return spec;
}

void Submitter::submit(const TaskSpec& spec, int tries) {
  const std::string key = *spec.name;
  const Network::Request<Created> request{
      .operation = [this, spec](Assembly& server) { return create(server, spec, stage_.promises); },
      .answered =
          [this, key](const Result<Created>& created) {
            if (created) {
              stage_.promises.submitted(TaskId::parse(created->response.subject).value(), key);
            } else if (created.error().code == Code::rate_limited) {
              stage_.promises.refused_by_quota(owner_);
            }
          }};
  stage_.network.call<Created>(request, kMaxSilence, [=, this](const Result<Created>& created) {
    if (!created) {
      const Code code = created.error().code;
      const bool final_answer =
          code == Code::rate_limited || code == Code::invalid || code == Code::conflict;
      if (final_answer || tries == 1) return;
      return stage_.schedule.after(Duration(200), [=, this] { submit(spec, tries - 1); });
    }
    const TaskId id = TaskId::parse(created->response.subject).value();
    remember({id.bytes});
    if (stage_.chance(tastes_.cancels)) {
      stage_.schedule.after(stage_.up_to(10'000), [=, this] { cancel(id); });
    }
    if (stage_.chance(0.5)) wait_for(id);
  });
}

void Submitter::wait_for(const TaskId& id) {
  const Network::Request<TaskPtr> request{
      .operation =
          [id](Assembly& server) {
            return server.consumers.watches.ended(id, Duration(20'000), {});
          },
      .answered =
          [this](const Result<TaskPtr>& task) {
            if (!task) return;
            stage_.promises.require(*task != nullptr, "an acknowledged task is not known");
            if (*task) stage_.promises.showed(**task);
          }};
  stage_.network.call<TaskPtr>(request, Duration(25'000), [=, this](const Result<TaskPtr>& task) {
    const bool ended = task && *task && is_final((*task)->status);
    if (!ended && !stopped_) wait_for(id);
  });
}

void Submitter::cancel(const TaskId& id) {
  const Network::Request<TaskPtr> request{.operation = sending(server::CancelTask{id}),
                                          .answered = [this](const Result<TaskPtr>& task) {
                                            if (task) stage_.promises.showed(**task);
                                          }};
  stage_.network.call<TaskPtr>(request, kMaxSilence, [](const Result<TaskPtr>&) {});
}

void Submitter::delete_module() {
  const server::DeleteModule command{.owner = owner_, .digest = sha256(owner_)};
  stage_.network.call<void>({.operation = sending(command)}, kMaxSilence, [](const Result<>&) {});
}

void Submitter::begin_set() {
  if (set_) cancel_set(*set_);
  set_.reset();
  model::SetSpec spec{.owner = owner_, .name = {}, .tasks = kTasksPerSet, .copies = tastes_.copies};
  if (tastes_.files || stage_.random.below(2) == 0) spec.on_failure = model::OnFailure::cancel;
  const Network::Request<model::SetPtr> request{.operation = sending(server::CreateSet{spec})};
  stage_.network.call<model::SetPtr>(request, kMaxSilence,
                                     [this](const Result<model::SetPtr>& set) {
                                       if (!set) return;
                                       remember({(*set)->id.bytes});
                                       if (stopped_ || set_) return cancel_set((*set)->id);
                                       set_ = (*set)->id;
                                       if (tastes_.files) fill_set();
                                     });
}

/// Submits all rows at once, so that a failure finds some to cancel.
void Submitter::fill_set() {
  for (std::uint32_t index = 0; index < kTasksPerSet; ++index) {
    TaskSpec spec = make_spec(set_->to_string() + "/" + std::to_string(index));
    spec.set = model::SetPosition{.set = *set_};
    submit(spec, kMaxSubmissions);
  }
}

/// Until there is an answer.
void Submitter::cancel_set(const model::SetId& id) {
  const Network::Request<model::SetPtr> request{.operation = sending(server::CancelSet{id})};
  stage_.network.call<model::SetPtr>(
      request, kMaxSilence, [this, id](const Result<model::SetPtr>& cancelled) {
        if (cancelled || cancelled.error().code == Code::conflict) return;
        stage_.schedule.after(Duration(500), [this, id] { cancel_set(id); });
      });
}

void Submitter::remember(const model::WorkId& id) {
  earlier_.push_back(id);
  if (earlier_.size() > kRemembered) earlier_.pop_front();
}

}  // namespace vcp::sim

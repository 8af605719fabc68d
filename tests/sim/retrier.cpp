// SPDX-License-Identifier: Apache-2.0
#include "retrier.hpp"

#include <memory>
#include <utility>
#include <vector>

#include "retries/attempts.hpp"
#include "retries/commands.hpp"
#include "retries/plan.hpp"
#include "retries/repair.hpp"
#include "sets/commands.hpp"
#include "tasks/commands.hpp"
#include "vcp/base/try.hpp"

namespace vcp::sim {

using model::TaskPtr;

namespace {

constexpr Duration kRetryPatience{3'000};

bool is_in_doubt(const server::Views& views, const model::Task& task) {
  const auto origins = server::DoubtSearch(views).of_inputs(task);
  return views.offenders.is_suspect(task) || (origins && !origins->empty());
}

Result<server::RetryTask> make_repair(const server::Services& services, const TaskPtr& task) {
  server::DoubtSearch doubts(services.views);
  server::RepairedStage report;
  const server::RepairRound round{
      .clock = services.clock, .began = Time::max(), .step_began = Time::max()};
  VCP_TRY_ASSIGN(auto planned, server::plan_repair(services.views, doubts, task, round, report));
  if (!planned) return server::not_found("repair");
  return server::RetryTask{.ended = planned->old, .submit = {.spec = std::move(planned->spec)}};
}

Result<server::RetryTask> make_retry(server::Services& services, const TaskPtr& task,
                                     bool resumes) {
  const server::RetryScope scope{.in_set = task->spec->set.has_value(), .follows_retries = true};
  VCP_TRY_ASSIGN(auto spec, server::plan_retry(services.views, *task, {}, scope));
  server::RetryStart start(std::make_shared<server::RetryReport>());
  VCP_TRY(start.choose(services.views, services.contents, task, resumes, spec));
  return server::RetryTask{
      .ended = task, .submit = {.spec = std::move(spec)}, .start = std::move(start)};
}

}  // namespace

void Retrier::start() {
  if (stopped_) return;
  const Network::Request<TaskPtr> request{
      .operation = [this](server::Assembly& server) { return run_one_again(server); },
      .answered =
          [this](const Result<TaskPtr>& made) {
            if (!made) return;
            const model::Task& task = **made;
            stage_.promises.submitted(task.id, *task.spec->name);
            if (task.spec->repair() != nullptr) return;
            stage_.promises.reach(task.spec->set ? Path::row_retried : Path::task_retried);
            if (task.stretches && task.stretches->first_task)
              stage_.promises.reach(Path::task_resumed);
          }};
  stage_.network.call<TaskPtr>(request, kRetryPatience, [](const Result<TaskPtr>&) {});
  stage_.schedule.after(stage_.up_to(4'000), [this] { start(); });
}

TaskPtr Retrier::pick(const server::Views& views) {
  auto page = views.tasks.list({}, std::nullopt, 100);
  if (!page) return nullptr;
  std::vector<TaskPtr> open;
  for (const TaskPtr& task : page->tasks) {
    if (picked_.contains(task->id) || task->wants_next()) continue;
    if (!server::is_unsuccessful(*task) && !is_in_doubt(views, *task)) continue;
    const TaskPtr row =
        task->spec->set ? views.tasks.find_in_set(*task->spec->set).value_or(nullptr) : task;
    // Few tasks leave a state or are in doubt, so they get more lots.
    const bool is_rare = views.resumable.find(task->id) || is_in_doubt(views, *task);
    if (row && row->id == task->id) open.insert(open.end(), is_rare ? 10 : 1, task);
  }
  if (open.empty()) return nullptr;
  TaskPtr task = open[stage_.random.below(open.size())];
  picked_.insert(task->id);
  return task;
}

/// Sometimes cancels a task that has a verified state, because few fail with one by themselves.
Async<Result<>> Retrier::interrupt_one(server::Assembly& server) {
  VCP_CO_TRY_ASSIGN(const auto page, server.services.views.tasks.list({}, std::nullopt, 100));
  for (const TaskPtr& task : page.tasks) {
    if (is_final(task->status) || !task->stretches || task->stretches->verified.gas() == 0)
      continue;
    if (!stage_.chance(0.3)) continue;
    const server::CancelTask cancel{task->id};
    VCP_CO_TRY(co_await server.coordinator.send(cancel));
    break;
  }
  co_return Result<>();
}

Async<Result<TaskPtr>> Retrier::run_one_again(server::Assembly& server) {
  server::Services& services = server.services;
  if (!stopped_) VCP_CO_TRY(co_await interrupt_one(server));
  const TaskPtr task = stopped_ ? nullptr : pick(services.views);
  if (!task) co_return server::not_found("task");
  VCP_CO_TRY(co_await server.coordinator.durable(task->commit));
  const bool repairs =
      !server::is_unsuccessful(*task) || (is_in_doubt(services.views, *task) && stage_.chance(0.5));
  if (!repairs && task->spec->set) {
    const server::ReopenSet reopen{task->spec->set->set};
    VCP_CO_TRY(co_await server.coordinator.send(reopen));
  }
  VCP_CO_TRY_ASSIGN(auto command, repairs ? make_repair(services, task)
                                          : make_retry(services, task, stage_.chance(0.8)));
  model::TaskSpec& spec = command.submit.spec;
  spec.name = *spec.name + " again " + std::to_string(picked_.size());  // Promises count by name.
  command.submit.module = server::Module{
      .digest = spec.module, .owner = spec.owner, .description = "{}", .created_at = {}};
  co_return co_await server.coordinator.send(std::move(command));
}

}  // namespace vcp::sim

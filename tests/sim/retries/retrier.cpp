// SPDX-License-Identifier: Apache-2.0
#include "retrier.hpp"

#include <algorithm>
#include <utility>

#include "records/keys.hpp"
#include "repair_promises.hpp"
#include "retries/steps/members.hpp"
#include "retries/steps/round.hpp"
#include "retries/steps/task.hpp"
#include "tasks/commands.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"

namespace vcp::sim {

using model::TaskPtr;

namespace {

constexpr Duration kRetryPatience{10'000};

/// Even the small sets of the simulation must take several commits.
constexpr std::size_t kRowsPerCommit = 2;

bool is_being_restarted(const server::Views& views, const model::WorkId& set) {
  const auto mark = views.store.get(store::Table::meta, server::restart_key({set.bytes}));
  return mark && mark->has_value();
}

TaskId newest_task(const server::Views& views) {
  return views.tasks.list({}, std::nullopt, 1).value().tasks.at(0)->id;
}

/// Gives more lots to the rare tasks: those that leave a state or are in doubt, and above all the
/// doubtful failures in sets.
std::size_t count_lots(const server::Views& views, const model::Task& task) {
  if (!is_in_doubt(views, task)) return views.resumable.find(task.id) ? 10 : 1;
  return task.spec->set && task.status == model::TaskStatus::failed ? 200 : 10;
}

}  // namespace

Retrier::Retrier(const Stage& stage, std::function<void()> fail) : stage_(stage) {
  // Faults at random times would rarely fall between the commits of one request, and hardly ever
  // between those that restart a set.
  shared_.before_submission = [this, fail = std::move(fail)](const server::Views& views,
                                                             const model::TaskSpec& spec) {
    const bool restarts = spec.set && is_being_restarted(views, {spec.set->set.bytes});
    if (!stage_.chance(restarts ? 0.5 : 0.02)) return;
    stage_.schedule.after(stage_.up_to(10), [this, fail] {
      if (!stopped_) fail();
    });
  };
}

// --- Choosing what to run again

void Retrier::start() {
  if (stopped_) return;
  const Network::Request<Order> request{
      .operation = [this](server::Assembly& server) { return choose(server); }};
  stage_.network.call<Order>(request, kRetryPatience, [this](const Result<Order>& order) {
    if (!order) return;
    const server::Stage& first = order->first.stage;
    if (!order->options.suspect) {
      reopened_.insert(first.id);
    } else if (std::ranges::count(repaired_, first, &server::OwnedStage::stage) == 0) {
      repaired_.push_back(order->first);
    }
    follow(*order);
  });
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
    if (row && row->id == task->id) open.insert(open.end(), count_lots(views, *task), task);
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

Async<Result<Retrier::Order>> Retrier::choose(server::Assembly& server) {
  if (!stopped_) VCP_CO_TRY(co_await interrupt_one(server));
  const TaskPtr task = stopped_ ? nullptr : pick(server.services.views);
  if (!task) co_return server::not_found("task");
  VCP_CO_TRY(co_await server.coordinator.durable(task->commit));
  co_return order_for(server.services.views, *task);
}

Retrier::Order Retrier::order_for(const server::Views& views, const model::Task& task) {
  Order order{.first = server::owned_stage_of(task), .with_dependents = stage_.chance(0.5)};
  const model::SetPtr set = views.sets.find({order.first.stage.id.bytes});
  const bool may_be_false = is_in_doubt(views, task) || (set && names_failed_task(set->given_up));
  order.options.suspect = !server::is_unsuccessful(task) || (may_be_false && stage_.chance(0.9));
  if (order.options.suspect) {
    order.with_dependents |= !task.spec->set;  // No route repairs a task alone.
  } else {
    order.options.resume = stage_.chance(0.8);
    if (task.spec->set && stage_.chance(0.5)) order.options.indexes = {{task.spec->set->index}};
  }
  return order;
}

// --- Taking the steps

/// Sends requests until one has no cursor. A repair is also repeated if its response is lost.
void Retrier::follow(const Order& order) {
  if (stopped_) return;
  const Network::Request<Response> request{
      .operation = [this, order](server::Assembly& server) { return take_step(server, order); }};
  stage_.network.call<Response>(
      request, kRetryPatience, [this, next = order](const Result<Response>& response) mutable {
        if (response) next.cursor = response->cursor;
        const bool goes_on = response
                                 ? !next.cursor.empty()
                                 : next.options.suspect && response.error().code == Code::timed_out;
        if (goes_on) stage_.schedule.after(stage_.up_to(2'000), [this, next] { follow(next); });
      });
}

Async<Result<Retrier::Response>> Retrier::take_step(server::Assembly& server, Order order) {
  Gateway gateway(shared_, server);
  server::RetryStep step{
      .core = server.core,
      .gateway = gateway,
      .searches = server.repair_searches,
      .asked = {.options = order.options},
      .progress = server::RetryProgress(server.core.clock.now(), /*may_pause=*/true),
      .rows_per_commit = kRowsPerCommit};
  stage_.promises.require(order.cursor.empty() || step.progress.continue_at(order.cursor),
                          "a retry does not accept its own cursor");
  const server::Stage first = order.first.stage;
  if (order.options.suspect && is_being_restarted(server.core.views, first.id)) {
    stage_.promises.reach(Path::restart_continued);
  }
  Response response;
  if (order.with_dependents) {
    VCP_CO_TRY_ASSIGN(response.outcome, co_await server::continue_pipeline(step, order.first));
  } else if (order.options.suspect) {
    VCP_CO_TRY_ASSIGN(response.outcome.repair,
                      co_await server::repair_set_alone(step, order.first));
  } else if (first.is_set) {
    const model::SetId set{first.id.bytes};
    VCP_CO_TRY(co_await server::retry_set_alone(step, set));
  } else {
    const TaskId task{first.id.bytes};
    VCP_CO_TRY(co_await retry_task_alone(step, task));
  }
  response.cursor = step.progress.cursor();
  count_paths(order, step, response);
  co_return response;
}

Async<Result<>> Retrier::retry_task_alone(server::RetryStep& step, TaskId id) {
  VCP_CO_TRY_ASSIGN(const TaskPtr ended, step.core.views.tasks.find(id));
  const server::RetryScope alone;
  VCP_CO_TRY_ASSIGN(auto command, co_await server::prepare_retry(step.core, step.gateway,
                                                                 step.asked, ended, alone));
  VCP_CO_TRY_ASSIGN(const TaskPtr task, co_await step.core.coordinator.send(std::move(command)));
  stage_.promises.submitted(task->id, *task->spec->name);
  co_return Result<>();
}

void Retrier::count_paths(const Order& order, const server::RetryStep& step,
                          const Response& response) {
  Promises& promises = stage_.promises;
  const server::RetryReport& report = *step.asked.report;
  promises.reach(order.first.stage.is_set ? Path::row_retried : Path::task_retried, report.tasks);
  promises.reach(Path::task_resumed, report.resumed);
  const auto& [stages, repair] = response.outcome;
  if (repair && stages.size() > repair->stages.size()) promises.reach(Path::stopped_stage_found);
}

// --- After the faults

bool Retrier::repeat_repairs() {
  if (is_repeating_ || repaired_.empty()) return is_repeating_;
  is_repeating_ = true;
  const Order order{
      .first = repaired_.back(), .options = {.suspect = true}, .with_dependents = true};
  const Network::Request<bool> request{.operation = [this, order](server::Assembly& server) {
    return repair_and_check(server, order);
  }};
  stage_.network.call<bool>(request, kRetryPatience, [this](const Result<bool>& is_done) {
    is_repeating_ = false;
    if (is_done.value_or(false)) repaired_.pop_back();
  });
  return true;
}

/// Takes the first step of a repair. Returns false if that has found work, so that it must be
/// repeated later.
Async<Result<bool>> Retrier::repair_and_check(server::Assembly& server, Order order) {
  const server::Views& views = server.services.views;
  const TaskId newest = newest_task(views);
  const Result<Response> response = co_await take_step(server, order);
  // A set whose rows cannot be submitted again fails the request, which tells its owner why.
  if (!response) co_return response.error().code == Code::conflict;
  // Rows that this step has restarted may have ended already, and be in doubt themselves.
  const bool has_found_work = !response->cursor.empty() || newest_task(views) != newest;
  if (has_found_work || views.tasks.count_active(std::nullopt) > 0) co_return false;
  check_idle_repair(stage_.promises, views, order.first, response->outcome, reopened_);
  co_return true;
}

}  // namespace vcp::sim

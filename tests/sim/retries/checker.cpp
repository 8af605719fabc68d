// SPDX-License-Identifier: Apache-2.0
#include "checker.hpp"

#include <algorithm>
#include <utility>

#include "checks/later_checks.hpp"
#include "retries/stages.hpp"
#include "sim/program.hpp"
#include "sim/stretches/claims.hpp"
#include "vcp/base/try.hpp"

namespace vcp::sim {

using model::CheckOutcome;

namespace {

/// Returns whether all accepted answers are what the program gives from the task's own files.
bool has_true_result(const model::Task& task) {
  return std::ranges::all_of(task.node_results, [&task](const model::NodeResult& answer) {
    const scheduler::Report run = task.stretches ? program_of(task).run(nullptr, UINT64_MAX)
                                                 : run_program(task, answer.lease.rank);
    return answer.judgement != model::Judgement::accepted ||
           (answer.outcome == run.outcome && answer.result->matches(run.result));
  });
}

}  // namespace

void Checker::start() {
  if (stopped_) return;
  const Network::Request<bool> request{
      .operation = [this](server::Assembly& server) { return order_one(server); }};
  stage_.network.call<bool>(request, Duration(5'000), [](const Result<bool>&) {});
  stage_.schedule.after(stage_.up_to(8'000), [this] { start(); });
}

Async<Result<bool>> Checker::order_one(server::Assembly& server) {
  const server::Views& views = server.services.views;
  const server::TaskFilter completed{.status = model::TaskStatus::completed};
  VCP_CO_TRY_ASSIGN(auto page, views.tasks.list(completed, std::nullopt, 50));
  if (stopped_ || page.tasks.empty()) co_return false;
  const model::TaskPtr task = page.tasks[stage_.random.below(page.tasks.size())];
  VCP_CO_TRY(co_await server.coordinator.durable_now());
  const auto [stage, owner] = server::owned_stage_of(*task);
  server::RowDraw draw(views, stage_.random,
                       {.stage = stage, .owner = owner, .options = {.sample = 6}});
  if (stage.is_set) {
    VCP_CO_TRY_ASSIGN(const auto rows, views.tasks.list_set({stage.id.bytes}, 0, {}, 1'000));
    for (const model::TaskPtr& row : rows.tasks) draw.add(*row);
  } else {
    draw.add(*task);
  }
  VCP_CO_TRY_ASSIGN(auto drawn, std::move(draw).finish());
  ordered_.insert(stage.id);
  drawn_.insert(drawn.rows.begin(), drawn.rows.end());
  server::BeginCheck begin{std::move(drawn)};
  VCP_CO_TRY(co_await server.coordinator.send(std::move(begin)));
  co_return true;
}

bool Checker::judge_checks(const server::Views& views) {
  for (auto stage = ordered_.begin(); stage != ordered_.end(); stage = ordered_.erase(stage)) {
    const Result<server::Check> check = server::read_check(views.store, *stage);
    if (!check) continue;  // A crash has lost the request.
    if (check->status == server::CheckStatus::running) return true;
    judge(views, *check);
  }
  for (const TaskId& id : std::exchange(drawn_, {})) {
    const model::TaskPtr task = views.tasks.find(id).value();
    if (!task || !task->later_check) continue;
    judge(*task);
    const bool is_wrong = task->was_found(CheckOutcome::wrong);
    stage_.promises.require(!is_wrong || views.offenders.is_suspect(*task), *task,
                            " was found wrong, but is not suspect");
  }
  return false;
}

void Checker::judge(const server::Views& views, const server::Check& check) {
  Promises& promises = stage_.promises;
  promises.require(check.counts.done() == check.counts.drawn,
                   "a check has counted a row twice, or not at all");
  for (const server::CheckFinding& finding : check.findings) {
    const model::TaskPtr task = views.tasks.find(finding.task).value();
    for (const std::string& node : finding.nodes) {
      // Other rules may differ honestly, which costs a node trust in a recheck too.
      const auto has_other_rules = [&node](const model::NodeResult& answer) {
        return answer.lease.node.value == node && answer.rules != model::kCurrentRules;
      };
      const bool may_differ =
          task->spec->lineage->previous || std::ranges::any_of(task->node_results, has_other_rules);
      promises.require(may_differ || promises.is_liar({node}), "a check has blamed ", node);
    }
  }
}

void Checker::judge(const model::Task& task) {
  if (task.was_found(CheckOutcome::wrong)) stage_.promises.reach(Path::found_wrong_later);
  if (!task.was_found(CheckOutcome::right)) return;
  stage_.promises.reach(Path::found_right_later);
  stage_.promises.require(has_true_result(task), task, " is wrong, but has passed a later check");
}

}  // namespace vcp::sim

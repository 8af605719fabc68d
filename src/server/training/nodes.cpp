// SPDX-License-Identifier: Apache-2.0
#include "nodes.hpp"

#include <algorithm>

#include "engine/transaction.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::server {
namespace {

/// An update may be this much larger than its model, to allow for a different header.
constexpr std::uint64_t kHeaderBytes = 2 << 20;

model::TaskSpec training_task(const FlJob& job, model::Training training) {
  const FlTrainer& trainer = *job.terms.trainer;
  model::TaskSpec spec;
  spec.type = model::TaskType::federated_learning;
  spec.owner = job.owner;
  spec.module = trainer.module;
  spec.argv = {trainer.config};
  spec.env = {{"VCP_ROUND", std::to_string(training.round)}};
  for (const auto& [name, value] : job.terms.strategy.parameters) {
    if (name != "mu") continue;
    json::Writer(spec.env.emplace_back("VCP_MU", "").second).number(value);
  }
  spec.requirements.constraints =
      model::Constraints{.labels = trainer.labels, .features = trainer.features};
  spec.requirements.max_execution_time_sec =
      static_cast<std::uint32_t>((job.terms.round_timeout_ms + 999) / 1'000);
  spec.limits = trainer.limits;
  spec.limits.output_bytes =
      std::min(job.terms.max_update_bytes, training.model.size + kHeaderBytes);
  spec.training = std::move(training);
  return spec;
}

/// Returns the number of results that a training task is still waiting for.
std::uint64_t outstanding(const model::Task& task) {
  const std::uint64_t clients = task.spec->training->clients;
  return clients - std::min<std::uint64_t>(clients, task.node_results.size());
}

}  // namespace

void request_training(Transaction& transaction, const FlJobEntry& entry, FlJob& job) {
  if (!job.terms.trainer) return;
  std::uint64_t expected = entry.accepted;
  std::erase_if(job.trainings, [&](const TaskId& id) {
    const model::TaskPtr task = transaction.scheduler.find_task(id);
    if (!task || is_final(task->status)) return true;
    expected += outstanding(*task);
    return false;
  });
  const std::uint64_t wanted = job.terms.target();
  if (expected >= wanted) return;

  const StoredFile& model = job.models.back().file;
  model::Training training{.job = job.id,
                           .round = job.round,
                           .model = {.bytes = {}, .content = model.digest, .size = model.size},
                           .clients = static_cast<std::uint32_t>(wanted - expected),
                           .anonymous = job.terms.privacy.has_value()};
  for (const auto& [key, update] : entry.updates) {
    const auto node = node_of(update.client);
    if (node && key.first == job.round) training.excluded.push_back(*node);
  }
  const auto task =
      transaction.scheduler.submit(transaction.now, training_task(job, std::move(training)));
  if (task) {
    job.trainings.push_back((*task)->id);
  } else {
    // The round continues with other clients. If it is extended, the submission is retried.
    spdlog::warn("FL job {}: cannot submit a training task: {}", job.id.to_string(),
                 task.error().message);
  }
}

void release_nodes(Transaction& transaction, FlJob& job, std::uint64_t before) {
  std::erase_if(job.trainings, [&](const TaskId& id) {
    const model::TaskPtr task = transaction.scheduler.find_task(id);
    if (task && task->spec->training->round >= before) return false;
    const auto cancelled = transaction.scheduler.cancel(
        transaction.now, id, "the job needs no more updates from this task");
    static_cast<void>(cancelled);  // the task may have ended already
    return true;
  });
}

bool end_training(Transaction& transaction, const FlJob& job, const NodeId& node,
                  std::uint64_t round) {
  for (const TaskId& id : job.trainings) {
    const model::TaskPtr task = transaction.scheduler.find_task(id);
    if (!task || task->spec->training->round != round) continue;
    const auto lease = std::ranges::find(task->leases, node, &model::Lease::node);
    if (lease == task->leases.end()) continue;
    scheduler::Report report;
    report.task = id;
    report.node = node;
    report.epoch = lease->epoch;
    report.result.output_sha256 = sha256("");
    const auto reported = transaction.scheduler.report(transaction.now, report);
    return reported.has_value();
  }
  return false;
}

}  // namespace vcp::server

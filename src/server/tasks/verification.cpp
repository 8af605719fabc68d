// SPDX-License-Identifier: Apache-2.0
// The verification work that the core cannot do itself: rerunning a task's ranks, verifying its
// proof, and joining the outputs of a gang. It runs on a pool, and the verdict is queued as a step.
#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <vector>

#include "engine/loop.hpp"
#include "nodes/node_protocol.hpp"
#include "proofs/proof_check.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::Task;
using model::TaskResult;
using scheduler::Verdict;

namespace {

/// After this many failed reruns, which take about six minutes, the coordinator gives up and
/// assumes that the module or its memory is too large for this machine.
constexpr unsigned kMaxFailedReruns = 12;
constexpr unsigned kMaxTimedOutReruns = 2;  // Each of these costs the task's whole time limit.
constexpr unsigned kMaxDoublings = 6;       // Limits the backoff between attempts.

/// A verdict, and the pin that keeps its assembled output on disk until it is recorded.
struct Verified {
  Verdict verdict;
  std::optional<Contents::Pin> pin;
};

/// The context in which the coordinator reruns a task.
struct Reruns {
  const Rerun& run;
  std::stop_token stop;
  std::vector<Epoch> same_engine;  ///< see Verdict
};

Result<> rerun_ranks(const Task& task, const Reruns& reruns, Verdict& verdict) {
  // In the mode `proof`, an inconclusive result without a rerun means that rerunning has failed.
  if (task.spec->verification.mode == model::VerificationMode::proof &&
      task.coordinator_runs->empty() &&
      std::ranges::find(task.node_results, model::Judgement::inconclusive,
                        &model::NodeResult::judgement) != task.node_results.end()) {
    return fail(Code::too_large, "the rerun for an earlier result already failed");
  }
  const std::vector<std::uint32_t> ranks = scheduler::ranks_to_run(task);
  for (const std::uint32_t rank : std::span(ranks).subspan(verdict.runs.size())) {
    VCP_TRY_ASSIGN(auto found, reruns.run(task, rank, reruns.stop));
    verdict.runs.push_back({.rank = rank,
                            .outcome = found.outcome,
                            .result = std::make_shared<const TaskResult>(std::move(found.result))});
  }
  verdict.same_engine = reruns.same_engine;
  return {};
}

Result<> verify_proof(const Task& task, const ProofCheck& proofs, Verdict& verdict) {
  const model::NodeResult* node_result = task.accepted_or_open(0);
  if (!node_result)
    return fail(Code::internal, "the task has no result whose proof could be verified");
  VCP_TRY_ASSIGN(auto flaw, find_flaw(task, *node_result->result, proofs));
  if (flaw) {
    verdict.refused.push_back({.epoch = node_result->lease.epoch,
                               .reason = RunStatus::proof_invalid,
                               .detail = std::move(*flaw)});
  }
  return {};
}

/// Returns whether to stop trying to rerun the task. Other kinds of verification fail only because
/// of disk problems, which an operator can fix, so they are retried indefinitely.
bool should_give_up(const Task& task, const Error& failure, unsigned failures) {
  const unsigned most = failure.code == Code::timed_out ? kMaxTimedOutReruns : kMaxFailedReruns;
  return task.recheck && (failure.code == Code::too_large || failures >= most);
}

/// Joins the results of all ranks: concatenates their outputs in rank order and sums their gas.
Result<> assemble(const Task& task, Contents& contents, Verified& verified) {
  const std::uint32_t ranks = task.spec->requirements.min_nodes;
  VCP_TRY_ASSIGN(auto writer, contents.create());
  auto whole = std::make_shared<TaskResult>();
  Sha256 hash;
  for (std::uint32_t rank = 0; rank < ranks; ++rank) {
    const model::NodeResult* node_result = task.accepted_or_open(rank);
    if (!node_result) return fail(Code::internal, "a rank has no result");
    const TaskResult& part = *node_result->result;
    VCP_TRY_ASSIGN(std::string bytes, part.output.content
                                          ? contents.files().read(*part.output.content)
                                          : Result<std::string>(part.output.bytes));
    hash.update(bytes);
    VCP_TRY(writer.append(bytes));
    const bool inlined = whole->output.size + bytes.size() <= kMaxRecordBytes;
    whole->output.size += bytes.size();
    if (inlined) whole->output.bytes += bytes;
    whole->gas_used += part.gas_used;
    whole->execution_time_ms = std::max(whole->execution_time_ms, part.execution_time_ms);
    whole->log_truncated |= part.log_truncated;
  }
  whole->output_sha256 = hash.finish();
  if (whole->output.size > kMaxRecordBytes) {
    VCP_TRY_ASSIGN(auto pin, contents.finish(std::move(writer)));
    whole->output.bytes.clear();
    whole->output.content = pin.digest();
    verified.pin.emplace(std::move(pin));
  }
  verified.verdict.assembled = std::move(whole);
  return {};
}

Result<> check(const Task& task, const Reruns& reruns, Contents& contents, const ProofCheck& proofs,
               Verified& verified) {
  if (task.recheck) return rerun_ranks(task, reruns, verified.verdict);
  if (task.spec->verification.mode == model::VerificationMode::proof) {
    return verify_proof(task, proofs, verified.verdict);
  }
  return assemble(task, contents, verified);
}

}  // namespace

void Loop::verify(TaskPtr task, unsigned failures, std::vector<model::CoordinatorRun> runs) {
  Reruns reruns{
      .run = options_.rerun, .stop = services_.pools.stopping.get_token(), .same_engine = {}};
  for (const model::NodeResult& node_result : task->node_results) {
    if (engine_of(node_result.lease.node) == services_.receipts.engine()) {
      reruns.same_engine.push_back(node_result.lease.epoch);
    }
  }
  Pool& pool =
      scheduler::ranks_to_run(*task).empty() ? services_.pools.quick : services_.pools.reruns;
  pool.post(
      [this, reruns = std::move(reruns), task = std::move(task), failures, runs = std::move(runs)] {
        auto verified = std::make_unique<Verified>();
        verified->verdict.runs = runs;
        const ProofCheck proofs{.files = services_.contents.files(),
                                .circuits = services_.views.circuits,
                                .proofs = services_.proofs};
        const Result<> done = check(*task, reruns, services_.contents, proofs, *verified);
        if (reruns.stop.stop_requested()) return;
        if (!done) {
          const std::string& why = done.error().message;
          // An outage of the database says nothing about the task, so it uses up no attempts.
          const bool is_outage = done.error().code == Code::unavailable && backend_.outage();
          const unsigned counted = is_outage ? std::max(failures, 1U) : failures + 1;
          if (is_outage || !should_give_up(*task, done.error(), counted)) {
            if (failures == 0) {
              spdlog::warn("cannot verify task {}; will retry: {}", task->id.to_string(), why);
            }
            return retry_later(counted, [this, task, counted, finished = verified->verdict.runs] {
              verify(task, counted, finished);
            });
          }
          spdlog::warn("cannot rerun task {}; giving up: {}", task->id.to_string(), why);
          verified->verdict = {};
          if (done.error().code == Code::timed_out) {
            verified->verdict.wasted_time =
                std::chrono::seconds(task->spec->requirements.max_execution_time_sec) *
                kMaxTimedOutReruns;
          }
          verified->verdict.undecided =
              "the coordinator cannot run it again to check the result (" + why + ")";
          if (task->verification().mode != model::VerificationMode::proof) {
            verified->verdict.undecided += "; a quorum without a referee does not need this rerun";
          }
        }
        enqueue_internal(
            [this, id = task->id, verified = std::move(verified)](Result<CommitCycle*> cycle) {
              if (cycle) apply_verdict(**cycle, id, verified->verdict);
            });
      });
}

void Loop::apply_verdict(CommitCycle& cycle, const TaskId& task, const Verdict& verdict) {
  scheduler_.verified(cycle.transaction.now, task, verdict);
  const TaskPtr ended = scheduler_.find_task(task);
  if (!ended || ended->assembled != verdict.assembled || !ended->assembled) return;
  const model::Payload& output = ended->assembled->output;
  if (output.content) cycle.transaction.refer(ended->spec->owner, *output.content, output.size);
}

void Loop::retry_later(unsigned failures, std::function<void()> work) {
  const auto wait = options_.retry_delay * (1U << std::min(failures - 1, kMaxDoublings));
  auto timer = std::make_shared<asio::steady_timer>(io_, wait);
  timer->async_wait([this, timer, work = std::move(work)](const boost::system::error_code& gone) {
    if (!gone && !gate_.failure()) work();
  });
}

}  // namespace vcp::server

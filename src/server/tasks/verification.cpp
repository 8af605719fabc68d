// SPDX-License-Identifier: Apache-2.0
#include "verification.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <vector>

#include "evidence.hpp"
#include "nodes/node_protocol.hpp"
#include "proofs/proof_check.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/log_cut.hpp"

namespace vcp::server {

using model::Task;
using model::TaskResult;
using scheduler::Verdict;

namespace {

/// After this many failed reruns, which take about six minutes, the coordinator gives up and
/// assumes that the module or its memory is too large for this machine.
constexpr unsigned kMaxFailedReruns = 12;

/// A dispute gets this multiple of the task's time limit and a little more, within a bound.
constexpr int kDisputeTimeFactor = 10;
constexpr std::chrono::seconds kDisputeExtraTime{20};
constexpr std::chrono::seconds kMaxDisputeTime = std::chrono::hours(4);

/// Returns how many reruns may reach their time limit.
unsigned max_timed_out_reruns(const Task& task) {
  return scheduler::purpose_of_rerun(task) == scheduler::RerunPurpose::check ? 2 : 1;
}

/// Passes a verdict to the scheduler.
struct ApplyVerdict {
  TaskId id;
  Verdict verdict = {};
  std::optional<Contents::Pin> pin = {};         ///< keeps the assembled output, or a state
  std::vector<scheduler::Finding> refuted = {};  ///< earlier results that the runs contradict

  void run(Transaction& transaction) {
    if (pin) transaction.pins.push_back(std::move(*pin));
    transaction.scheduler.verified(transaction.now, id, verdict);
    const model::TaskPtr task = transaction.scheduler.find_task(id);
    // The run of a last stretch refutes nothing if it began at a state that nodes had made.
    if (task && (!task->stretches || task->checks.is_confirmed_by_rerun())) {
      for (const scheduler::Finding& finding : refuted) record_finding(transaction, finding);
    }
    if (!task || !task->assembled || task->assembled != verdict.assembled) return;
    const model::Payload& output = task->assembled->output;
    if (output.content) transaction.refer(task->spec->owner, *output.content, output.size);
  }
};

/// The context in which the coordinator reruns a task.
struct Reruns {
  const Rerun& run;
  std::stop_token stop;
  std::atomic<std::uint64_t>& refereed_gas;
};

/// Runs the intervals that are in question, and stores the state that they lead to. The quota does
/// not apply, because that state takes the place of others.
Result<> rerun_stretch(const Task& task, const Reruns& reruns, Contents& contents,
                       ApplyVerdict& verified) {
  VCP_TRY_ASSIGN(OwnRun own, reruns.run(task, 0, reruns.stop));
  TaskResult& result = own.report.result;
  const model::StretchToRun stretch = stretch_to_rerun(task);
  const std::uint64_t begin = stretch.from ? stretch.from->checkpoint.gas : 0;
  // A program that fails is charged its whole limit, which it has not run.
  reruns.refereed_gas += std::max(std::min(result.gas_used, stretch.until_gas), begin) - begin;
  if (own.report.outcome == RunStatus::paused) {
    VCP_TRY_ASSIGN(auto pin, store_own_state(contents, own.state));
    model::StretchClaim claim = *result.claim;
    claim.state = {.bytes = {}, .content = pin.digest(), .size = own.state.size};
    result.claim = std::move(claim);
    verified.pin.emplace(std::move(pin));
  }
  verified.verdict.runs.push_back(
      {.outcome = own.report.outcome,
       .result = std::make_shared<const TaskResult>(std::move(result))});
  return {};
}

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
    VCP_TRY_ASSIGN(OwnRun own, reruns.run(task, rank, reruns.stop));
    scheduler::Report& found = own.report;
    verdict.runs.push_back({.rank = rank,
                            .outcome = found.outcome,
                            .result = std::make_shared<const TaskResult>(std::move(found.result))});
  }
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
  if (!task.checks.is_rerun_due() && !task.stretches) return false;
  if (scheduler::purpose_of_rerun(task) == scheduler::RerunPurpose::audit) return true;
  // The state from a node may be forged, and the task can fall back to its verified one.
  if (task.stretches && task.stretches->rerun->first > 0) return true;
  const bool timed_out = failure.code == Code::timed_out;
  return failure.code == Code::too_large ||
         failures >= (timed_out ? max_timed_out_reruns(task) : kMaxFailedReruns);
}

/// Appends the log of a rank on a new line, and keeps the start and the end of the whole.
void append_rank_log(TaskResult& whole, const TaskResult& part) {
  if (part.log.empty()) return;
  const bool is_truncated = whole.log_truncated || part.log_truncated;
  const KeptLog next = protocol::kept_log(part.log, part.log_cut);
  KeptLog log = protocol::kept_log(whole.log, whole.log_cut);
  if (!log.text.empty() && !log.text.ends_with('\n')) log.text += '\n';
  log.text.append(next.text, 0, next.cut_at);
  if (next.omitted > 0) {
    // A log has only one cut, so the text between two cuts is omitted as well.
    if (log.omitted == 0) log.cut_at = log.text.size();
    log.omitted += log.text.size() - log.cut_at + next.omitted;
    log.text.resize(log.cut_at);
  }
  log.text.append(next.text, next.cut_at);
  protocol::assign_log(whole, as_text(std::move(log)));
  whole.log_truncated |= is_truncated;  // Older nodes truncate a log without a cut.
}

/// Joins the results of all ranks: concatenates their outputs and logs in rank order and sums their
/// gas.
Result<> assemble(const Task& task, Contents& contents, ApplyVerdict& verified) {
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
    append_rank_log(*whole, part);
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
               ApplyVerdict& verified) {
  if (task.stretches) return rerun_stretch(task, reruns, contents, verified);
  if (task.checks.is_rerun_due()) return rerun_ranks(task, reruns, verified.verdict);
  if (task.spec->verification.mode == model::VerificationMode::proof) {
    return verify_proof(task, proofs, verified.verdict);
  }
  return assemble(task, contents, verified);
}

/// Returns the verdict on a task that the coordinator has given up rerunning.
Verdict undecided_verdict(const Task& task, const Error& failure) {
  Verdict verdict;
  if (failure.code == Code::timed_out) {
    verdict.wasted_time = rerun_time_limit(task) * max_timed_out_reruns(task);
  }
  verdict.undecided =
      "the coordinator cannot run it again to check the result (" + failure.message + ")";
  if (task.checks.is_referee_called()) {
    verdict.undecided += "; it had to, because too few of the nodes are not on probation";
  } else if (task.verification().mode != model::VerificationMode::proof) {
    verdict.undecided += "; a quorum without a referee does not need this rerun";
  }
  return verdict;
}

}  // namespace

std::chrono::seconds rerun_time_limit(const Task& task) {
  const std::chrono::seconds limit(task.stretches ? stretch_to_rerun(task).time_limit_sec
                                                  : task.spec->requirements.max_execution_time_sec);
  const bool is_dispute = scheduler::purpose_of_rerun(task) == scheduler::RerunPurpose::dispute;
  return is_dispute ? generous_time_limit(limit) : limit;
}

std::chrono::seconds generous_time_limit(std::chrono::seconds limit) {
  return std::max(limit, std::min(limit * kDisputeTimeFactor + kDisputeExtraTime, kMaxDisputeTime));
}

Result<Contents::Pin> store_own_state(Contents& contents, const ByteSource& state) {
  VCP_TRY_ASSIGN(auto writer, contents.create());
  std::string part(std::size_t{1} << 20, '\0');
  while (writer.size() < state.size) {
    VCP_TRY_ASSIGN(const std::size_t count, state.read(writer.size(), part));
    if (count == 0) return fail(Code::internal, "a state is shorter than expected");
    VCP_TRY(writer.append(std::string_view(part).substr(0, count)));
  }
  return contents.finish(std::move(writer));
}

void TaskVerifier::post_all(const scheduler::Changes& changes) {
  for (const model::TaskPtr& task : changes.to_verify) post({.task = task});
}

void TaskVerifier::post(Attempt attempt) {
  const model::TaskPtr task = attempt.task;
  auto job = [this, attempt = std::move(attempt)]() mutable { verify(std::move(attempt)); };
  if (scheduler::ranks_to_run(*task).empty()) {
    services_.pools.for_content().post(std::move(job));
  } else if (scheduler::is_being_settled(*task)) {
    reruns_.post_settlement(task->spec->owner, std::move(job));
  } else {
    reruns_.post_verification(std::move(job));
  }
}

void TaskVerifier::verify(Attempt attempt) {
  const Task& task = *attempt.task;
  const Reruns reruns{
      .run = rerun_, .stop = services_.pools.stopping.get_token(), .refereed_gas = refereed_gas_};
  const ProofCheck proofs{.files = services_.contents.files(),
                          .circuits = services_.views.circuits,
                          .proofs = services_.proofs};
  ApplyVerdict verified{.id = task.id};
  verified.verdict.runs = std::move(attempt.runs);
  const Result<> done = check(task, reruns, services_.contents, proofs, verified);
  if (reruns.stop.stop_requested()) return;
  if (!done) {
    attempt.runs = std::move(verified.verdict.runs);
    const model::SavedState* const from = task.stretches ? stretch_to_rerun(task).from : nullptr;
    const bool is_state_lost = from != nullptr && services_.contents.is_lost(*from->file.content);
    if (!is_state_lost && retry(attempt, done.error())) return;
    spdlog::warn("cannot rerun task {}; giving up: {}", task.id.to_string(), done.error().message);
    verified.verdict = undecided_verdict(task, done.error());
    verified.verdict.is_state_lost = is_state_lost;
  }
  const auto& runs = verified.verdict.runs;
  if (!runs.empty() && runs.front().outcome != RunStatus::paused) {
    verified.refuted = find_refuted_results(services_.views, task, {.ranks = runs});
  }
  queue_.send(std::move(verified));
}

/// Schedules another attempt after a failure. Returns false if it is time to give up instead.
bool TaskVerifier::retry(Attempt attempt, const Error& failure) {
  if (attempt.task->stretches && failure.code == Code::no_space) {
    // An operator can make room, and giving up would throw away all the task's work.
    spdlog::warn("cannot store a state of task {}; will retry: {}", attempt.task->id.to_string(),
                 failure.message);
    retry_.after(kMaxFailedReruns, [this, attempt] { post(attempt); });
    return true;
  }
  const bool is_first = attempt.failures == 0;
  // An outage of the database or the bucket says nothing about the task, so it uses up no attempts.
  const bool is_outage = failure.code == Code::unavailable &&
                         (services_.views.store.outage() || services_.contents.is_bucket_away());
  if (is_first || !is_outage) ++attempt.failures;
  if (!is_outage && should_give_up(*attempt.task, failure, attempt.failures)) return false;
  if (is_first) {
    spdlog::warn("cannot verify task {}; will retry: {}", attempt.task->id.to_string(),
                 failure.message);
  }
  retry_.after(attempt.failures, [this, attempt] { post(attempt); });
  return true;
}

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
// Checks what passes the verification of a task with checkpoints, what that costs the coordinator,
// and what is stored of it.
#include "stretch_promises.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "claims.hpp"
#include "sim/promises/task_facts.hpp"
#include "state/content/usage_records.hpp"
#include "state/receipts/level.hpp"
#include "state/tasks/checkpoint_list.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/log/receipt_check.hpp"

namespace vcp::sim {

using model::NodeResult;
using model::RerunPurpose;
using model::Task;
using model::VerificationMode;
using store::Table;

namespace {

/// Calls `visit` with the beginning and the end of each interval of a run.
void for_each_interval(const Task& task, const model::SavedState* from,
                       const scheduler::Report& run, const auto& visit) {
  if (!run.result.claim) return;
  Checkpoint before = from != nullptr ? from->checkpoint : program_of(task).start;
  for (const Checkpoint& checkpoint : run.result.claim->checkpoints) {
    visit(std::exchange(before, checkpoint), checkpoint);
  }
  if (run.outcome != RunStatus::paused) visit(before, mark_of_ending(run.outcome, run.result));
}

model::TaskPtr read_task(const store::Backend& records, std::string_view key) {
  for (const Table table : {Table::active, Table::finished}) {
    const std::optional<std::string> bytes = records.get(table, key).value();
    if (bytes) return std::make_shared<const Task>(server::decode_task(*bytes).value());
  }
  return nullptr;
}

/// Returns the states that a task needs, once for each reason.
std::vector<Checkpoint> states_of(const Task& task) {
  std::vector<Checkpoint> states;
  if (is_final(task.status)) return states;
  const auto add = [&states](const std::optional<model::SavedState>& state) {
    if (state) states.push_back(state->checkpoint);
  };
  add(task.stretches->verified.state);
  if (task.stretches->rollback_point) add(task.stretches->rollback_point->state);
  if (task.stretches->rerun) add(task.stretches->rerun->from);
  for (const NodeResult& claim : task.node_results) {
    if (claim.is_viable() && claim.outcome == RunStatus::paused) {
      states.push_back(claim.result->claim->checkpoints.back());
    }
  }
  return states;
}

/// Returns the request of a task as its submitter would show it to a checker of receipts.
std::string request_of(const Task& task) {
  const model::Verification& asked = task.spec->verification;
  std::string settings;
  if (asked.mode == VerificationMode::quorum) {
    settings = R"(,"agree":)" + std::to_string(asked.agree) + R"(,"referee":)" +
               (asked.referee ? "true" : "false");
  } else if (asked.mode == VerificationMode::recheck) {
    settings = R"(,"probability":)" + std::to_string(asked.probability);
  } else if (asked.mode == VerificationMode::automatic) {
    settings = R"(,"max_wrong":)" + std::to_string(asked.max_wrong);
  }
  return R"({"checkpoints":true,"verification":{"mode":")" + std::string(to_string(asked.mode)) +
         '"' + settings + "}}";
}

}  // namespace

// --- Runs

void StretchPromises::claimed(const Task& task, const NodeId& node,
                              const scheduler::Report& report) {
  Ledger& ledger = ledgers_[task.id];
  const LongProgram program = program_of(task);
  for_each_interval(task, leased_stretch(task).from, report,
                    [&](const Checkpoint& from, const Checkpoint& to) {
                      ledger.intervals[interval_key(from, to)].nodes.insert(node);
                      if (to != program.after(from)) ledger.liars.insert(node);
                    });
}

Result<server::OwnRun> StretchPromises::referee(const Task& task) {
  const model::StretchToRun stretch = stretch_to_rerun(task);
  const LongProgram program = program_of(task);
  const bool is_slow = program.start.hash.bytes[2] % 4 == 0;
  const Conduct conduct{.most_checkpoints = is_slow ? 2 : UINT64_MAX};
  scheduler::Report report = program.run(stretch.from, stretch.until_gas, conduct);
  if (report.outcome == RunStatus::node_error) {
    promises_.reach(Path::state_poisoned);
    return fail(Code::unavailable, "the state cannot be resumed");
  }
  report.result.execution_time_ms = 100;
  std::size_t intervals = 0;
  for_each_interval(task, stretch.from, report, [&](const Checkpoint& from, const Checkpoint& to) {
    ledgers_[task.id].intervals[interval_key(from, to)].has_coordinator = true;
    ++intervals;
  });
  const model::StretchRerun& rerun = task.stretches->rerun.value();
  const bool is_later_check = task.node_results.empty();
  if (rerun.purpose == RerunPurpose::dispute && !is_later_check) check_dispute(task, intervals);
  if (rerun.first == 0 && !rerun.asked.empty()) promises_.reach(Path::state_withheld);
  if (rerun.purpose == RerunPurpose::audit) promises_.reach(Path::interval_audited);
  if (rerun.purpose == RerunPurpose::check && rerun.first > 0) {
    promises_.reach(Path::interval_sampled);
  }
  if (report.outcome != RunStatus::paused) return server::OwnRun(std::move(report));
  const std::string file = state_file(report.result.claim->checkpoints.back());
  const auto read = [file](std::uint64_t offset, std::span<char> out) -> Result<std::size_t> {
    return file.copy(out.data(), out.size(), offset);
  };
  return server::OwnRun(std::move(report), {.size = file.size(), .read = read});
}

/// The referee stops after the first interval that is in question, and runs no other if the claims
/// make a quorum and a node has supplied the state before it.
void StretchPromises::check_dispute(const Task& task, std::size_t intervals) {
  std::optional<std::vector<Checkpoint>> agreed;
  std::uint32_t votes = 0;
  for (const NodeResult& claim : task.node_results) {
    if (!claim.is_viable()) continue;
    const std::vector<Checkpoint>& own = claim.result->claim->checkpoints;
    if (!agreed) agreed = own;
    agreed->erase(std::ranges::mismatch(*agreed, own).in1, agreed->end());
    if (!claim.on_probation) ++votes;
  }
  const model::StretchRerun& rerun = task.stretches->rerun.value();
  promises_.require(agreed && rerun.skipped.size() + intervals <= agreed->size() + 1, task,
                    ": the referee ran beyond the first difference");
  if (rerun.first == 0) return;
  promises_.require(votes >= task.verification().agree, task,
                    ": the referee began at a state that no quorum had agreed on");
  promises_.require(intervals == 1, task, ": the referee ran ", intervals, " intervals for a lie");
  promises_.reach(Path::dispute_in_one_interval);
}

// --- What is stored

void StretchPromises::stored(const store::Batch& batch, const Durable& durable) {
  std::set<std::string_view> keys;
  batch.for_each([&keys](const store::Batch::Write& write) {
    if (write.table == Table::active || write.table == Table::finished) keys.insert(write.key);
  });
  bool has_changed = false;
  for (const std::string_view key : keys) {
    const model::TaskPtr task = read_task(durable.records, key);
    if (!task || !task->stretches) continue;
    has_changed = true;
    Ledger& ledger = ledgers_[task->id];
    const model::TaskPtr before = std::exchange(ledger.durable, task);
    if (!before) active_.insert(task->id);
    if (is_final(task->status)) active_.erase(task->id);
    if (task->reused) continue;
    if (!before && task->stretches->first_task) inherit_runs(ledger);
    if (before && before->stretches->verified.gas() > task->stretches->verified.gas()) {
      promises_.reach(Path::task_went_back);
    }
    check_verified(ledger, durable);
    check_blame(ledger);
    if (is_final(task->status)) check_ending(ledger);
  }
  if (has_changed) check_states(durable);
}

/// Gives a resumed task what is known about the earlier attempts at its run.
void StretchPromises::inherit_runs(Ledger& ledger) {
  for (const auto& [id, earlier] : ledgers_) {
    if (&earlier == &ledger || !earlier.durable) continue;
    const Task& attempt = *earlier.durable;
    const TaskId began =
        attempt.stretches->first_task.value_or(attempt.spec->repetition->random_from.value_or(id));
    if (began != ledger.durable->stretches->first_task) continue;
    ledger.liars.insert(earlier.liars.begin(), earlier.liars.end());
    for (const auto& [key, runners] : earlier.intervals) {
      ledger.intervals[key].nodes.insert(runners.nodes.begin(), runners.nodes.end());
      ledger.intervals[key].has_coordinator |= runners.has_coordinator;
    }
  }
}

/// The stored checkpoints lead to the state that the task continues from, and each has passed.
void StretchPromises::check_verified(Ledger& ledger, const Durable& durable) {
  const Task& task = *ledger.durable;
  const model::VerifiedPart& verified = task.stretches->verified;
  const std::vector<Checkpoint> list =
      server::read_checkpoints(durable.records, task.id, 0, verified.checks.verified.count).value();
  model::CheckpointHash all;
  Checkpoint reached = program_of(task).start;
  ledger.has_passed_lie = false;
  for (const Checkpoint& checkpoint : list) {
    all.add(checkpoint);
    check_interval(ledger, all.count, std::exchange(reached, checkpoint), checkpoint);
  }
  promises_.require(all == verified.checks.verified, task, " has stored other checkpoints");
  if (const NodeResult* const ending = task.accepted(0)) {
    check_interval(ledger, all.count + 1, reached,
                   mark_of_ending(ending->outcome, *ending->result));
    return;
  }
  promises_.require(verified.state ? verified.state->checkpoint == reached : list.empty(), task,
                    " continues from a state that is not its last verified one");
}

/// An interval has passed the check that the task asks for, and the check that its record states.
void StretchPromises::check_interval(Ledger& ledger, std::uint64_t number, const Checkpoint& from,
                                     const Checkpoint& to) {
  const Task& task = *ledger.durable;
  const model::CheckRecord& checks = task.stretches->verified.checks;
  const Runners& runners = ledger.intervals[interval_key(from, to)];
  if (to != program_of(task).after(from)) ledger.has_passed_lie = true;
  const auto covers = [number](const model::IntervalRange& range) {
    return range.first <= number && number <= range.last;
  };
  if (std::ranges::any_of(checks.rerun, covers)) {
    return promises_.require(runners.has_coordinator, task, ": the coordinator did not confirm ",
                             "interval ", number, ", as its record says");
  }
  const model::Verification& asked = task.spec->verification;
  promises_.require(asked.mode != VerificationMode::recheck || asked.probability < 1, task,
                    ": interval ", number, " passed without its recheck");
  const std::uint32_t needed = asked.mode == VerificationMode::quorum ? asked.agree : 1;
  const std::uint32_t stated = checks.fewest_votes.value_or(0);
  promises_.require(needed <= stated && stated <= runners.nodes.size(), task, ": interval ", number,
                    " has ", runners.nodes.size(), " votes, and the record says ", stated);
}

/// Only a false quorum without a referee can get a node blamed that has not lied about the task.
void StretchPromises::check_blame(const Ledger& ledger) {
  const Task& task = *ledger.durable;
  const bool is_outvoted = task.stretches->verified.checks.outvoted > 0 &&
                           !task.spec->verification.referee && ledger.has_passed_lie;
  for (const NodeResult& claim : task.node_results) {
    promises_.require(claim.is_viable() || ledger.liars.contains(claim.lease.node) || is_outvoted,
                      task, ": the honest node ", claim.lease.node, " was blamed");
  }
}

/// Unless a lie has passed, a task ends as an uninterrupted run does.
void StretchPromises::check_ending(const Ledger& ledger) {
  const Task& task = *ledger.durable;
  const model::CheckRecord& checks = task.stretches->verified.checks;
  promises_.reach(Path::claim_outvoted, checks.outvoted);
  const NodeResult* const ending = task.accepted(0);
  if (ending == nullptr) return;
  promises_.reach(ledger.has_passed_lie ? Path::lie_passed : Path::long_task_ended);
  promises_.require(!task.checks.is_confirmed_by_rerun() || !ledger.has_passed_lie, task,
                    ": a lie passed the recheck");
  if (ledger.has_passed_lie) return;
  const scheduler::Report whole = program_of(task).run(nullptr, UINT64_MAX);
  promises_.require(ending->outcome == whole.outcome && ending->result->matches(whole.result) &&
                        ending->result->gas_used == whole.result.gas_used,
                    task, " ended unlike an uninterrupted run");
  // Nothing verifies a log.
  promises_.require(!ledger.liars.empty() || ending->result->log == whole.result.log, task,
                    " has another log than an uninterrupted run");
}

/// Each state that a task needs can be read and counts for its owner, and no other has a reference.
void StretchPromises::check_states(const Durable& durable) {
  std::map<Digest, std::uint64_t> references;
  std::map<std::string, std::uint64_t> bytes;
  std::set<std::pair<std::string, Digest>> counted;
  for (const auto& [id, ledger] : ledgers_) {
    if (!ledger.durable) continue;
    const Task& task = *ledger.durable;
    const std::string& owner = task.spec->owner;
    bytes[owner] +=
        server::checkpoint_list_bytes(task) + (task.history ? task.history->counted_bytes : 0);
    for (const Checkpoint& state : states_of(task)) {
      const std::string file = state_file(state);
      const Digest digest = sha256(file);
      ++references[digest];
      if (counted.emplace(owner, digest).second) bytes[owner] += file.size();
      promises_.require(durable.read_content(digest).has_value(), task, " has lost a state");
      states_.insert(digest);
    }
    // A state that is kept for a retry counts for no owner.
    const auto kept = durable.records.get(Table::meta, server::resumable_key(id)).value();
    if (!kept) continue;
    for (const server::StoredFile& file : server::decode_resumable(*kept).value().files()) {
      ++references[file.digest];
      promises_.require(durable.read_content(file.digest).has_value(), task,
                        " has lost its kept state");
    }
  }
  for (auto at = states_.begin(); at != states_.end();) {
    const auto record = durable.records.get(Table::content, at->view()).value();
    const std::uint64_t count = record ? server::decode_content(*record).value().references : 0;
    promises_.require(count == references[*at], "a state has ", count, " references instead of ",
                      references[*at]);
    at = count == 0 ? states_.erase(at) : std::next(at);
  }
  for (const auto& [owner, expected] : bytes) {
    const auto total =
        durable.records.get(Table::meta, std::string(server::kTotalPrefix) + owner).value();
    const std::uint64_t charged = total ? read_u64(*total) : 0;
    promises_.require(charged == expected, owner, " is charged for ", charged, " bytes instead of ",
                      expected);
  }
}

void StretchPromises::check_receipts(const server::Assembly& parts) {
  const server::ReceiptLog& receipts = parts.services.receipts;
  const log::TrustPolicy policy{.keys = log::parse_verifier_keys(receipts.verifier_keys()).value()};
  const auto no_links = [](const std::string&) -> Result<std::optional<std::string>> { return {}; };
  for (const auto& [id, ledger] : ledgers_) {
    const model::TaskPtr& task = ledger.durable;
    if (!task || task->status != model::TaskStatus::completed || task->reused) continue;
    const server::IssuedReceipt issued = receipts.find(id).value().value();
    const std::string evidence = receipts.with_evidence(issued, *receipts.published()).value();
    const auto report =
        log::check_receipt(evidence, policy, {.asked = request_of(*task)}, no_links);
    if (!report) {
      return promises_.require(false, *task,
                               " fails the check of its receipt: ", report.error().message, ": ",
                               issued.receipt);
    }
    const model::CheckRecord& checks = task->stretches->verified.checks;
    const log::Assurance level = report->weakest.level;
    const bool is_earned = level == log::Assurance::rechecked
                               ? checks.is_all_rerun()
                               : level == log::Assurance::unchecked || checks.fewest_votes >= 2U;
    promises_.require(is_earned && issued.receipt.contains(checks.verified.sha256.to_string()),
                      *task, " has a receipt that says more than was checked: ", issued.receipt);
  }
  for_each_task(parts.services.views.store, Table::finished, [&](const Task& task) {
    const bool has_links = task.spec->segments || !task.spec->lineage->sources.empty();
    if (task.status != model::TaskStatus::completed || has_links) return;
    const server::IssuedReceipt issued = receipts.find(task.id).value().value();
    const std::string evidence = receipts.with_evidence(issued, *receipts.published()).value();
    const auto report = log::check_receipt(evidence, policy, {}, no_links);
    promises_.require(report && report->weakest.level == server::verification_level(task), task,
                      " shows another level than its receipt: ", issued.receipt);
  });
}

}  // namespace vcp::sim

// SPDX-License-Identifier: Apache-2.0
#include "later_checks.hpp"

#include <algorithm>
#include <utility>

#include "records/read_table.hpp"
#include "retries/doubts.hpp"
#include "tasks/evidence.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::CheckOutcome;
using store::Table;

namespace {

/// A check has this many rows under way for each thread, so that no thread waits for the writer.
constexpr std::size_t kRowsPerThread = 2;

/// The most nodes that a finding names. A gang can have a thousand.
constexpr std::size_t kMaxNamedNodes = 16;

void count(Check& check, const scheduler::Finding& finding, std::optional<std::uint32_t> index) {
  CheckCounts& counts = check.counts;
  if (finding.outcome == CheckOutcome::right) {
    ++counts.right;
    return;
  }
  ++(finding.outcome == CheckOutcome::wrong ? counts.wrong : counts.not_compared);
  CheckFinding listed{finding.task, index, finding.outcome, {}, finding.detail};
  for (const scheduler::Culprit& each : finding.culprits) {
    if (listed.nodes.size() < kMaxNamedNodes) listed.nodes.push_back(each.lease.node.value);
  }
  check.add(std::move(listed));
}

void put_check(Transaction& transaction, const Check& check) {
  transaction.batch.put(Table::meta, check_key(check.stage.id), encode(check));
}

}  // namespace

Result<> check_is_same(const Check& running, const CheckOptions& options) {
  if (running.options == options) return {};
  const std::string cancel = "vcp sets check " + running.stage.id.to_string() + " --cancel";
  return fail(Code::conflict,
              "a check with other options is running; wait for it, or run `" + cancel + '`');
}

struct LaterChecks::ApplyStep {
  LaterChecks& checks;
  Job job;
  RowRun::Step step;

  void run(Transaction& transaction) { checks.apply(transaction, std::move(job), step); }
};

// --- Starting

Result<> LaterChecks::load(RecoveredState& /*stored*/) {
  const store::Backend& backend = services_.views.store;
  std::vector<CheckedRows> all;
  VCP_TRY(read_table(backend, Table::meta, decode_checked_rows, all, kCheckedRowsKeys,
                     kCheckedRowsKeysEnd));
  for (CheckedRows& drawn : all) {
    VCP_TRY_ASSIGN(Check check, read_check(backend, drawn.stage));
    const auto is_begun = [&check](std::uint32_t position) { return position < check.begun; };
    if (check.counts.drawn != drawn.rows.size() || check.begun > drawn.rows.size() ||
        !std::ranges::all_of(check.unfinished, is_begun)) {
      return fail(Code::corrupt, "a stored check is damaged");
    }
    add({.check = std::move(check), .rows = std::move(drawn.rows)});
  }
  return {};
}

void LaterChecks::start(const scheduler::Changes& /*changes*/) {
  for (const auto& [stage, running] : running_) {
    for (const std::uint32_t position : running.check.unfinished) post_row(running, position);
  }
}

Result<CheckProgress> LaterChecks::begin(Transaction& transaction, DrawnCheck drawn) {
  const model::WorkId stage = drawn.check.stage.id;
  if (auto known = find_running(stage)) {
    VCP_TRY(check_is_same(known->check, drawn.check.options));
    return std::move(*known);
  }
  VCP_TRY(check_room(drawn.check));
  drawn.check.created_at = transaction.now;
  sweep_.note_added();
  transaction.batch.put(Table::meta, checked_rows_key(stage),
                        encode(CheckedRows{stage, drawn.rows}));
  add({.check = std::move(drawn.check), .rows = std::move(drawn.rows)});
  Running& running = running_.at(stage);
  if (running.rows.empty()) return CheckProgress{end(transaction, running, CheckStatus::finished)};
  begin_rows(running);
  put_check(transaction, running.check);
  return CheckProgress{running.check, reruns_.is_yielding()};
}

Result<> LaterChecks::check_room(const Check& check) const {
  const auto owned = rows_by_owner_.find(check.owner);
  const std::uint32_t own = owned == rows_by_owner_.end() ? 0 : owned->second;
  const bool is_own_limit = own + check.counts.drawn > kMaxCheckedRows;
  if (!is_own_limit && rows_ + check.counts.drawn <= kMaxCheckedRowsOfAll) return {};
  return fail(Code::rate_limited,
              "the running checks of " + (is_own_limit ? "owner " + check.owner : "all owners") +
                  " may have " +
                  std::to_string(is_own_limit ? kMaxCheckedRows : kMaxCheckedRowsOfAll) +
                  " rows together; take a smaller sample, or wait for one of them");
}

void LaterChecks::add(Running running) {
  rows_by_owner_[running.check.owner] += running.check.counts.drawn;
  rows_ += running.check.counts.drawn;
  const model::WorkId stage = running.check.stage.id;
  running_.emplace(stage, std::move(running));
}

// --- Running

std::optional<CheckProgress> LaterChecks::find_running(const model::WorkId& stage) const {
  const auto found = running_.find(stage);
  if (found == running_.end()) return std::nullopt;
  return CheckProgress{found->second.check, reruns_.is_yielding()};
}

void LaterChecks::begin_rows(Running& running) {
  Check& check = running.check;
  while (check.begun < running.rows.size() &&
         check.unfinished.size() < kRowsPerThread * reruns_.threads()) {
    check.unfinished.push_back(check.begun);
    post_row(running, check.begun++);
  }
}

void LaterChecks::post_row(const Running& running, std::uint32_t position) {
  post(running.check.owner,
       {.stage = running.check.stage.id,
        .stop = running.stop,
        .position = position,
        .run = std::make_unique<RowRun>(services_, rerun_, running.rows[position])});
}

void LaterChecks::post(const std::string& owner, Job job) {
  reruns_.post_check(owner, [this, job = std::move(job)]() mutable {
    std::stop_source stop = job.stop;
    const std::stop_callback at_shutdown(services_.pools.stopping.get_token(),
                                         [&stop] { stop.request_stop(); });
    if (stop.stop_requested()) return;
    RowRun::Step step = job.run->step(stop.get_token());
    if (!stop.stop_requested()) queue_.send(ApplyStep{*this, std::move(job), std::move(step)});
  });
}

void LaterChecks::apply(Transaction& transaction, Job job, const RowRun::Step& step) {
  // A run that has finished is evidence, even if its check has just been cancelled.
  for (const scheduler::Finding& finding : step.others) record_finding(transaction, finding);
  if (step.row) record_finding(transaction, *step.row);
  const auto found = running_.find(job.stage);
  if (found == running_.end() || found->second.stop != job.stop) return;
  Running& running = found->second;
  Check& check = running.check;
  if (!step.row) return post(check.owner, std::move(job));
  count(check, *step.row, job.run->index());
  std::erase(check.unfinished, job.position);
  begin_rows(running);
  if (check.unfinished.empty()) {
    end(transaction, running, CheckStatus::finished);
  } else {
    put_check(transaction, check);
  }
}

// --- Ending

std::optional<CheckProgress> LaterChecks::cancel(Transaction& transaction,
                                                 const model::WorkId& stage) {
  const auto found = running_.find(stage);
  if (found == running_.end()) return std::nullopt;
  return CheckProgress{end(transaction, found->second, CheckStatus::cancelled)};
}

Check LaterChecks::end(Transaction& transaction, Running& running, CheckStatus status) {
  running.stop.request_stop();
  Check check = std::move(running.check);
  running_.erase(check.stage.id);
  rows_ -= check.counts.drawn;
  if ((rows_by_owner_[check.owner] -= check.counts.drawn) == 0) rows_by_owner_.erase(check.owner);
  check.status = status;
  check.ended_at = transaction.now;
  check.unfinished.clear();
  put_check(transaction, check);
  transaction.batch.erase(Table::meta, checked_rows_key(check.stage.id));
  return check;
}

void LaterChecks::sweep(Transaction& transaction) {
  if (const Result<> erased = erase_orphans(transaction); !erased) {
    spdlog::warn("cannot delete the checks of deleted work: {}", erased.error().message);
  }
}

Result<> LaterChecks::erase_orphans(Transaction& transaction) {
  const Views& views = transaction.views;
  VCP_TRY_ASSIGN(const auto entries, sweep_.read_next(views.store));
  for (const auto& [key, record] : entries) {
    VCP_TRY_ASSIGN(const Check check, decode_check(record));
    if (!running_.contains(check.stage.id) && is_deleted(views, check.stage)) {
      transaction.batch.erase(Table::meta, key);
    }
  }
  return {};
}

}  // namespace vcp::server

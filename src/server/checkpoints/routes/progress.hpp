// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "state/tasks/resumable_states.hpp"
#include "vcp/base/description.hpp"
#include "vcp/model/protocol/log_cut.hpp"
#include "vcp/model/task.hpp"

/// The part of a task's response that shows how far its checkpoints have come.
namespace vcp::rest {

struct VerifiedStateResponse {
  Digest hash = {};
  std::uint64_t size = 0;
};

template <class Visitor>
void describe(Visitor& visit, const VerifiedStateResponse& r) {
  visit(r.hash, {.name = "hash"});
  visit(r.size, {.name = "size", .help = "In bytes."});
}

struct ResumableResponse {
  std::uint64_t gas = 0;
  Time until = {};
};

template <class Visitor>
void describe(Visitor& visit, const ResumableResponse& r) {
  visit(r.gas, {.name = "gas_used", .help = "The gas count from which a retry would continue."});
  visit(r.until, {.name = "until", .help = "The state may go earlier, for lack of room."});
}

struct CheckpointsResponse {
  const model::Task* task = nullptr;  ///< must have `stretches`
  bool shows_log = false;
  const server::ResumableStates* kept = nullptr;
};

template <class Visitor>
void describe(Visitor& visit, const CheckpointsResponse& r) {
  const model::VerifiedPart& verified = r.task->stretches->verified;
  const model::TaskResult* const result = r.task->result();
  std::optional<VerifiedStateResponse> state;
  if (verified.state && verified.state->file.content) {
    state = {.hash = verified.state->checkpoint.hash, .size = verified.state->file.size};
  }
  const KeptLog& log = verified.log;
  const protocol::LogCut cut = protocol::cut_of(log);
  visit(r.task->spec->checkpoint_interval(),
        {.name = "interval_gas", .help = "The gas from one checkpoint to the next."});
  visit(verified.checks.verified.count,
        {.name = "count", .help = "How many checkpoints have passed the task's verification."});
  visit(verified.stretches, {.name = "stretches", .help = "In how many steps they did so."});
  visit(result ? result->gas_used : verified.gas(),
        {.name = "gas_used", .help = "The gas of the verified work. It may exceed 2^53."});
  visit(static_cast<double>(verified.time_used_ms) / 1'000,
        {.name = "time_used_sec", .help = "How much of the time limit that work took."});
  visit(state, {.name = "state",
                .help = "The state that the task continues from. Null at first and at the end."});
  visit(verified.at == Time() ? nullptr : &verified.at,
        {.name = "verified_at", .help = "When the verified work last grew."});
  visit(r.shows_log && !log.text.empty() ? &log.text : nullptr,
        {.name = "log",
         .help = "The start and the end of that work's log, until the task ends. Not in lists.",
         .empty = Empty::left_out});
  visit(r.shows_log && log.omitted > 0 ? &cut : nullptr,
        {.name = "log_cut",
         .help = "Where the middle of `log` is missing.",
         .empty = Empty::left_out});
  std::optional<ResumableResponse> resumable;
  if (const auto kept = r.kept ? r.kept->find(r.task->id) : std::nullopt) {
    resumable = {.gas = kept->gas, .until = kept->expires_at};
  }
  visit(resumable, {.name = "resumable",
                    .help = "Present while the state of a failed or cancelled task is kept.",
                    .empty = Empty::left_out});
  const std::optional<TaskId>& first = r.task->stretches->first_task;
  visit(first && !r.task->reused ? &*first : nullptr,
        {.name = "resumed_from",
         .help = "For a resumed task: the task that began the run.",
         .empty = Empty::left_out,
         .schema = "TaskId"});
}

}  // namespace vcp::rest

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/command.hpp"
#include "state/services.hpp"
#include "vcp/model/task.hpp"

/// Decides whether the retry of a task resumes from the kept state, or starts over.
namespace vcp::server {

/// The retried tasks that start over for one reason.
struct Restarts {
  std::string_view reason = {};
  std::string_view detail = {};
  std::uint64_t tasks = 1;
};

template <class Visitor>
void describe(Visitor& visit, const Restarts& r) {
  visit(r.reason, {.name = "reason",
                   .help = "`not_requested`, `no_checkpoints`, `no_state`, `other_limits`, "
                           "`no_room`, `other_files`, `suspect_state` or `unusable_state`."});
  visit(r.detail, {.name = "detail"});
  visit(r.tasks, {.name = "tasks"});
}

/// Tells the client how the tasks of its retry begin.
struct RetryReport {
  std::uint64_t tasks = 0;
  std::uint64_t resumed = 0;
  std::vector<Restarts> started_over = {};
  std::uint64_t with_old_files = 0;
  std::uint64_t further_states = 0;
  std::optional<TaskId> further_task = {};
  std::optional<std::string> warning = {};
};

template <class Visitor>
void describe(Visitor& visit, const RetryReport& r) {
  visit(r.tasks, {.name = "tasks", .help = "How many tasks were submitted."});
  visit(r.resumed, {.name = "resumed", .help = "How many of them continue from a kept state."});
  visit(r.started_over,
        {.name = "started_over",
         .help = "Those that start over although they were asked to resume, or had a state.",
         .schema = "Restarts"});
  visit(r.with_old_files > 0 ? std::optional(r.with_old_files) : std::nullopt,
        {.name = "with_old_files",
         .help = "How many continue a run in segments that read the files of a failed or cancelled "
                 "task. They keep those files, even if that task has been retried.",
         .empty = Empty::left_out});
  visit(r.further_task ? &r.further_states : nullptr,
        {.name = "further_states",
         .help = "How many resume although another of their attempts has a further state.",
         .empty = Empty::left_out});
  visit(r.further_task,
        {.name = "further_task_id", .help = "One such attempt.", .empty = Empty::left_out});
  visit(r.warning, {.name = "warning",
                    .help = "Says that the body is not JSON, so that this was a plain retry.",
                    .empty = Empty::left_out});
}

inline constexpr FieldSpec kRetryReportField{
    .name = "retry",
    .help =
        "Only in the response to a retry with options or a malformed body, or with tasks that keep "
        "old files or pass over a state. Releases before 0.5.0 ignore the options, and leave this "
        "out.",
    .empty = Empty::left_out,
    .schema = "RetryReport"};

/// The kept states from which a retry could continue.
struct StateChoice {
  struct Usable {
    model::TaskPtr attempt;
    ResumableRecord kept;
  };

  /// The state of the attempt that is retried comes first, and then the furthest.
  std::vector<Usable> usable = {};
  Restarts restart = {};  ///< The reason to start over if none is usable.
  Result<> room = {};  ///< Fails if the limits leave no room for the retried attempt's own state.
};

/// Judges the states of all attempts of `ended` for its retry with `spec`. Blocks on disk I/O.
[[nodiscard]] Result<StateChoice> choose_state(const Views& views, const model::TaskPtr& ended,
                                               const model::TaskSpec& spec);

/// The point from which one retried task begins.
class RetryStart {
 public:
  /// Creates a start from the beginning, which is not reported.
  RetryStart() = default;
  explicit RetryStart(std::shared_ptr<RetryReport> report) : report_(std::move(report)) {}

  /// Loads the state that `choose_state` prefers if the retry `resumes`, and otherwise notes that a
  /// state is passed over. `ended` must be durable. Fails with `invalid` if the limits leave no
  /// room to continue. Blocks on disk I/O.
  [[nodiscard]] Result<> choose(const Views& views, Contents& contents, const model::TaskPtr& ended,
                                bool resumes, model::TaskSpec& spec);

  /// Gives the state to the task that has just been submitted, and adds the task to the report.
  /// Returns its current record.
  model::TaskPtr apply(Transaction& transaction, model::TaskPtr task);

 private:
  [[nodiscard]] Result<> load(const Views& views, Contents& contents,
                              const StateChoice::Usable& state);

  std::shared_ptr<RetryReport> report_;
  std::optional<TaskId> further_;
  std::optional<Restarts> restart_;
  model::TaskPtr ended_;  ///< set if the task resumes
  BoxedOptional<model::Stretches> progress_;
  std::vector<Checkpoint> checkpoints_;
  std::vector<Contents::Pin> pins_;
};

/// Removes the requirement for nodes that can use another task's random numbers.
void forget_borrowed_randomness(model::TaskSpec& spec);

}  // namespace vcp::server

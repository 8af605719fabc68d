// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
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
                           "`other_files`, `suspect_state` or `unusable_state`."});
  visit(r.detail, {.name = "detail"});
  visit(r.tasks, {.name = "tasks"});
}

/// Tells the client how the tasks of its retry begin.
struct RetryReport {
  std::uint64_t tasks = 0;
  std::uint64_t resumed = 0;
  std::vector<Restarts> started_over = {};
  std::uint64_t with_old_files = 0;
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
}

/// The point from which one retried task begins.
class RetryStart {
 public:
  /// Creates a start from the beginning, which is not reported.
  RetryStart() = default;
  explicit RetryStart(std::shared_ptr<RetryReport> report) : report_(std::move(report)) {}

  /// Notes that `ended` is retried without being asked to resume.
  void start_over(const Views& views, const model::Task& ended);

  /// Loads the kept state of `ended`, which must be durable, or notes why its retry with `spec`
  /// cannot use that state. Fails with `invalid` if the limits leave no room to continue. Blocks on
  /// disk I/O.
  [[nodiscard]] Result<> try_to_resume(const Views& views, Contents& contents, model::TaskPtr ended,
                                       model::TaskSpec& spec);

  /// Gives the state to the task that has just been submitted, and adds the task to the report.
  /// Returns its current record.
  model::TaskPtr apply(Transaction& transaction, model::TaskPtr task);

 private:
  std::shared_ptr<RetryReport> report_;
  std::optional<Restarts> restart_;
  model::TaskPtr ended_;  ///< set if the task resumes
  BoxedOptional<model::Stretches> progress_;
  std::vector<Checkpoint> checkpoints_;
  std::vector<Contents::Pin> pins_;
};

/// Adds or removes the requirement for nodes that can use another task's random numbers.
void set_resume_feature(model::TaskSpec& spec, bool is_required);

}  // namespace vcp::server

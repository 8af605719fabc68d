// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "draw.hpp"
#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"
#include "records/key_sweep.hpp"
#include "row_run.hpp"

namespace vcp::server {

/// A check as a client sees it.
struct CheckProgress {
  Check check;
  bool is_yielding = false;  ///< It is running, but verification leaves it no thread.
};

/// Drives the running checks. Each row's outcome is committed with its effects. After a restart, a
/// check therefore keeps its sample, and runs only the rows that have no outcome yet.
class LaterChecks final : public Consumer {
 public:
  LaterChecks(Services& services, CommandQueue& queue, RerunQueue& reruns, Rerun rerun)
      : services_(services), queue_(queue), reruns_(reruns), rerun_(std::move(rerun)) {}

  Result<> load(RecoveredState& stored) override;
  void start(const scheduler::Changes& changes) override;

  /// Deletes the checks of the stages that have been deleted.
  void sweep(Transaction& transaction) override;

  // These are for the commands below.
  [[nodiscard]] std::optional<CheckProgress> find_running(const model::WorkId& stage) const;
  [[nodiscard]] Result<CheckProgress> begin(Transaction& transaction, DrawnCheck drawn);
  [[nodiscard]] std::optional<CheckProgress> cancel(Transaction& transaction,
                                                    const model::WorkId& stage);

 private:
  struct Running {
    Check check;
    std::vector<TaskId> rows;
    std::stop_source stop = {};
  };

  /// One row on its way through the pool and the writer.
  struct Job {
    model::WorkId stage;
    std::stop_source stop;  ///< Also tells its check from a later one of the stage.
    std::uint32_t position = 0;
    std::unique_ptr<RowRun> run;
  };
  struct ApplyStep;

  [[nodiscard]] Result<> check_room(const Check& check) const;
  void add(Running running);
  void begin_rows(Running& running);
  void post_row(const Running& running, std::uint32_t position);
  void post(const std::string& owner, Job job);
  void apply(Transaction& transaction, Job job, const RowRun::Step& step);
  Check end(Transaction& transaction, Running& running, CheckStatus status);
  [[nodiscard]] Result<> erase_orphans(Transaction& transaction);

  Services& services_;
  CommandQueue& queue_;
  RerunQueue& reruns_;
  const Rerun rerun_;
  std::map<model::WorkId, Running> running_;
  std::map<std::string, std::uint32_t> rows_by_owner_;
  std::uint32_t rows_ = 0;
  KeySweep sweep_{kCheckKeys};
};

/// Fails with `conflict` unless a running check is the one that these options ask for.
[[nodiscard]] Result<> check_is_same(const Check& running, const CheckOptions& options);

/// Yields the check of a stage if it is running. Any other is in the store once this is answered.
struct FindRunningCheck {
  model::WorkId stage;

  [[nodiscard]] Result<std::optional<CheckProgress>> run(Transaction& transaction) const {
    return transaction.consumer<LaterChecks>().find_running(stage);
  }
};

/// Begins a check, or yields the same one if it is running already.
struct BeginCheck {
  DrawnCheck drawn;

  [[nodiscard]] Result<CheckProgress> run(Transaction& transaction) {
    return transaction.consumer<LaterChecks>().begin(transaction, std::move(drawn));
  }
};

/// Cancels the check of a stage and yields it, if it is running. Its findings so far stand.
struct CancelCheck {
  model::WorkId stage;

  [[nodiscard]] Result<std::optional<CheckProgress>> run(Transaction& transaction) const {
    return transaction.consumer<LaterChecks>().cancel(transaction, stage);
  }
};

}  // namespace vcp::server

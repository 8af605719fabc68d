// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/train.hpp"

#include <algorithm>
#include <utility>

namespace vcp::node {

namespace {

/// Maps the error of a failed update to the run's status.
RunStatus status_of(const Error& error, const std::stop_token& stop) {
  if (stop.stop_requested()) return RunStatus::cancelled;
  switch (error.code) {
    case Code::conflict:
    case Code::not_found:
      return RunStatus::handed_back;  // the round has finished without this update
    case Code::invalid:
    case Code::malformed:
    case Code::too_large:
      return RunStatus::module_invalid;
    default:
      return RunStatus::node_error;
  }
}

}  // namespace

Execute with_training(Execute run, TrainingData data, SendUpdate send) {
  return [run = std::move(run), data = std::move(data),
          send = std::move(send)](const Job& job) -> Report {
    const auto& round = job.lease.training;
    if (!round) return run(job);
    if (!data.directories.empty() &&
        std::ranges::find(data.owners, round->owner) == data.owners.end()) {
      return {.status = RunStatus::module_invalid,
              .detail = "this node does not share its data with modules of " + round->owner};
    }
    Job with_data = job;
    with_data.directories = data.directories;
    Report report = run(with_data);
    if (report.status != RunStatus::ok) return report;
    const std::string update = std::exchange(report.output, {});
    const Result<> sent = send(*round, update, job.stop);
    if (sent) return report;
    return {.status = status_of(sent.error(), job.stop),
            .detail = "its update was refused: " + sent.error().message};
  };
}

}  // namespace vcp::node

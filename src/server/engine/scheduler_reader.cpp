// SPDX-License-Identifier: Apache-2.0
#include "scheduler_reader.hpp"

#include <boost/asio/post.hpp>

#include "single_writer.hpp"
#include "suspend.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

void SchedulerReader::catch_up() const { writer_.queue().wake(); }

Async<Result<std::vector<scheduler::Demand>>> SchedulerReader::demand(
    const scheduler::PoolOffer& pool) const {
  scheduler::DemandSurvey survey;
  std::optional<scheduler::Demand> slice;
  const std::function<void()> read = [&] {
    if (!survey) survey = writer_.scheduler().survey_demand(pool);
    slice = survey();
  };
  catch_up();
  std::vector<scheduler::Demand> slices;
  while (true) {
    VCP_CO_TRY(co_await between_cycles(read));
    if (!slice) co_return slices;
    slices.push_back(std::move(*slice));
  }
}

Async<Result<std::vector<scheduler::WaitReason>>> SchedulerReader::pending_reasons(
    std::span<const model::TaskPtr> tasks) const {
  std::vector<TaskId> ids;
  for (const model::TaskPtr& task : tasks) ids.push_back(task->id);
  std::vector<scheduler::WaitReason> reasons;
  const std::function<void()> read = [&] {
    const auto more =
        writer_.scheduler().pending_reasons(clock_.now(), std::span(ids).subspan(reasons.size()));
    reasons.insert(reasons.end(), more.begin(), more.end());
  };
  while (reasons.size() < ids.size()) {
    VCP_CO_TRY(co_await between_cycles(read));
  }
  co_return reasons;
}

Async<Result<>> SchedulerReader::between_cycles(const std::function<void()>& read) const {
  return suspend<Result<>>([this, &read](auto resume) {
    writer_.queue().push_read([this, &read, resume = std::move(resume)]() mutable {
      Result<> outcome;
      // After a failed commit, the scheduler holds changes that were lost.
      if (const auto failure = writer_.gate().failure()) outcome = std::unexpected(*failure);
      if (outcome) read();
      // Resuming here would make the writer wait for the caller.
      asio::post(io_, [resume = std::move(resume), outcome = std::move(outcome)]() mutable {
        resume(std::move(outcome));
      });
    });
  });
}

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "engine/coordinator.hpp"
#include "progress.hpp"
#include "retries/commands.hpp"
#include "retries/plan.hpp"

/// The loops that retry and repair whole sets and pipelines. They take many commits, and may take
/// several requests, each of which is a *step*. The routes and the simulation both run them.
namespace vcp::server {

class RecentSearches;

/// Does for a retry what depends on the API through which it was requested.
class RetryGateway {
 public:
  /// Keeps other requests away from something, until it is destroyed.
  using Hold = std::shared_ptr<void>;

  RetryGateway() = default;
  RetryGateway(const RetryGateway&) = delete;
  RetryGateway& operator=(const RetryGateway&) = delete;
  virtual ~RetryGateway() = default;

  /// Checks a planned task like a submission, and pins its content.
  [[nodiscard]] virtual Async<Result<SubmitTask>> prepare(model::TaskSpec spec) = 0;

  /// Fails with `invalid` if the limits that the request has changed do not suit the task.
  [[nodiscard]] virtual Result<> check_limits(const model::TaskSpec& spec) const = 0;

  /// These fail with `conflict` while another request has the same hold.
  [[nodiscard]] virtual Result<Hold> hold_set(const model::SetId& set) = 0;
  [[nodiscard]] virtual Result<Hold> hold_pipelines(const std::string& owner) = 0;

  /// Returns the token that must still be valid when a task is submitted, if there is one.
  [[nodiscard]] virtual std::optional<TokenId> token() const = 0;
};

/// The wishes of a retry, and the report on the tasks that it has submitted. By default, it stands
/// for a plain retry.
struct RetryRequest {
  RetryOptions options = {};
  bool has_options = false;
  std::shared_ptr<RetryReport> report = std::make_shared<RetryReport>();
};

/// One request of a retry that can take several.
struct RetryStep {
  const Core& core;
  RetryGateway& gateway;
  RecentSearches& searches;
  RetryRequest asked;
  RetryProgress progress;
  std::optional<std::uint64_t> retained_tasks = {};  ///< The limit of retention, if it has one.
  bool warns_first = false;  ///< A repair with a warning submits nothing in its first step.
  std::size_t rows_per_commit = 500;
};

}  // namespace vcp::server

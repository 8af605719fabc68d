// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "state/services.hpp"

namespace vcp::server {

/// One request that retries the tasks of a stage that have ended for one cause.
struct AdvisedRetry {
  Stage stage = {};
  std::string_view cause = {};
  std::uint64_t tasks = 0;
  bool by_cause = false;
  std::optional<std::uint32_t> index = {};
  std::uint64_t resumed = 0;
  std::optional<Time> kept_until = {};
  bool dependents = false;
};

template <class Visitor>
void describe(Visitor& visit, const AdvisedRetry& r) {
  describe(visit, r.stage);
  visit(r.cause, {.name = "cause",
                  .help = "A failure's reason or cause. If it names a limit, raise that limit."});
  visit(r.tasks, {.name = "tasks"});
  visit(r.by_cause, {.name = "by_cause", .help = "Whether the request needs `causes`."});
  visit(r.index, {.name = "index", .help = "The row for `indexes`.", .empty = Empty::left_out});
  visit(r.resumed, {.name = "resumed", .help = "How many of the tasks continue with `resume`."});
  visit(r.kept_until, {.name = "kept_until",
                       .help = "When the first of their states expires.",
                       .empty = Empty::left_out});
  visit(r.dependents, {.name = "dependents", .help = "Whether the request needs `/dependents`."});
}

/// Finds out which retries would help a stage, by planning them without submitting anything.
class RetryAdviser {
 public:
  explicit RetryAdviser(const Views& views) : views_(views) {}

  /// Considers a durable task of the stage. Blocks on disk I/O.
  [[nodiscard]] Result<> add(const model::TaskPtr& task);

  /// Returns the requests in the order in which to make them.
  [[nodiscard]] std::vector<AdvisedRetry> retries() const;

  /// Returns whether some tasks would remain unsuccessful after these requests.
  [[nodiscard]] bool leaves_failures() const { return leaves_failures_; }

 private:
  const Views& views_;
  std::vector<AdvisedRetry> retries_;
  bool leaves_failures_ = false;
};

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "state/services.hpp"

/// Derives a retry from an ended task. Tasks, sets, advice and the simulation all take this path:
/// `plan_retry`, then `RetryStart::choose`, then the command `RetryTask`.
namespace vcp::server {

/// The members of a retry's body. Those that are unset keep the ended task's values.
struct RetryOptions {
  struct Limits {
    std::optional<std::uint64_t> gas = {};
    std::optional<std::uint32_t> memory_mb = {};
    std::optional<std::uint64_t> output_bytes = {};
    std::optional<std::uint64_t> files_bytes = {};
    std::optional<std::uint64_t> scratch_bytes = {};
    std::optional<std::uint32_t> dev_null = {};
  };
  struct Requirements {
    std::optional<std::uint32_t> max_execution_time_sec = {};
  };

  bool resume = false;
  Limits limits = {};
  Requirements requirements = {};
  bool checkpoints = false;
  std::optional<std::uint64_t> checkpoint_gas = {};
  bool suspect = false;
  std::optional<std::vector<std::uint32_t>> indexes = {};  ///< Sorted.
  std::optional<std::vector<std::string>> causes = {};

  /// Returns whether `indexes` and `causes` admit a row of a set.
  [[nodiscard]] bool selects(const model::Task& row) const;
};

struct RetryScope {
  bool in_set = false;           ///< The new task takes the ended one's place in its set.
  bool follows_retries = false;  ///< It waits for the latest attempts of all its predecessors.
};

/// Returns the specification of the new task. Fails with `conflict` if the task cannot be retried,
/// and with `invalid` if the options do not suit it. Blocks on disk I/O.
[[nodiscard]] Result<model::TaskSpec> plan_retry(const Views& views, const model::Task& ended,
                                                 const RetryOptions& options, RetryScope scope);

/// Returns whether a row has failed or was cancelled, and no repair is taking its place.
[[nodiscard]] Result<bool> awaits_retry(const Views& views, const model::Task& row);

/// Returns the one reason or cause that says best what an unsuccessful task lacked.
[[nodiscard]] std::string_view main_cause(const model::Task& task);

}  // namespace vcp::server

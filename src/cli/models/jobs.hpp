// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "api/session.hpp"
#include "base/exit.hpp"
#include "inputs.hpp"
#include "preparation.hpp"
#include "sets/set_results.hpp"

/// Runs the commands of `vcp models`.
namespace vcp::cli {

/// A model's work on many items.
struct ModelJob {
  ModelRequest request = {};
  ItemSource source = {};
  std::optional<std::string> query = {};
  std::optional<std::uint32_t> per_task = {};
  SetTarget target = {};
  std::string npy = {};
};

/// Runs the job as a set, and writes out its results.
[[nodiscard]] Result<Exit> run_model_job(Session& session, ModelJob& job);

/// Runs the job on one prompt, as a task, and prints its output or, with `as_json`, the task.
[[nodiscard]] Result<Exit> run_model_task(Session& session, ModelJob& job, std::string prompt,
                                          bool as_json);

}  // namespace vcp::cli

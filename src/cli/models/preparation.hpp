// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/session.hpp"
#include "plan.hpp"
#include "tasks/submission.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// A command for the inference program, with its model.
struct ModelRequest {
  std::string model = {};
  Submission task = {};  ///< `module` is the program, and `argv` the command with its options
  std::string weights = {};
  std::vector<std::string> ignored_settings = {};
  std::string labels = {};     ///< a file with the names of the classes
  bool no_wait = false;        ///< whether the command must return even if there are no nodes
  bool may_skip_plan = false;  ///< whether the needs of its usual weights can then be assumed
};

/// A model whose files are on the server.
struct PreparedModel {
  Submission task;  ///< with the program's id, its whole arguments and enough memory
  TaskBlobs blobs = {};
  std::set<std::string> sources = {};  ///< the local paths of those files
  bool can_batch = false;
  bool has_given_memory = false;
  std::uint64_t max_blob_bytes = 0;
  ModelPlan plan = {};  ///< for a program that cannot plan, what it is assumed to need
};

/// Fails with `too_large` if the coordinator would refuse a blob of this size.
[[nodiscard]] Result<> check_blob_size(const PreparedModel& model, const std::string& name,
                                       std::uint64_t size);

/// Replaces the program's name with its id, and returns whether it understands plans and batches.
[[nodiscard]] Result<bool> find_inference_program(Session& session, Submission& task);

/// Has the program check the model, and only then downloads and uploads the weights that it needs.
/// `can_plan` is the result of find_inference_program().
[[nodiscard]] Result<PreparedModel> prepare_model(Session& session, const ModelRequest& request,
                                                  bool can_plan);

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/session.hpp"
#include "models/finding/model_files.hpp"
#include "tasks/submission.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// The blob of each file of a task, by its path there. An empty file has no blob.
using TaskBlobs = std::map<std::string, std::string>;

/// Converts the files to the form of a submission. `blobs` must outlive the result.
[[nodiscard]] std::vector<SentFile> sent_blobs(const TaskBlobs& blobs);

/// The inference program's needs for running a model.
struct ModelPlan {
  std::vector<std::string> weights = {};
  std::uint32_t memory_mb = 0;
  bool takes_files = false;  ///< whether items are files, such as images, instead of texts
  std::uint32_t per_task = 1;
  std::vector<std::string> warnings = {};
};

/// Returns whether a command's items are files. A plan can say that `classify` takes texts.
[[nodiscard]] bool may_take_files(const std::string& command);

/// How long to wait for a node to take a plan's task, and for its end. Zero is no limit.
struct PlanPatience {
  int start_seconds = 0;
  int end_seconds = 0;
};

/// Asks the program what it needs, in a small task on the nodes that `task` may use. `small` are
/// the model's small files. Fails with the program's words if it refuses the model. Returns
/// nullopt unless a node answers in time.
[[nodiscard]] Result<std::optional<ModelPlan>> plan_model(Session& session, const Submission& task,
                                                          const ModelFiles& model,
                                                          const TaskBlobs& small,
                                                          PlanPatience patience);

}  // namespace vcp::cli

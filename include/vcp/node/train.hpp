// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/node/execute.hpp"
#include "vcp/wasm/invocation.hpp"

namespace vcp::node {

/// The data that a node offers for training.
struct TrainingData {
  std::vector<wasm::Directory> directories = {};
  std::vector<std::string> owners = {};  ///< owners whose modules may read it
};

/// Sends an update to its round. Blocks until the update is accepted or rejected, or `stop` is
/// requested.
using SendUpdate = std::function<Result<>(const TrainingOrder& round, std::string_view update,
                                          const std::stop_token& stop)>;

/// Wraps `run` so that training tasks can read the node's data. Their output is sent only to their
/// round, and is left out of the report.
[[nodiscard]] Execute with_training(Execute run, TrainingData data, SendUpdate send);

}  // namespace vcp::node

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "engine/coordinator.hpp"
#include "vcp/base/async.hpp"
#include "vcp/model/protocol/node.hpp"
#include "vcp/model/task.hpp"

/// Receives from a node the files that a task wrote under /out.
namespace vcp::server {

/// The files that were sent with a result.
struct ReceivedFiles {
  model::WrittenFiles files;
  std::optional<Contents::Pin> pin;  ///< keeps the content until the result is recorded
  std::string refusal = {};          ///< why the files were discarded, if they were
  bool over_quota = false;           ///< the reason is the owner's quota, not the task's limit
};

/// A stream of bytes that arrives in chunks.
class IncomingBytes {
 public:
  virtual ~IncomingBytes() = default;

  /// Returns the next chunk, or an empty view at the end. The view is valid until the next call.
  [[nodiscard]] virtual Async<Result<std::string_view>> next() = 0;
};

/// Reads the concatenated bytes of the files that a report lists, and stores them as one payload.
/// Fails with `conflict` if the node neither holds the lease nor has reported a result for it, and
/// with `invalid` if the list or the number of bytes is wrong.
[[nodiscard]] Async<Result<ReceivedFiles>> receive_files(const Core& core, const NodeId& node,
                                                         const protocol::Report& report,
                                                         IncomingBytes& bytes);

}  // namespace vcp::server

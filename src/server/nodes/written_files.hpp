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

/// The files, or the state, that were sent with a result.
struct ReceivedFiles {
  model::WrittenFiles files;
  std::optional<Contents::Pin> pin;  ///< keeps the content until the result is recorded
  std::string refusal = {};          ///< why the files were discarded, if they were
  bool over_quota = false;           ///< the reason is the owner's quota, not the task's limit
  model::Payload state = {};
};

/// A stream of bytes that arrives in chunks.
class IncomingBytes {
 public:
  virtual ~IncomingBytes() = default;

  /// Returns the next chunk, or an empty view at the end. The view is valid until the next call.
  [[nodiscard]] virtual Async<Result<std::string_view>> next() = 0;
};

/// Returns the task of a report that bytes follow. Fails with `conflict` if the node neither holds
/// the lease nor has reported a result for it.
[[nodiscard]] Result<model::TaskPtr> find_reported_task(const Core& core, const NodeId& node,
                                                        const protocol::Report& report);

/// Returns whether `size` more bytes fit into the owner's quota, if the results that one other node
/// has returned turn out to be wrong. Otherwise a faulty node could fill the quota, and keep out
/// the results that would refute it. This can exceed the quota by at most the room that was left in
/// it.
[[nodiscard]] Async<bool> fits_if_refuted(const Core& core, const model::Task& task,
                                          const NodeId& node, std::uint64_t size);

/// Discards the remaining bytes, because the owner's quota has no room for them.
[[nodiscard]] Async<Result<ReceivedFiles>> refuse_over_quota(IncomingBytes& bytes, Error error);

/// Reads the concatenated bytes of the files that a report lists, and stores them as one payload.
/// Fails like `find_reported_task`, and with `invalid` if the list or the number of bytes is wrong.
[[nodiscard]] Async<Result<ReceivedFiles>> receive_files(const Core& core, const NodeId& node,
                                                         const protocol::Report& report,
                                                         IncomingBytes& bytes);

}  // namespace vcp::server

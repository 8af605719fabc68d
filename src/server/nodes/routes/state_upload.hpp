// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nodes/written_files.hpp"

namespace vcp::rest {

/// Stores the bytes that follow a report: its state, or else its files. Fails with `conflict` if
/// the lease has ended, and with `invalid` unless a state is that of the report's last checkpoint.
[[nodiscard]] Async<Result<server::ReceivedFiles>> receive_state_or_files(
    const server::Core& core, const NodeId& node, const protocol::Report& report,
    server::IncomingBytes& bytes);

/// Opens a state file in the content store.
[[nodiscard]] Result<ByteSource> open_stored_state(const store::ContentStore& files,
                                                   const Digest& digest);

}  // namespace vcp::rest

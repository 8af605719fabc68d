// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "state/content/contents.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/checkpoints.hpp"

namespace vcp::server {

/// Opens the state file of a task with checkpoints in the content store.
[[nodiscard]] inline Result<ByteSource> open_stored_state(const store::ContentStore& files,
                                                          const Digest& digest) {
  VCP_TRY_ASSIGN(const auto kept, files.keep(digest));
  return wasm::open_state(files.path(digest));
}

}  // namespace vcp::server

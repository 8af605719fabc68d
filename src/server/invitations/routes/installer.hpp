// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node_programs.hpp"
#include "rest/state.hpp"

namespace vcp::rest {

/// Returns the installer as it was last read. Requests without a token cause only the first read.
[[nodiscard]] Async<Result<NodePrograms::Ptr>> known_installer(InstallerState& api,
                                                               const http::Request& request);

}  // namespace vcp::rest

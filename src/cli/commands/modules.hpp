// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "session.hpp"

namespace vcp::cli {

/// Returns the server's JSON for a module. `module` is a name, an id, an id prefix, or a file in
/// binary or text form, which is uploaded first.
[[nodiscard]] Result<std::string> find_module(Session& session, const std::string& module);

}  // namespace vcp::cli

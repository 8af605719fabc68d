// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "api/responses.hpp"
#include "api/session.hpp"

namespace vcp::cli {

/// Looks up a module on the server. `module` is a name, an id, an id prefix, or a file in
/// binary or text form, which is uploaded first.
[[nodiscard]] Result<ModuleSummary> find_module(Session& session, const std::string& module);

}  // namespace vcp::cli

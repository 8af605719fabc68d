// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "responses.hpp"
#include "session.hpp"

namespace vcp::cli {

/// Looks up a module on the server. `module` is a name, an id, an id prefix, or a file in
/// binary or text form, which is uploaded first.
[[nodiscard]] Result<ModuleSummary> find_module(Session& session, const std::string& module);

/// Uploads a file in binary or text form, and returns the response. `query` begins with "?".
[[nodiscard]] Result<std::string> upload_module(Session& session, const std::string& path,
                                                const std::string& query = "");

/// Returns a clause that says how a mesh gets an interpreter or the inference program.
[[nodiscard]] std::string publishing_advice(const std::string& name);

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// Other systems add and change names in a folder that travels.
namespace vcp::cli::exports {

/// Returns whether a desktop, an archiver or an editor has left the file behind, and nobody would
/// take it for a result. `listed` has the folder's own paths.
[[nodiscard]] bool is_litter(std::string_view path, const std::set<std::string>& listed);

/// Returns a path that Windows refuses or changes, or that differs from another only in case.
[[nodiscard]] std::optional<std::string> find_unportable(const std::vector<std::string>& paths);

}  // namespace vcp::cli::exports

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

namespace vcp::rest {

/// Renders Prometheus's standard `process_*` metrics, without those that the system does not tell.
[[nodiscard]] std::string process_metrics();

/// Renders the size and the free space of the directory's file system, or "" if they are unknown.
[[nodiscard]] std::string disk_metrics(const std::filesystem::path& directory);

}  // namespace vcp::rest

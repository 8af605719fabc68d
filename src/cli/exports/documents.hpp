// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <span>
#include <string>

#include "manifest.hpp"
#include "selection.hpp"
#include "vcp/base/time.hpp"

/// The texts that describe an export to people and to repositories. No check depends on them.
namespace vcp::cli::exports {

/// Returns the content of each of kDocumentFiles.
[[nodiscard]] std::array<std::string, kDocumentFiles.size()> render_documents(
    std::span<const Row> rows, Time now);

/// Returns lines that tell the author what a reader of the folder learns.
[[nodiscard]] std::string render_disclosure(std::span<const Row> rows);

}  // namespace vcp::cli::exports

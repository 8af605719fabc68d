// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace vcp::wasm {

[[nodiscard]] std::size_t system_page_bytes();

/// Returns the runs of pages in a private mapping that may differ from the file or the zeros behind
/// it. Returns nullopt if the kernel does not tell. The range must consist of whole pages.
[[nodiscard]] std::optional<std::vector<std::span<std::uint8_t>>> written_pages(
    std::span<std::uint8_t> range);

}  // namespace vcp::wasm

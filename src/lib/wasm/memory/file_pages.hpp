// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace vcp::wasm {

/// The state of a memory after an attempt to map bytes into it.
enum class FilePlacement : std::uint8_t {
  done,       ///< it holds the bytes
  unchanged,  ///< they must be copied
  lost,       ///< the kernel has removed its pages without replacing them
};

/// Puts `bytes` at `target`, by mapping their whole pages copy-on-write and copying the two ends.
/// That needs an immutable_file, the same offset within a page on both sides, and Linux 5.13.
[[nodiscard]] FilePlacement map_file_pages(std::uint8_t* target, std::string_view bytes);

/// Asks for huge pages within a range that is about to be written whole. They take half as long to
/// fill, and waste nothing there.
void expect_dense_writes(std::uint8_t* target, std::size_t size);

}  // namespace vcp::wasm

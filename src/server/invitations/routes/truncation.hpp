// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/base/system/file.hpp"

namespace vcp::rest {

/// Returns whether a file of `size` bytes is empty, or is only the beginning of a 64-bit ELF
/// program or of a gzip archive. Other files, such as scripts, do not reveal where they should end.
[[nodiscard]] bool is_truncated(const File& file, std::uint64_t size);

}  // namespace vcp::rest

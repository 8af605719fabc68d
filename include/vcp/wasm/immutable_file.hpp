// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "vcp/base/system/mapped_file.hpp"

namespace vcp::wasm {

/// Declares that nobody will write or truncate a file. When a program reads much of an InputFile
/// that lies within it, the sandbox may then map the pages instead of copying them. A change to the
/// file would show in the program's memory, so a user's own files do not qualify. Thread-safe.
[[nodiscard]] std::shared_ptr<const MappedFile> immutable_file(MappedFile file);

}  // namespace vcp::wasm

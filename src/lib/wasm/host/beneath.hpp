// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <expected>
#include <string>

#include "descriptor.hpp"

namespace vcp::wasm {

/// An O_PATH descriptor, or the errno of a failed lookup.
using LookupResult = std::expected<Descriptor, int>;

/// Resolves `path` without escaping `directory` through `..` or a link. Fails with EXDEV if the
/// path leads outside. If `follow` is true, a link at the end of the path is followed.
[[nodiscard]] LookupResult find_beneath(const Descriptor& directory, const std::string& path,
                                        bool follow);

/// Implements find_beneath() without openat2(2), for systems where that call is unavailable.
[[nodiscard]] LookupResult walk_beneath(const Descriptor& directory, const std::string& path,
                                        bool follow);

}  // namespace vcp::wasm

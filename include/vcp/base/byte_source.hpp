// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>

#include "vcp/base/result.hpp"

namespace vcp {

/// A sequence of bytes that is read on demand, for example from disk.
struct ByteSource {
  std::uint64_t size = 0;

  /// Copies bytes starting at `offset` into `out`. Returns the number copied, which is at least one
  /// if any bytes remain.
  std::function<Result<std::size_t>(std::uint64_t offset, std::span<char> out)> read = {};
};

}  // namespace vcp

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "vcp/node/link.hpp"

struct z_stream_s;  // NOLINT(readability-identifier-naming): zlib names it.

namespace vcp::node {

/// Inflates a gzip stream (RFC 1952) that arrives in parts.
class Gunzip {
 public:
  explicit Gunzip(std::uint64_t max_bytes);
  ~Gunzip();

  /// Passes what `part` inflates to on to `sink`. Fails with the sink's error, with `corrupt`, or
  /// with `unavailable` rather than exceed `max_bytes` in all.
  [[nodiscard]] Result<> take(std::string_view part, const ByteSink& sink);

 private:
  std::unique_ptr<z_stream_s> stream_;
  std::uint64_t max_bytes_;
};

}  // namespace vcp::node

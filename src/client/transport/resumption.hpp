// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/client/http.hpp"

namespace vcp::client {

/// Combines several attempts at one download, so that the sink receives each byte once. Every
/// attempt starts at the first byte, because not every route supports ranges. Bytes that the sink
/// has already received are skipped, and must match those of the earlier attempts.
class Resumption {
 public:
  /// Wraps `sink`, which must outlive this object.
  explicit Resumption(const Sink& sink) : sink_(sink) {}

  /// Consumes the next part of the current attempt. Fails with the sink's error, or with `conflict`
  /// if the content has changed.
  [[nodiscard]] Result<> take(std::string_view part);

  /// Starts another attempt.
  void restart();

  /// Ends the download. Fails if the last attempt was shorter than an earlier one.
  [[nodiscard]] Result<> finish() const;

 private:
  /// The bytes that one attempt delivered to the sink.
  struct Chunk {
    std::uint64_t size = 0;
    Digest digest = {};
  };

  void add(std::string_view part);
  Chunk end_chunk();

  const Sink& sink_;
  std::vector<Chunk> delivered_;
  std::size_t skipped_ = 0;  // number of chunks that the current attempt has repeated
  Sha256 hash_;              // hash of the current chunk
  std::uint64_t size_ = 0;   // size of the current chunk
};

}  // namespace vcp::client

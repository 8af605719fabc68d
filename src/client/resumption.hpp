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

/// Joins several attempts at one download, so that the sink gets each byte once. Every attempt
/// starts at the first byte, because not every route serves ranges. What the sink already has is
/// skipped, and must be the same as before.
class Resumption {
 public:
  /// The sink must outlive the object.
  explicit Resumption(const Sink& sink) : sink_(sink) {}

  /// Takes the next part of the current attempt. Fails with the sink's error, or with `conflict` if
  /// the content has changed.
  [[nodiscard]] Result<> take(std::string_view part);

  /// Starts another attempt.
  void restart();

  /// Ends the download. Fails if the last attempt was shorter than an earlier one.
  [[nodiscard]] Result<> finish() const;

 private:
  /// What one attempt gave to the sink.
  struct Stretch {
    std::uint64_t size = 0;
    Digest digest = {};
  };

  void add(std::string_view part);
  Stretch end_stretch();

  const Sink& sink_;
  std::vector<Stretch> delivered_;
  std::size_t skipped_ = 0;  // stretches that the current attempt has repeated
  Sha256 hash_;              // of the current stretch
  std::uint64_t size_ = 0;   // of the current stretch
};

}  // namespace vcp::client

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/zk/curve.hpp"
#include "vcp/zk/groth16.hpp"

namespace vcp::zk {

/// The binary encodings of a point.
enum class PointFormat : std::uint8_t {
  words,                ///< EIP-197 and gnark's raw form: big-endian, c1 before c0
  gnark_compressed,     ///< big-endian x, c1 before c0, flags in the first two bits
  arkworks_raw,         ///< little-endian, c0 before c1, flags in the last two bits
  arkworks_compressed,  ///< little-endian x, c0 before c1, flags in the last two bits
};

/// Returns the encoded size of a G1 point in bytes. A G2 point is twice as large.
[[nodiscard]] std::size_t g1_size(PointFormat format);

/// Reads points and counts in sequence. The first error is kept and all later reads return zero, so
/// callers only need to check finish() at the end.
///
/// Accepts only canonical encodings: coordinates below p, no stray flag bits, and zero coordinates
/// for infinity. An uncompressed point may still be off its curve; `prepare` and `verify` check
/// that.
class PointReader {
 public:
  PointReader(std::string_view bytes, PointFormat format) : rest_(bytes), format_(format) {}

  /// Reads a point. `name` identifies it in error messages.
  G1 g1(std::string_view name);
  G2 g2(std::string_view name);

  std::uint32_t u32_be(std::string_view name);
  std::uint64_t u64_be(std::string_view name);
  std::uint64_t u64_le(std::string_view name);

  /// Reads `count` points. Checks `count` against the remaining bytes and `kMaxPoints` before
  /// allocating memory.
  std::vector<G1> g1s(std::uint64_t count, std::string_view name);

  [[nodiscard]] std::size_t remaining() const { return rest_.size(); }

  [[nodiscard]] bool has_failed() const { return !error_.empty(); }
  void fail(std::string message);

  /// Fails with `invalid` if an error was recorded or unread bytes remain.
  [[nodiscard]] Result<> finish() const;

 private:
  static constexpr std::size_t kMaxPoints = kMaxPublicSignals + 1;

  std::string_view take(std::size_t size, std::string_view name);
  void fail(std::string_view name, std::string_view detail);

  std::string_view rest_;
  PointFormat format_;
  std::string error_;
};

/// Appends a point as EIP-197 words.
void append_words(std::string& out, const G1& point);
void append_words(std::string& out, const G2& point);

}  // namespace vcp::zk

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

// A log that is too long is truncated in the middle: the start shows what a program set out to do,
// and the end shows why it failed.

namespace vcp {

/// The maximum size of a task's log, counting both the start and the end.
inline constexpr std::size_t kKeptLogBytes = std::size_t{64} << 10;

/// A complete log, or the start and end of a truncated one.
struct KeptLog {
  std::string text = {};      ///< The program's output, without a truncation marker.
  std::size_t cut_at = 0;     ///< The offset of the cut in `text`; 0 if nothing is omitted.
  std::uint64_t omitted = 0;  ///< The number of bytes omitted at the cut.
};

/// Collects a log of any length, in linear time and in memory proportional to the limit.
class LogBuffer {
 public:
  /// Reserves half of `limit` for the start and half for the end.
  explicit LogBuffer(std::size_t limit) : start_limit_(limit / 2), end_limit_(limit - limit / 2) {}

  /// Appends `bytes`, and returns the part added to the start, which later writes never displace.
  std::string_view append(std::string_view bytes);

  /// Returns at most `limit` bytes, cut at character boundaries. The result does not depend on how
  /// the log was divided into writes.
  [[nodiscard]] KeptLog take() &&;

 private:
  void trim_end();

  std::size_t start_limit_;
  std::size_t end_limit_;
  std::string start_;
  std::string end_;
  std::uint64_t omitted_ = 0;
};

/// Converts a log to valid UTF-8 of at most `limit` bytes, widening or adding a cut if necessary.
/// Otherwise, JSON encoding would expand each malformed byte to three, moving the cut and exceeding
/// the limit. `cut_at` must lie within the text. A start of up to half the limit is kept intact.
[[nodiscard]] KeptLog as_text(KeptLog log, std::size_t limit = kKeptLogBytes);

/// Returns the text with the line "[... N bytes omitted ...]" at its cut. If the line does not fit
/// within `limit`, it displaces the bytes that follow the cut.
[[nodiscard]] std::string with_cut_shown(
    const KeptLog& log, std::size_t limit = std::numeric_limits<std::size_t>::max());

}  // namespace vcp

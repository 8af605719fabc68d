// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

// A log that is too long loses its middle: the start says what a program set out to do, and the
// end says why it failed.

namespace vcp {

/// The size of a task's log, start and end together.
inline constexpr std::size_t kKeptLogBytes = std::size_t{64} << 10;

/// The start and the end of a log, or all of it.
struct KeptLog {
  std::string text = {};      ///< Only what the program wrote.
  std::size_t cut_at = 0;     ///< The bytes of `text` before the cut; 0 if nothing is omitted.
  std::uint64_t omitted = 0;  ///< The bytes that are missing there.
};

/// Collects a log of any length, in linear time and in memory proportional to the limit.
class LogBuffer {
 public:
  /// Gives half of `limit` to the start and half to the end.
  explicit LogBuffer(std::size_t limit) : start_limit_(limit / 2), end_limit_(limit - limit / 2) {}

  /// Returns the part of `bytes` that belongs to the start, which no later write displaces.
  std::string_view append(std::string_view bytes);

  /// Returns at most `limit` bytes, cut between characters. The result does not depend on how the
  /// log was divided into writes.
  [[nodiscard]] KeptLog take() &&;

 private:
  void trim_end();

  std::size_t start_limit_;
  std::size_t end_limit_;
  std::string start_;
  std::string end_;
  std::uint64_t omitted_ = 0;
};

/// Makes a log valid UTF-8 of at most `limit` bytes, by widening its cut or making one. JSON has
/// three bytes for each malformed one, which would otherwise move the cut and break the limit.
/// `cut_at` must lie within the text. A start of up to half the limit is kept whole.
[[nodiscard]] KeptLog as_text(KeptLog log, std::size_t limit = kKeptLogBytes);

/// Returns the text with the line "[... N bytes omitted ...]" at its cut. If the line does not fit
/// within `limit`, it displaces the bytes that follow the cut.
[[nodiscard]] std::string with_cut_shown(
    const KeptLog& log, std::size_t limit = std::numeric_limits<std::size_t>::max());

}  // namespace vcp

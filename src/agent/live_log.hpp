// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

namespace vcp::agent {

/// The start of what a running program writes to standard error. Thread-safe.
class LiveLog {
 public:
  /// Returns whether this is the first part.
  bool append(std::string_view part);

  [[nodiscard]] bool empty() const;

  /// What follows the first `from` bytes, at most `max` bytes, without half a character at the end.
  [[nodiscard]] std::string after(std::uint64_t from, std::size_t max) const;

 private:
  mutable std::mutex mutex_;
  std::string text_;
};

}  // namespace vcp::agent

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/base/system/mutex.hpp"

namespace vcp::node {

/// The first bytes that a running program has written to standard error. Thread-safe.
class LiveLog {
 public:
  /// Appends `part`. Returns true if the log was empty before.
  bool append(std::string_view part);

  [[nodiscard]] bool empty() const;

  /// Returns up to `max` bytes starting at offset `from`. Never ends in the middle of a character.
  [[nodiscard]] std::string after(std::uint64_t from, std::size_t max) const;

 private:
  mutable Mutex mutex_;
  std::string text_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::node

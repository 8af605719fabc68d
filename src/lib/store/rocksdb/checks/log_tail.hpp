// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>

#include "vcp/base/result.hpp"

namespace vcp::store {

/// Describes how much of a file in RocksDB's log format is readable. RocksDB uses this format for
/// both its write-ahead logs and its manifests.
struct LogTail {
  std::uint64_t end = 0;          ///< the end offset of the last record before any damage
  bool damaged = false;           ///< an invalid or incomplete record follows
  bool has_later_record = false;  ///< another record starts somewhere after the damage
};

/// Scans the whole file. A write interrupted by a power failure leaves damage with no record
/// starting after it. Pages reach the disk in any order, so a record's end may survive without its
/// start.
[[nodiscard]] Result<LogTail> read_log_tail(const std::filesystem::path& file);

}  // namespace vcp::store

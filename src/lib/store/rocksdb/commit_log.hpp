// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/system/mutex.hpp"

// The write-ahead log for commits that are not yet in RocksDB's table files. Records are numbered,
// and each is synced before the next is written. A record overwrites preallocated zeros, so its
// sync needs no metadata update. It starts on a sector boundary, so a synced sector is never
// rewritten. docs/internals/storage.md describes the format.
namespace vcp::store {

/// A checksum key known only to the store, so that user data cannot be mistaken for a log record.
using LogSecret = std::array<unsigned char, 16>;

inline constexpr std::size_t kSectorBytes = 512;

/// An encoded record, split into parts for writing. Together they fill a whole number of sectors.
struct LogRecord {
  LogRecord(const LogSecret& secret, std::uint64_t number, std::string_view bytes);

  [[nodiscard]] std::string joined() const { return std::string(head).append(contents) += padding; }

  std::string head;
  std::string_view contents;
  std::string_view padding;
};

/// Finds the valid records in a log file, skipping any bytes between them.
class LogReader {
 public:
  struct Record {
    std::uint64_t number;
    std::string_view contents;  ///< points into the file's bytes
  };

  LogReader(const LogSecret& secret, std::string_view bytes) : secret_(secret), rest_(bytes) {}

  /// Returns the next intact record, or nullopt at the end.
  [[nodiscard]] std::optional<Record> next();

 private:
  const LogSecret& secret_;
  std::string_view rest_;
};

/// The end of the readable part of a log. `last` is the last record before the first missing one.
struct LogEnd {
  std::uint64_t last = 0;
  bool hole = false;  ///< later records exist after the missing one
};

/// Calls `visit(contents)` in order for each record in `directory` after number `covered`, stopping
/// at the first missing one. An incomplete record counts as missing. If it is the last record, its
/// write was interrupted by a power failure.
[[nodiscard]] Result<LogEnd> read_log(const std::filesystem::path& directory,
                                      const LogSecret& secret, std::uint64_t covered,
                                      const std::function<Result<>(std::string_view)>& visit);

/// Appends records to the log and removes files that are no longer needed.
class CommitLog {
 public:
  /// Clears `directory` and starts a log that continues after record `last`. All records up to
  /// `last` must already be in table files.
  [[nodiscard]] static Result<std::shared_ptr<CommitLog>> begin(std::filesystem::path directory,
                                                                const LogSecret& secret,
                                                                std::uint64_t last);

  /// Appends a record and waits until it is on disk. Not thread-safe. Do not call after a failure.
  [[nodiscard]] Result<> append(std::string_view contents);

  /// Removes old files that contain no record after number `covered`. Thread-safe.
  [[nodiscard]] Result<> cut(std::uint64_t covered);

 private:
  CommitLog(std::filesystem::path directory, const LogSecret& secret, std::uint64_t last)
      : directory_(std::move(directory)), secret_(secret), last_(last) {}

  [[nodiscard]] Result<> begin_file();

  const std::filesystem::path directory_;
  const LogSecret secret_;
  std::uint64_t last_;
  std::optional<File> file_;
  std::uint64_t end_ = 0;    ///< the end offset of the last record in the file
  std::uint64_t zeros_ = 0;  ///< the end offset of the preallocated zeros
  Mutex mutex_;
  std::vector<std::uint64_t> files_
      VCP_GUARDED_BY(mutex_);  ///< the first record number of each file
};

}  // namespace vcp::store

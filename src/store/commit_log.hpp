// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/file.hpp"
#include "vcp/base/result.hpp"

// The log of what RocksDB does not have in table files yet: numbered records, each synced before
// the next one is written. A record is written over zeros that are on disk already, so that a sync
// has nothing but the record to write, and begins with a sector of its own, so that no sector is
// written again after it was synced. docs/storage.md has the format.
namespace vcp::store {

/// Known to the store alone. It goes into the checksums, so that nothing that users have stored can
/// pass for a record.
using LogSecret = std::array<unsigned char, 16>;

inline constexpr std::size_t kSectorBytes = 512;

/// A record in the parts that it is written in. Together they take whole sectors.
struct LogRecord {
  LogRecord(const LogSecret& secret, std::uint64_t number, std::string_view bytes);

  [[nodiscard]] std::string joined() const { return std::string(head).append(contents) += padding; }

  std::string head;
  std::string_view contents;
  std::string_view padding;
};

/// Finds records in the bytes of a file, whatever stands between them.
class LogReader {
 public:
  struct Record {
    std::uint64_t number;
    std::string_view contents;  ///< in the bytes of the file
  };

  LogReader(const LogSecret& secret, std::string_view bytes) : secret_(secret), rest_(bytes) {}

  /// The next record that is whole; nothing after the last one.
  [[nodiscard]] std::optional<Record> next();

 private:
  const LogSecret& secret_;
  std::string_view rest_;
};

/// What a log holds after a record: `last` is the last one before any that is missing.
struct LogEnd {
  std::uint64_t last = 0;
  bool hole = false;  ///< later records are there although others before them are missing
};

/// Calls `visit(contents)` for each record in `directory` that comes after number `covered`, in
/// order, up to the first one that is missing. A record that is not whole counts as missing: if it
/// is the last one, it was being written as the power failed.
[[nodiscard]] Result<LogEnd> read_log(const std::filesystem::path& directory,
                                      const LogSecret& secret, std::uint64_t covered,
                                      const std::function<Result<>(std::string_view)>& visit);

/// The end of the log, where records are added.
class CommitLog {
 public:
  /// Goes on after record number `last`, which is in table files as all before it: removes what is
  /// in `directory`.
  [[nodiscard]] static Result<std::shared_ptr<CommitLog>> begin(std::filesystem::path directory,
                                                                const LogSecret& secret,
                                                                std::uint64_t last);

  /// Adds a record and returns when it is on disk. One thread at a time, and not after a failure.
  [[nodiscard]] Result<> append(std::string_view contents);

  /// Removes files in which nothing comes after record number `covered`. Any thread.
  [[nodiscard]] Result<> cut(std::uint64_t covered);

 private:
  CommitLog(std::filesystem::path directory, const LogSecret& secret, std::uint64_t last)
      : directory_(std::move(directory)), secret_(secret), last_(last) {}

  [[nodiscard]] Result<> begin_file();

  const std::filesystem::path directory_;
  const LogSecret secret_;
  std::uint64_t last_;
  std::optional<File> file_;
  std::uint64_t end_ = 0;             ///< of the last record in the file
  std::uint64_t zeros_ = 0;           ///< where the zeros end that follow
  std::mutex mutex_;                  ///< guards what follows
  std::vector<std::uint64_t> files_;  ///< by their first records
};

}  // namespace vcp::store

// SPDX-License-Identifier: Apache-2.0
#include "commit_log.hpp"

#include <fcntl.h>
#include <sodium/crypto_shorthash.h>
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdio>
#include <system_error>
#include <utility>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kSumBytes = crypto_shorthash_BYTES;
constexpr std::size_t kHeadBytes = kSumBytes + 8 + 8 + kSumBytes;
static_assert(kHeadBytes <= kSectorBytes);
static_assert(std::tuple_size_v<LogSecret> == crypto_shorthash_KEYBYTES);

/// The size at which a new log file is started.
constexpr std::uint64_t kFullFileBytes = 16 << 20;

/// Bytes preallocated with zeros beyond the last record.
constexpr std::uint64_t kZeroBytes = 256 << 10;

/// For records of at least this size, preallocation costs more time than it saves.
constexpr std::uint64_t kLargeRecordBytes = 64 << 10;

std::array<char, kSumBytes> checksum(const LogSecret& secret, std::string_view bytes) {
  std::array<char, kSumBytes> sum;
  crypto_shorthash(reinterpret_cast<unsigned char*>(sum.data()),
                   reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                   secret.data());
  return sum;
}

bool matches(const LogSecret& secret, std::string_view sum, std::string_view bytes) {
  return std::ranges::equal(sum, checksum(secret, bytes));
}

/// The head's checksum covers this one, which therefore only has to detect damage. Its seed is
/// unknown to users, whose bytes should not be able to hide a torn write.
std::uint64_t contents_checksum(const LogSecret& secret, std::string_view contents) {
  const auto seed = std::bit_cast<std::uint64_t>(checksum(secret, "seed"));
  return XXH3_64bits_withSeed(contents.data(), contents.size(), seed);
}

bool is_intact(const LogSecret& secret, std::string_view sum, std::string_view contents) {
  // Before store format 12, the contents had the same kind of checksum as the head.
  return read_u64(sum) == contents_checksum(secret, contents) || matches(secret, sum, contents);
}

constexpr std::uint64_t whole_sectors(std::uint64_t bytes) {
  return (bytes + kSectorBytes - 1) / kSectorBytes * kSectorBytes;
}

std::string_view zeros(std::size_t count) {
  static const std::string all(kZeroBytes, '\0');
  return std::string_view(all).substr(0, count);
}

std::string encode_head(const LogSecret& secret, std::uint64_t number, std::string_view contents) {
  std::string head;
  append_u64(head, number);
  append_u64(head, contents.size());
  append_u64(head, contents_checksum(secret, contents));
  const auto head_sum = checksum(secret, head);
  return head.insert(0, head_sum.data(), head_sum.size());
}

fs::path file_name(std::uint64_t first) {
  std::array<char, 24> name{};
  std::snprintf(name.data(), name.size(), "%016llx.log", static_cast<unsigned long long>(first));
  return name.data();
}

/// Returns the first record number encoded in a file's name, or 0 if the name has another form.
std::uint64_t first_record_of(const fs::path& path) {
  const std::string name = path.filename().string();
  const std::uint64_t number = leading_number(name, 16).value_or(0);
  return file_name(number) == name ? number : 0;
}

/// Returns the log files from oldest to newest, or an empty list if the directory does not exist.
Result<std::vector<fs::path>> list_files(const fs::path& directory) {
  std::vector<fs::path> files;
  std::error_code error;
  fs::directory_iterator at(directory, error);
  if (error == std::errc::no_such_file_or_directory) return files;
  for (; !error && at != fs::directory_iterator(); at.increment(error)) {
    if (at->path().extension() == ".log") files.push_back(at->path());
  }
  if (error) return fail(Code::io, "cannot list " + directory.string() + ": " + error.message());
  std::ranges::sort(files);
  return files;
}

Result<std::string> read_whole(const fs::path& path) {
  VCP_TRY_ASSIGN(const File file, File::open(path, O_RDONLY));
  VCP_TRY_ASSIGN(const std::uint64_t size, file.size());
  return file.read_at(0, size);
}

}  // namespace

LogRecord::LogRecord(const LogSecret& secret, std::uint64_t number, std::string_view bytes)
    : head(encode_head(secret, number, bytes)),
      contents(bytes),
      padding(zeros(whole_sectors(kHeadBytes + bytes.size()) - kHeadBytes - bytes.size())) {}

std::optional<LogReader::Record> LogReader::next() {
  while (rest_.size() >= kHeadBytes) {
    const std::string_view at = rest_;
    rest_.remove_prefix(std::min(kSectorBytes, rest_.size()));
    // The head has a separate checksum, so that a corrupt or forged length is never trusted.
    const std::string_view head = at.substr(kSumBytes, kHeadBytes - kSumBytes);
    if (!matches(secret_, at.substr(0, kSumBytes), head)) continue;
    const std::uint64_t size = read_u64(head.substr(8));
    if (size > at.size() - kHeadBytes) continue;
    const std::string_view contents = at.substr(kHeadBytes, size);
    if (!is_intact(secret_, head.substr(16), contents)) continue;
    rest_ = at.substr(std::min<std::uint64_t>(whole_sectors(kHeadBytes + size), at.size()));
    return Record{.number = read_u64(head), .contents = contents};
  }
  return std::nullopt;
}

Result<LogEnd> read_log(const fs::path& directory, const LogSecret& secret, std::uint64_t covered,
                        const std::function<Result<>(std::string_view)>& visit) {
  VCP_TRY_ASSIGN(const auto files, list_files(directory));
  LogEnd end{.last = covered};
  for (const fs::path& path : files) {
    // Even a file without a complete record proves that all records before its first were synced.
    end.hole = first_record_of(path) > end.last + 1;
    if (end.hole) return end;
    VCP_TRY_ASSIGN(const std::string bytes, read_whole(path));
    LogReader reader(secret, bytes);
    while (const auto record = reader.next()) {
      if (record->number <= end.last) continue;
      end.hole = record->number > end.last + 1;
      if (end.hole) return end;
      VCP_TRY(visit(record->contents));
      end.last = record->number;
    }
  }
  return end;
}

Result<std::shared_ptr<CommitLog>> CommitLog::begin(fs::path directory, const LogSecret& secret,
                                                    std::uint64_t last) {
  VCP_TRY(remove_path(directory));
  VCP_TRY(make_directory(directory));
  return std::shared_ptr<CommitLog>(new CommitLog(std::move(directory), secret, last));
}

Result<> CommitLog::begin_file() {
  Result<File> file = File::open(directory_ / file_name(last_ + 1),
                                 O_WRONLY | O_CREAT | O_EXCL | O_DSYNC);  // every write is synced
  VCP_TRY(file);
  VCP_TRY(sync_directory(directory_));
  file_ = std::move(*file);
  end_ = zeros_ = 0;
  const MutexLock lock(mutex_);
  files_.push_back(last_ + 1);
  return {};
}

Result<> CommitLog::append(std::string_view contents) {
  if (!file_ || end_ >= kFullFileBytes) {
    VCP_TRY(begin_file());
  }
  const LogRecord record(secret_, last_ + 1, contents);
  const std::uint64_t size = record.head.size() + contents.size() + record.padding.size();
  const std::uint64_t end = end_ + size;
  const std::uint64_t ahead = end > zeros_ && size < kLargeRecordBytes ? kZeroBytes : 0;
  const std::array<std::string_view, 4> parts{record.head, contents, record.padding, zeros(ahead)};
  VCP_TRY(file_->write_at(end_, parts));
  zeros_ = std::max(zeros_, end + ahead);
  end_ = end;
  ++last_;
  return {};
}

Result<> CommitLog::cut(std::uint64_t covered) {
  const MutexLock lock(mutex_);
  while (files_.size() > 1 && files_[1] <= covered + 1) {
    VCP_TRY(remove_path(directory_ / file_name(files_[0])));
    files_.erase(files_.begin());
  }
  return {};
}

}  // namespace vcp::store

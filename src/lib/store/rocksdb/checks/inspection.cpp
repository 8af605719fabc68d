// SPDX-License-Identifier: Apache-2.0
#include "inspection.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <system_error>

#include "log_tail.hpp"
#include "rocksdb/commit_chain.hpp"
#include "rocksdb/commit_record.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

Result<std::uint8_t> read_format(rocksdb::DB& meta) {
  std::string bytes;
  const rocksdb::Status status = meta.Get(rocksdb::ReadOptions(), to_slice(kFormatKey), &bytes);
  if (!status.ok()) return std::unexpected(to_error(status, "the store's format cannot be read"));
  const std::uint8_t format = bytes.empty() ? std::uint8_t{0} : static_cast<std::uint8_t>(bytes[0]);
  if (format >= kOldestFormat && format <= kFormat) return format;
  return fail(Code::conflict, "the store has format " + std::to_string(format) + ", written by " +
                                  (format > kFormat ? "a newer" : "an older") +
                                  " version; this one reads formats " +
                                  std::to_string(kOldestFormat) + " to " + std::to_string(kFormat));
}

/// Reads a value of Table::meta from the table files, ignoring the logs.
Result<std::optional<std::string>> read_meta(rocksdb::DB& meta, std::string_view key) {
  std::string bytes;
  const rocksdb::Status status = meta.Get(rocksdb::ReadOptions(), to_slice(key), &bytes);
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return std::unexpected(to_error(status, "the store cannot be read"));
  return bytes;
}

/// Reads the commit log's secret, if any, and the last log record that the table files cover.
Result<> find_log(rocksdb::DB& meta, Inspection& found) {
  const auto secret = read_meta(meta, kSecretKey);
  const auto applied = read_meta(meta, kAppliedKey);
  VCP_TRY(secret);
  VCP_TRY(applied);
  if (!*secret) return {};
  LogSecret& bytes = found.secret.emplace();
  if ((*secret)->size() != bytes.size() || (*applied && (*applied)->size() != 8)) {
    return fail(Code::corrupt, "the metadata of the store's log cannot be read");
  }
  std::ranges::copy(**secret, bytes.begin());
  if (*applied) found.applied = read_u64(**applied);
  return {};
}

/// Updates `found` with the commits that are in the commit log but not in the table files.
Result<> read_commits(const std::filesystem::path& log, Inspection& found) {
  const Result<LogEnd> end =
      read_log(log, *found.secret, found.applied, [&found](std::string_view contents) -> Result<> {
        VCP_TRY_ASSIGN(const Batch batch, Batch::decode(std::string(contents)));
        if (const auto record = find_commit_record(batch)) found.last = record->number;
        return {};
      });
  VCP_TRY(end);
  found.hole = end->hole;
  return {};
}

}  // namespace

Result<Inspection> inspect(const std::filesystem::path& store, const std::filesystem::path& log,
                           rocksdb::DBOptions options) {
  CommitChain chain;
  options.wal_filter = &chain;
  VCP_TRY_ASSIGN(const std::unique_ptr<rocksdb::DB> meta, open_meta(store, options));
  VCP_TRY_ASSIGN(const std::uint8_t format, read_format(*meta));
  VCP_TRY_ASSIGN(const std::uint64_t stored, stored_commit(*meta));

  Inspection found;
  found.format = format;
  found.stored = found.last = stored;
  found.log = chain.log();
  VCP_TRY(find_log(*meta, found));
  if (found.secret) {
    VCP_TRY(read_commits(log, found));
    return found;
  }
  if (!chain.follows()) return found;
  const bool joins = *chain.follows() <= stored;
  if (joins) found.last = std::max(stored, chain.last());
  found.hole = !joins || chain.broken();
  return found;
}

/// Flushes both values to table files, because they are needed before any log can be read.
Result<> write_format(const Database& database, const LogSecret& secret) {
  const char format = kFormat;
  Batch batch;
  batch.put(Table::meta, kFormatKey, std::string_view(&format, 1));
  batch.put(Table::meta, kSecretKey, {reinterpret_cast<const char*>(secret.data()), secret.size()});
  const Result<> written = apply(database, batch);
  return written ? flush(database) : written;
}

Result<bool> ends_with_torn_record(const std::filesystem::path& store, std::uint64_t log) {
  std::map<std::uint64_t, std::filesystem::path> logs;
  std::error_code error;
  for (std::filesystem::directory_iterator at(store, error), end; !error && at != end;
       at.increment(error)) {
    if (at->path().extension() != ".log") continue;
    const std::uint64_t number = std::strtoull(at->path().filename().c_str(), nullptr, 10);
    if (number >= log) logs.emplace(number, at->path());
  }
  if (error) return fail(Code::io, "cannot list " + store.string() + ": " + error.message());
  bool damaged = false;
  for (const auto& [number, path] : logs) {
    VCP_TRY_ASSIGN(const LogTail tail, read_log_tail(path));
    if (tail.has_later_record || (damaged && tail.end > 0)) return false;
    damaged = damaged || tail.damaged;
  }
  return damaged;
}

Result<std::uint64_t> stored_commit(rocksdb::DB& db) {
  std::string bytes;
  const rocksdb::Status status = db.Get(rocksdb::ReadOptions(), to_slice(kCommitKey), &bytes);
  if (status.IsNotFound()) return 0;
  if (!status.ok()) return std::unexpected(to_error(status, "the last commit cannot be read"));
  const std::optional<CommitRecord> record = decode_commit_record(bytes);
  if (!record) return fail(Code::corrupt, "the record of the last commit cannot be read");
  return record->number;
}

}  // namespace vcp::store

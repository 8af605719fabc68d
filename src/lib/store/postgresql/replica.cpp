// SPDX-License-Identifier: Apache-2.0
#include "replica.hpp"

#include <string>
#include <utility>

#include "rocksdb/checks/inspection.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"
#include "vcp/store/rocksdb.hpp"

namespace vcp::store {
namespace {

// The key of the replica's log position in Table::meta.
constexpr std::string_view kPositionKey = "log_position";
constexpr std::string_view kOwnTermFile = "term";

/// Returns an id that is unique to this boot of this machine.
Result<std::string> boot_id() { return first_line("/proc/sys/kernel/random/boot_id"); }

std::string encode(Position position) {
  std::string bytes;
  append_u64(bytes, position.number);
  append_u64(bytes, position.term);
  return bytes;
}

}  // namespace

bool is_replica_metadata(Table table, std::string_view key) {
  return table == Table::meta && (key == kPositionKey || is_store_metadata(key));
}

// --- Replica

Result<> Replica::open() {
  VCP_TRY_ASSIGN(std::unique_ptr<Backend> opened, open_records());
  records_ = std::move(opened);
  VCP_TRY_ASSIGN(const auto position, records_->get(Table::meta, kPositionKey));
  const bool is_noted = position && position->size() == 16;
  set(is_noted ? Position{.number = read_u64(*position), .term = read_u64(position->substr(8))}
               : Position{});
  return {};
}

Result<> Replica::apply(const Batch& batch, Position position) {
  batch_.clear();
  batch_.append(batch);
  batch_.put(Table::meta, kPositionKey, encode(position));
  Result<> applied = records_->commit(batch_);
  if (applied) set(position);
  return applied;
}

Result<> Replica::clear() {
  records_.reset();
  return reopen_after(remove_records());
}

Result<> Replica::set_aside() {
  records_.reset();
  return reopen_after(move_records());
}

/// Reopens the records even if clearing them failed, because callers keep using the replica.
Result<> Replica::reopen_after(const Result<>& cleared) {
  const Result<> opened = open();
  return cleared ? opened : cleared;
}

void Replica::set(Position position) {
  position_ = position;
  applied_ = position.number;
}

// --- RocksReplica

Result<std::unique_ptr<Replica>> RocksReplica::open(std::filesystem::path directory,
                                                    SetAside set_aside) {
  std::unique_ptr<RocksReplica> replica(
      new RocksReplica(std::move(directory), std::move(set_aside)));
  VCP_TRY(make_directory(replica->directory_));
  Result<> opened = replica->Replica::open();
  if (!opened && opened.error().code == Code::corrupt) {
    spdlog::warn("rebuilding the local copy of the database: {}", opened.error().message);
    opened = replica->clear();
  }
  VCP_TRY(opened);
  return replica;
}

Result<std::unique_ptr<Backend>> RocksReplica::open_records() {
  return open_rocksdb(directory_ / "records", {.is_copy = true});
}

Result<> RocksReplica::remove_records() { return remove_path(directory_ / "records"); }

Result<> RocksReplica::move_records() {
  if (!set_aside_) return remove_records();
  VCP_TRY_ASSIGN(const std::filesystem::path place, set_aside_());
  return rename_durably(directory_ / "records", place);
}

Result<std::uint64_t> RocksReplica::own_term() const {
  const Result<std::string> line = first_line(directory_ / kOwnTermFile);
  const Result<std::string> boot = boot_id();
  VCP_TRY(line);
  VCP_TRY(boot);
  const std::string_view noted = *line;
  const bool counts = !boot->empty() && noted.starts_with(*boot + ' ');
  return counts ? std::strtoull(line->c_str() + boot->size(), nullptr, 10) : 0;
}

Result<> RocksReplica::note_own_term(std::uint64_t term) {
  VCP_TRY_ASSIGN(const std::string boot, boot_id());
  return replace_file(directory_ / kOwnTermFile, boot + ' ' + std::to_string(term) + '\n');
}

}  // namespace vcp::store

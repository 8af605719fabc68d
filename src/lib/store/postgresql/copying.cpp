// SPDX-License-Identifier: Apache-2.0
#include <optional>
#include <string>

#include "replica.hpp"
#include "rocksdb/commit_record.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::store {
namespace {

/// Returns the value to copy. The commit record is rewritten as if one write held all commits.
std::string as_copied(Table table, std::string_view key, std::string_view value) {
  const auto last = table == Table::meta && key == kCommitKey ? decode_commit_record(value)
                                                              : std::optional<CommitRecord>();
  if (!last) return std::string(value);
  return encode(CommitRecord{.number = last->number, .previous = 0});
}

/// Calls `visit(table, key, value)` for each record of a mesh, stopping at the first error.
template <class Visit>
Result<> for_each_record(const Backend& records, Visit visit) {
  for (std::size_t number = 0; number < kTables; ++number) {
    const auto table = static_cast<Table>(number);
    Result<> visited;
    const Result<> scanned = records.scan(
        table, "", "", Order::ascending, [&](std::string_view key, std::string_view value) {
          if (!is_replica_metadata(table, key))
            visited = visit(table, key, as_copied(table, key, value));
          return visited.has_value();
        });
    VCP_TRY(scanned);
    VCP_TRY(visited);
  }
  return {};
}

}  // namespace

Result<Digest> digest_of(const Backend& records) {
  Sha256 hash;
  const Result<> read = for_each_record(
      records, [&hash](Table table, std::string_view key, std::string_view value) -> Result<> {
        std::string sizes;
        append_u64(sizes, static_cast<std::uint64_t>(table));
        append_u64(sizes, key.size());
        append_u64(sizes, value.size());
        hash.update(sizes);
        hash.update(key);
        hash.update(value);
        return {};
      });
  VCP_TRY(read);
  return hash.finish();
}

Result<> copy_records(const Backend& from, Backend& to) {
  Batch batch;
  const Result<> copied = for_each_record(
      from, [&](Table table, std::string_view key, std::string_view value) -> Result<> {
        batch.put(table, key, value);
        if (batch.bytes() < kPieceBytes) return {};
        Result<> committed = to.commit(batch);
        batch.clear();
        return committed;
      });
  return copied ? to.commit(batch) : copied;
}

}  // namespace vcp::store

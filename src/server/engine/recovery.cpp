// SPDX-License-Identifier: Apache-2.0
#include "recovery.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

constexpr std::size_t kLongDescription = 4'096;

constexpr std::string_view kEpochKey = "epoch";
constexpr std::string_view kEndedKey = "ended";

template <class T>
void add(std::vector<T>& records, T record) {
  records.push_back(std::move(record));
}
template <class T>
void add(std::vector<std::shared_ptr<T>>& records, T record) {
  records.push_back(std::make_shared<T>(std::move(record)));
}

/// Appends every record of a table to `records`. Fails at the first damaged record.
template <class T, class Records>
Result<> read_table(const store::Backend& backend, Table table,
                    std::type_identity_t<Result<T> (*)(std::string_view)> decode,
                    Records& records) {
  Result<> damage;
  const auto visit = [&](std::string_view, std::string_view bytes) {
    Result<T> record = decode(bytes);
    if (record) {
      add(records, std::move(*record));
    } else {
      damage = std::unexpected(record.error());
    }
    return record.has_value();
  };
  const Result<> scanned = backend.scan(table, "", "", store::Order::ascending, visit);
  return scanned ? damage : scanned;
}

Result<> read_counters(const store::Backend& backend, RecoveredState& stored) {
  VCP_TRY_ASSIGN(const auto epoch, stored_epoch(backend));
  stored.last_epoch = epoch;
  VCP_TRY_ASSIGN(const auto ended, backend.get(Table::meta, kEndedKey));
  if (ended) {
    VCP_TRY_ASSIGN(const auto counts, decode_counts(*ended));
    stored.ended = counts;
  }
  return {};
}

Result<> read_last_ended(const store::Backend& backend, RecoveredState& stored) {
  return backend.scan(Table::finished, "", "", store::Order::descending,
                      [&stored](std::string_view key, std::string_view) {
                        TaskId id;
                        if (key.size() == id.bytes.size()) {
                          std::ranges::copy(key, id.bytes.begin());
                          stored.last_ended = id;
                        }
                        return false;
                      });
}

}  // namespace

Result<RecoveredState> recover_state(const store::Backend& backend) {
  RecoveredState stored;
  Result<> read = read_table<model::Node>(backend, Table::nodes, decode_node, stored.nodes);
  if (read) read = read_table<model::Set>(backend, Table::sets, decode_set, stored.sets);
  if (read) read = read_table<model::Task>(backend, Table::active, decode_task, stored.active);
  if (read) read = read_table<Token>(backend, Table::tokens, decode_token, stored.tokens);
  if (read) {
    const auto decode = [](std::string_view bytes) {
      Result<Module> module = decode_module(bytes);
      if (module) *module = in_memory(std::move(*module));
      return module;
    };
    read = read_table<Module>(backend, Table::modules, decode, stored.modules);
  }
  if (read) read = read_table<Blob>(backend, Table::blobs, decode_blob, stored.blobs);
  if (read) read = read_table<Circuit>(backend, Table::circuits, decode_circuit, stored.circuits);
  if (read) read = read_counters(backend, stored);
  if (read) read = read_last_ended(backend, stored);
  VCP_TRY(read);
  return stored;
}

Module in_memory(Module module) {
  if (module.description.size() > kLongDescription) std::string().swap(module.description);
  return module;
}

Result<std::optional<Epoch>> stored_epoch(const store::Backend& backend) {
  VCP_TRY_ASSIGN(const auto epoch, backend.get(Table::meta, kEpochKey));
  if (!epoch) return std::nullopt;
  if (epoch->size() != sizeof(Epoch)) {
    return fail(Code::corrupt, "the stored epoch counter is damaged");
  }
  return Epoch{read_u64(*epoch)};
}

void put_epoch(store::Batch& batch, Epoch last) {
  std::string bytes;
  append_u64(bytes, std::to_underlying(last));
  batch.put(Table::meta, kEpochKey, bytes);
}

void put_ended(store::Batch& batch, const EndedCounts& counts) {
  batch.put(Table::meta, kEndedKey, encode(counts));
}

}  // namespace vcp::server

// SPDX-License-Identifier: Apache-2.0
#include "checkpoint_list.hpp"

#include <algorithm>
#include <string_view>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

/// Key prefixes in Table::meta. Both are followed by a task's id, and the first also by an index.
constexpr std::string_view kCheckpointKeys = "state_hash/";
constexpr std::string_view kForgottenListKeys = "deleted_state_hashes/";
constexpr std::string_view kForgottenListKeysEnd = "deleted_state_hashes0";

constexpr std::size_t kCheckpointValueBytes = sizeof(std::uint64_t) + sizeof(Digest::bytes);

/// The size of an entry with its key, rounded up.
constexpr std::uint64_t kCheckpointEntryBytes = 80;

std::string checkpoint_key(std::string_view task, std::uint64_t index) {
  std::string key = std::string(kCheckpointKeys).append(task);
  append_u64(key, index);
  return key;
}

}  // namespace

std::uint64_t checkpoint_list_bytes(const model::Task& task) {
  if (!task.stretches || task.reused) return 0;
  return task.stretches->verified.checks.verified.count * kCheckpointEntryBytes;
}

void put_checkpoints(store::Batch& batch, const TaskId& task, std::uint64_t first,
                     std::span<const Checkpoint> checkpoints) {
  for (const Checkpoint& checkpoint : checkpoints) {
    batch.put(Table::meta, checkpoint_key(task.view(), first++), [&checkpoint](std::string& out) {
      append_u64(out, checkpoint.gas);
      out += checkpoint.hash.view();
    });
  }
}

Result<std::vector<Checkpoint>> read_checkpoints(const store::Backend& backend, const TaskId& task,
                                                 std::uint64_t first, std::uint64_t last) {
  std::vector<Checkpoint> found;
  if (first >= last) return found;
  bool is_damaged = false;
  const auto visit = [&](std::string_view key, std::string_view value) {
    if (key != checkpoint_key(task.view(), first + found.size())) return false;
    is_damaged = value.size() != kCheckpointValueBytes;
    if (is_damaged) return false;
    Checkpoint& checkpoint = found.emplace_back();
    checkpoint.gas = read_u64(value);
    std::ranges::copy(value.substr(sizeof(std::uint64_t)), checkpoint.hash.bytes.begin());
    return true;
  };
  VCP_TRY(backend.scan(Table::meta, checkpoint_key(task.view(), first),
                       checkpoint_key(task.view(), last), store::Order::ascending, visit));
  if (is_damaged) return fail(Code::corrupt, "a stored checkpoint is damaged");
  return found;
}

void forget_checkpoints(store::Batch& batch, const TaskId& task) {
  batch.put(Table::meta, std::string(kForgottenListKeys).append(task.view()), "");
}

Result<bool> erase_forgotten_checkpoints(const store::Backend& backend, store::Batch& batch,
                                         std::size_t most, std::string& reached) {
  std::vector<std::string> marks;
  const auto collect = [&](std::string_view key, std::string_view) {
    marks.emplace_back(key);
    return marks.size() < most;
  };
  VCP_TRY(backend.scan(Table::meta, kForgottenListKeys, kForgottenListKeysEnd,
                       store::Order::ascending, collect));
  std::size_t erased = 0;
  for (const std::string& mark : marks) {
    const std::string_view task = std::string_view(mark).substr(kForgottenListKeys.size());
    const std::string begin = checkpoint_key(task, 0);
    const std::string end = checkpoint_key(task, UINT64_MAX);
    const std::string first = reached > begin && reached < end ? reached : begin;
    const auto erase = [&](std::string_view key, std::string_view) {
      batch.erase(Table::meta, key);
      reached = key;
      return ++erased < most;
    };
    VCP_TRY(backend.scan(Table::meta, first, end, store::Order::ascending, erase));
    if (erased >= most) return true;
    batch.erase(Table::meta, mark);
  }
  return marks.size() >= most;
}

}  // namespace vcp::server

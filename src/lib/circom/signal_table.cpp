// SPDX-License-Identifier: Apache-2.0
#include "signal_table.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <limits>
#include <utility>
#include <vector>

namespace vcp::circom {
namespace {

/// Relative to the shared memory, which holds one number and its header.
constexpr std::uint32_t kTableOffset = 40;
constexpr std::size_t kEntries = 256;
constexpr std::size_t kEntryBytes = 12;
constexpr std::uint32_t kCounterOffset = kTableOffset + 5120;  // count of values not yet set

template <class Integer>
Integer read_integer(const char* from) {
  Integer value = 0;
  std::memcpy(&value, from, sizeof value);
  return value;
}

}  // namespace

std::optional<SignalTable> SignalTable::read(wasm::Session& session, std::uint32_t shared_memory) {
  std::array<char, kEntries * kEntryBytes> entries{};
  std::array<char, sizeof(std::uint32_t)> counter{};
  if (!session.read(shared_memory + kTableOffset, entries) ||
      !session.read(shared_memory + kCounterOffset, counter)) {
    return std::nullopt;
  }
  std::vector<std::pair<std::uint32_t, std::uint64_t>> signals;  // position, hash
  for (std::size_t i = 0; i < kEntries; ++i) {
    const char* const entry = &entries[i * kEntryBytes];
    const auto position = read_integer<std::uint32_t>(entry + sizeof(std::uint64_t));
    if (position != 0) signals.emplace_back(position, read_integer<std::uint64_t>(entry));
  }
  std::ranges::sort(signals);

  SignalTable table;
  const auto values = read_integer<std::uint32_t>(counter.data());
  table.values_ = static_cast<std::int32_t>(
      std::min<std::uint32_t>(values, std::numeric_limits<std::int32_t>::max()));
  if (signals.empty()) return table;
  const std::uint32_t end = signals.front().first + values;
  for (std::size_t i = 0; i < signals.size(); ++i) {
    const std::uint32_t next = i + 1 < signals.size() ? signals[i + 1].first : end;
    table.sizes_.emplace(signals[i].second, static_cast<std::int32_t>(next - signals[i].first));
  }
  return table;
}

std::int32_t SignalTable::size(std::uint64_t name_hash) const {
  const auto found = sizes_.find(name_hash);
  return found == sizes_.end() ? -1 : found->second;
}

}  // namespace vcp::circom

// SPDX-License-Identifier: Apache-2.0
#include "write_buffer.hpp"

#include <iterator>
#include <utility>

namespace vcp::store {
namespace {

/// The approximate size of an index node.
constexpr std::size_t kBytesPerWrite = 96;

}  // namespace

WriteBuffer::WriteBuffer() {
  while (tables_.size() < kTables) tables_.emplace_back(&memory_);
}

void WriteBuffer::add(const Batch& batch) {
  if (batch.empty()) return;
  batches_.push_back(batch);
  batches_.back().for_each([this, number = batches_.size()](const Batch::Write& write) {
    auto& [versions, hint] = tables_[std::to_underlying(write.table)];
    const auto at = versions.try_emplace(hint, write.key);
    hint = at == std::prev(versions.end()) ? versions.end() : std::next(at);
    Version& newest = at->second;
    if (newest.batch != 0) {
      newest.older = std::pmr::polymorphic_allocator<>(&memory_).new_object<Version>(newest);
    }
    newest.value = write.erase ? std::nullopt : std::optional(write.value);
    newest.batch = number;
  });
  bytes_ += batch.bytes() + batch.size() * kBytesPerWrite;
}

std::optional<WriteBuffer::Entry> WriteBuffer::find(Table table, std::string_view key) const {
  const Versions& versions = tables_[std::to_underlying(table)].versions;
  const auto found = versions.find(key);
  if (found == versions.end()) return std::nullopt;
  return Entry{found->first, found->second.value};
}

WriteBuffer::Cursor::Cursor(const WriteBuffer& buffer, Table table, std::string_view first,
                            std::string_view last, Order order)
    : versions_(buffer.tables_[std::to_underlying(table)].versions),
      batches_(buffer.batches_.size()),
      order_(order),
      at_(versions_.end()),
      final_(versions_.end()) {
  if (!last.empty() && last <= first) return;
  const auto begin = versions_.lower_bound(first);
  const auto end = last.empty() ? versions_.end() : versions_.lower_bound(last);
  if (begin == end) return;
  at_ = order == Order::ascending ? begin : std::prev(end);
  final_ = order == Order::ascending ? std::prev(end) : begin;
}

std::optional<WriteBuffer::Entry> WriteBuffer::Cursor::next() {
  while (at_ != versions_.end()) {
    const auto& [key, newest] = *at_;
    at_ = at_ == final_ ? versions_.end() : std::next(at_, order_ == Order::ascending ? 1 : -1);
    const Version* version = &newest;
    while (version != nullptr && version->batch > batches_) version = version->older;
    if (version != nullptr) return Entry{key, version->value};
  }
  return std::nullopt;
}

}  // namespace vcp::store

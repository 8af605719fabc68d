// SPDX-License-Identifier: Apache-2.0
#include "storage.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <string>

#include "vcp/base/try.hpp"
#include "vcp/wasm/files.hpp"

namespace vcp::wasm {
namespace {

constexpr std::array<char, Storage::kBlockBytes> kZeros{};

}  // namespace

Result<std::uint32_t> Storage::take_block() {
  if (discarded_.empty() && free_.empty()) return blocks_++;
  if (!free_.empty()) VCP_TRY(clear(free_.back() * kBlockBytes, kBlockBytes));
  std::vector<std::uint32_t>& unused = free_.empty() ? discarded_ : free_;
  const std::uint32_t block = unused.back();
  unused.pop_back();
  return block;
}

Result<> Storage::read(std::uint64_t offset, std::span<char> out) const {
  const std::size_t stored = std::min<std::uint64_t>(out.size(), end_ - std::min(offset, end_));
  std::ranges::fill(out.subspan(stored), '\0');
  return file_->read_at(offset, out.first(stored));
}

Result<> Storage::write(std::uint64_t offset, std::string_view bytes) {
  VCP_TRY(file_->write_at(offset, bytes));
  end_ = std::max<std::uint64_t>(end_, offset + bytes.size());
  return {};
}

Result<> Storage::clear(std::uint64_t offset, std::uint64_t size) {
  if (punch_hole(offset, size)) return {};
  return write(offset, std::string_view(kZeros.data(), size));
}

bool Storage::punch_hole(std::uint64_t offset, std::uint64_t size) {
  can_punch_holes_ = can_punch_holes_ && file_->punch_hole(offset, size);
  return can_punch_holes_;
}

std::uint64_t Storage::disk_unit() {
  constexpr std::uint64_t kPageBytes = 4'096;
  return punch_hole(blocks_ * kBlockBytes, kBlockBytes) ? kPageBytes : kBlockBytes;
}

void Storage::discard_free_blocks() {
  if (!can_punch_holes_) return;
  std::ranges::sort(free_);
  for (auto first = free_.begin(); first != free_.end();) {
    const auto has_gap = [](std::uint32_t block, std::uint32_t next) { return block + 1 != next; };
    auto last = std::adjacent_find(first, free_.end(), has_gap);
    if (last == free_.end()) --last;
    if (!punch_hole(*first * kBlockBytes, (*last - *first + 1) * kBlockBytes)) return;
    first = last + 1;
  }
  // Blocks are taken from the back, so this order keeps a new file contiguous.
  discarded_.insert(discarded_.end(), free_.rbegin(), free_.rend());
  free_.clear();
}

StoredFile::~StoredFile() { free_blocks_from(0); }

Result<std::size_t> StoredFile::read(std::uint64_t offset, std::span<char> out) const {
  if (offset >= size_) return 0;
  out = out.first(std::min<std::uint64_t>(out.size(), size_ - offset));
  for (std::size_t done = 0; done < out.size();) {
    const std::uint64_t index = (offset + done) / Storage::kBlockBytes;
    const std::uint64_t within = (offset + done) % Storage::kBlockBytes;
    const auto part = out.subspan(
        done, std::min<std::uint64_t>(out.size() - done, Storage::kBlockBytes - within));
    const auto block = blocks_.find(index);
    if (block == blocks_.end()) {
      std::ranges::fill(part, '\0');
    } else {
      VCP_TRY(storage_->read(block->second * Storage::kBlockBytes + within, part));
    }
    done += part.size();
  }
  return out.size();
}

Result<> StoredFile::write(std::uint64_t offset, std::string_view bytes) {
  // Only a write takes disk space, so deleted contents can stay until then, but no longer.
  storage_->discard_free_blocks();
  while (!bytes.empty()) {
    const std::uint64_t index = offset / Storage::kBlockBytes;
    const std::uint64_t within = offset % Storage::kBlockBytes;
    const std::string_view part = bytes.substr(0, Storage::kBlockBytes - within);
    if (!blocks_.contains(index)) {
      VCP_TRY_ASSIGN(const auto block, storage_->take_block());
      blocks_[index] = block;
    }
    leaves_.erase(index);
    VCP_TRY(storage_->write(blocks_[index] * Storage::kBlockBytes + within, part));
    offset += part.size();
    size_ = std::max(size_, offset);
    bytes.remove_prefix(part.size());
  }
  return {};
}

Result<> StoredFile::resize(std::uint64_t size) {
  const std::uint64_t kept = (size + Storage::kBlockBytes - 1) / Storage::kBlockBytes;
  free_blocks_from(kept);
  // Zero the truncated part of the last block, or it would reappear if the file grew again.
  const std::uint64_t within = size % Storage::kBlockBytes;
  if (size < size_ && within != 0 && blocks_.contains(kept - 1)) {
    leaves_.erase(kept - 1);
    VCP_TRY(storage_->clear(blocks_[kept - 1] * Storage::kBlockBytes + within,
                            Storage::kBlockBytes - within));
  }
  size_ = size;
  return {};
}

std::vector<std::uint64_t> StoredFile::written_blocks() const {
  std::vector<std::uint64_t> numbers;
  numbers.reserve(blocks_.size());
  for (const auto& [number, block] : blocks_) numbers.push_back(number);
  return numbers;
}

Result<Leaf> StoredFile::leaf(std::uint64_t number) {
  if (const auto known = leaves_.find(number); known != leaves_.end()) return known->second;
  const std::uint64_t offset = number * kLeafBytes;
  std::string block(static_cast<std::size_t>(std::min<std::uint64_t>(kLeafBytes, size_ - offset)),
                    '\0');
  VCP_TRY(read(offset, block));
  return leaves_[number] = leaf_of(number, block);
}

Result<> StoredFile::write_leaf(const Leaf& leaf, std::string_view bytes) {
  VCP_TRY(write(leaf.offset(), bytes));
  leaves_[leaf.number] = leaf;
  return {};
}

void StoredFile::free_blocks_from(std::uint64_t index) {
  leaves_.erase(leaves_.lower_bound(index), leaves_.end());
  while (!blocks_.empty() && blocks_.rbegin()->first >= index) {
    storage_->free_.push_back(blocks_.extract(std::prev(blocks_.end())).mapped());
  }
}

std::uint64_t OutputFiles::size(std::size_t index) const { return files_[index].content->size(); }

Result<std::size_t> OutputFiles::read(std::size_t index, std::uint64_t offset,
                                      std::span<char> out) const {
  return files_[index].content->read(offset, out);
}

}  // namespace vcp::wasm

// SPDX-License-Identifier: Apache-2.0
#include "writable_file.hpp"

#include <algorithm>
#include <utility>

#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

/// The unit of copying. It decides when scratch space is full, so it must never change.
constexpr std::uint64_t kCopiedBytes = std::uint64_t{64} << 10;
static_assert(kCopiedBytes == kLeafBytes, "a state has one flag for each leaf of an original");

}  // namespace

WritableFile::WritableFile(std::shared_ptr<FileSpace> space, Area area, std::string_view original)
    : space_(std::move(space)),
      stored_(std::make_shared<StoredFile>(space_->storage)),
      original_(original),
      is_copied_((original.size() + kCopiedBytes - 1) / kCopiedBytes),
      size_(original.size()),
      shared_bytes_(original.size()) {
  add_name(area);
}

WritableFile::~WritableFile() {
  names_ = {};
  recount();
}

void WritableFile::add_name(Area area) {
  ++names_[area];
  recount();
}

void WritableFile::remove_name(Area area) {
  // A deleted file occupies the disk for as long as it is open.
  if (names_.output + names_.scratch == 1) return;
  --names_[area];
  recount();
}

std::uint64_t WritableFile::freed_with_scratch_name(bool is_open) const {
  const bool still_counts = names_.scratch > 1 || (is_open && names_.output == 0);
  return still_counts ? 0 : counted_.scratch;
}

Result<std::size_t> WritableFile::read(std::uint64_t offset, std::span<char> out) const {
  if (offset >= size_) return 0;
  out = out.first(std::min<std::uint64_t>(out.size(), size_ - offset));
  for (std::span<char> left = out; !left.empty();) {
    const std::uint64_t within = offset % kCopiedBytes;
    const auto part = left.first(std::min<std::uint64_t>(left.size(), kCopiedBytes - within));
    const std::string_view shared = shared_part(offset / kCopiedBytes);
    VCP_TRY_ASSIGN(const std::size_t count,
                   within < shared.size()
                       ? Result<std::size_t>(shared.copy(part.data(), part.size(), within))
                       : stored_->read(offset, part));
    std::ranges::fill(part.subspan(count), '\0');
    offset += part.size();
    left = left.subspan(part.size());
  }
  return out.size();
}

std::uint64_t WritableFile::fitting(std::uint64_t offset, std::uint64_t count,
                                    std::uint64_t room) const {
  std::uint64_t end = offset + count;
  for (std::uint64_t block = offset / kCopiedBytes; block * kCopiedBytes < end; ++block) {
    const std::uint64_t copied = shared_part(block).size();
    if (copied > room) {
      end = block * kCopiedBytes;
    } else {
      room -= copied;
    }
  }
  end = std::min(end, size_ + room);
  return end > offset ? end - offset : 0;
}

Result<> WritableFile::write(std::uint64_t offset, std::string_view bytes) {
  VCP_TRY(copy_blocks(offset, offset + bytes.size()));
  VCP_TRY(stored_->write(offset, bytes));
  size_ = std::max<std::uint64_t>(size_, offset + bytes.size());
  recount();
  return {};
}

Result<> WritableFile::resize(std::uint64_t size) {
  VCP_TRY(stored_->resize(size));
  if (size < original_.size()) cut_original(size);
  size_ = size;
  recount();
  return {};
}

Result<std::shared_ptr<const StoredFile>> WritableFile::detach() {
  VCP_TRY(copy_blocks(0, original_.size()));
  VCP_TRY(resize(size_));
  return stored_;
}

void WritableFile::resume(std::uint64_t size, std::vector<bool> is_copied) {
  is_copied_ = std::move(is_copied);
  shared_bytes_ = 0;
  for (std::size_t block = 0; block < is_copied_.size(); ++block) {
    shared_bytes_ += shared_part(block).size();
  }
  size_ = size;
  recount();
}

std::string_view WritableFile::shared_part(std::uint64_t block) const {
  const std::uint64_t offset = block * kCopiedBytes;
  if (offset >= original_.size() || is_copied_[block]) return {};
  return original_.substr(offset, kCopiedBytes);
}

/// Copies the shared blocks that overlap the bytes from `offset` to `end`.
Result<> WritableFile::copy_blocks(std::uint64_t offset, std::uint64_t end) {
  for (std::uint64_t block = offset / kCopiedBytes; block * kCopiedBytes < end; ++block) {
    const std::string_view shared = shared_part(block);
    if (shared.empty()) continue;
    VCP_TRY(stored_->write(block * kCopiedBytes, shared));
    is_copied_[block] = true;
    shared_bytes_ -= shared.size();
  }
  return {};
}

/// Forgets the original bytes beyond `size`, which would otherwise reappear if the file grew again.
void WritableFile::cut_original(std::uint64_t size) {
  const std::uint64_t last = size / kCopiedBytes;
  for (std::uint64_t block = last; block * kCopiedBytes < original_.size(); ++block) {
    shared_bytes_ -= shared_part(block).size();
  }
  original_ = original_.substr(0, size);
  shared_bytes_ += shared_part(last).size();
}

void WritableFile::recount() {
  const PerArea now{.output = counts_in(Area::output) ? size_ : 0,
                    .scratch = counts_in(Area::scratch) ? size_ - shared_bytes_ : 0};
  space_->used.output += now.output - counted_.output;
  space_->used.scratch += now.scratch - counted_.scratch;
  const auto on_disk = [unit = space_->disk_unit](std::uint64_t bytes) {
    return (bytes + unit - 1) / unit * unit;
  };
  space_->scratch_disk_bytes += on_disk(now.scratch) - on_disk(counted_.scratch);
  counted_ = now;
}

}  // namespace vcp::wasm

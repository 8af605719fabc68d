// SPDX-License-Identifier: Apache-2.0
#include "storage.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>

#include "vcp/base/try.hpp"
#include "vcp/wasm/files.hpp"

namespace vcp::wasm {
namespace {

constexpr std::array<char, Storage::kBlockBytes> kZeros{};

}  // namespace

Result<std::shared_ptr<Storage>> Storage::create(const std::filesystem::path& directory) {
  static std::atomic<std::uint64_t> created = 0;
  const std::filesystem::path path =
      directory / fmt::format(".written-{}-{}-{}", ::getpid(), ++created,
                              std::chrono::steady_clock::now().time_since_epoch().count());
  VCP_TRY_ASSIGN(auto file, File::open(path, O_RDWR | O_CREAT | O_EXCL));
  ::unlink(path.c_str());
  return std::shared_ptr<Storage>(new Storage(std::move(file)));
}

Result<std::uint32_t> Storage::take_block() {
  const bool used = !free_.empty();
  const std::uint32_t block = used ? free_.back() : blocks_;
  // For a new block, writing the last byte is enough: the hole before it reads as zeros.
  const std::size_t size = used ? kBlockBytes : 1;
  VCP_TRY(file_.write_at((block + std::uint64_t{1}) * kBlockBytes - size,
                         std::string_view(kZeros.data(), size)));
  used ? free_.pop_back() : void(++blocks_);
  return block;
}

void Storage::discard_free_blocks() {
  std::ranges::sort(free_);
  for (auto first = free_.begin(); first != free_.end();) {
    const auto has_gap = [](std::uint32_t block, std::uint32_t next) { return block + 1 != next; };
    auto last = std::adjacent_find(first, free_.end(), has_gap);
    if (last == free_.end()) --last;
    if (!file_.punch_hole(*first * kBlockBytes, (*last - *first + 1) * kBlockBytes)) return;
    first = last + 1;
  }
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
    const std::uint32_t block = index < blocks_.size() ? blocks_[index] : kHole;
    if (block == kHole) {
      std::ranges::fill(part, '\0');
    } else {
      VCP_TRY(storage_->file_.read_at(block * Storage::kBlockBytes + within, part));
    }
    done += part.size();
  }
  return out.size();
}

Result<> StoredFile::write(std::uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const std::uint64_t index = offset / Storage::kBlockBytes;
    const std::uint64_t within = offset % Storage::kBlockBytes;
    const std::string_view part = bytes.substr(0, Storage::kBlockBytes - within);
    if (index >= blocks_.size()) blocks_.resize(index + 1, kHole);
    if (blocks_[index] == kHole) {
      VCP_TRY_ASSIGN(const auto block, storage_->take_block());
      blocks_[index] = block;
    }
    VCP_TRY(storage_->file_.write_at(blocks_[index] * Storage::kBlockBytes + within, part));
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
  if (size < size_ && within != 0 && blocks_.size() == kept && blocks_.back() != kHole) {
    const std::string_view zeros(kZeros.data(), Storage::kBlockBytes - within);
    VCP_TRY(storage_->file_.write_at(blocks_.back() * Storage::kBlockBytes + within, zeros));
  }
  size_ = size;
  return {};
}

void StoredFile::free_blocks_from(std::uint64_t index) {
  while (blocks_.size() > index) {
    if (blocks_.back() != kHole) storage_->free_.push_back(blocks_.back());
    blocks_.pop_back();
  }
}

std::uint64_t OutputFiles::size(std::size_t index) const { return files_[index].content->size(); }

Result<std::size_t> OutputFiles::read(std::size_t index, std::uint64_t offset,
                                      std::span<char> out) const {
  return files_[index].content->read(offset, out);
}

}  // namespace vcp::wasm

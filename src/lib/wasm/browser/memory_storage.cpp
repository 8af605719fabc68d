// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <map>

#include "files/storage.hpp"

namespace vcp::wasm {
namespace {

/// A sparse file in the core's memory.
class MemoryFile final : public BackingFile {
 public:
  [[nodiscard]] Result<> read_at(std::uint64_t offset, std::span<char> out) const override {
    for_each_part(offset, out.size(),
                  [&](std::uint64_t page, std::size_t within, std::size_t size) {
                    const auto found = pages_.find(page);
                    if (found == pages_.end()) {
                      std::ranges::fill(out.first(size), '\0');
                    } else {
                      std::copy_n(found->second.begin() + within, size, out.begin());
                    }
                    out = out.subspan(size);
                  });
    return {};
  }

  Result<> write_at(std::uint64_t offset, std::string_view bytes) override {
    for_each_part(offset, bytes.size(),
                  [&](std::uint64_t page, std::size_t within, std::size_t size) {
                    bytes.remove_prefix(bytes.copy(pages_[page].data() + within, size));
                  });
    return {};
  }

  bool punch_hole(std::uint64_t offset, std::uint64_t length) override {
    for_each_part(offset, length, [this](std::uint64_t page, std::size_t within, std::size_t size) {
      if (size == kBytes) {
        pages_.erase(page);
      } else if (const auto found = pages_.find(page); found != pages_.end()) {
        std::fill_n(found->second.begin() + within, size, '\0');
      }
    });
    return true;
  }

 private:
  static constexpr std::size_t kBytes = 4'096;  // per page

  /// Cuts a range at the ends of pages.
  static void for_each_part(std::uint64_t offset, std::uint64_t length, const auto& visit) {
    for (const std::uint64_t end = offset + length; offset < end;) {
      const auto within = static_cast<std::size_t>(offset % kBytes);
      const auto size =
          static_cast<std::size_t>(std::min<std::uint64_t>(kBytes - within, end - offset));
      visit(offset / kBytes, within, size);
      offset += size;
    }
  }

  std::map<std::uint64_t, std::array<char, kBytes>> pages_;
};

}  // namespace

Result<std::shared_ptr<Storage>> Storage::create(const std::filesystem::path&) {
  return std::shared_ptr<Storage>(new Storage(std::make_unique<MemoryFile>()));
}

}  // namespace vcp::wasm

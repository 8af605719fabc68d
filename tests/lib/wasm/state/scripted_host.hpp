// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "state/host_state.hpp"
#include "vcp/base/check.hpp"
#include "wasi/wasi.hpp"

namespace vcp::wasm {

/// Returns one of eight invocations with input files, which differ in what is writable.
inline Invocation scripted_invocation(unsigned kind) {
  static const std::string large(150'000, 'i');
  static const std::array<InputFile, 6> files{{{"a/b/c", "deep"},
                                               {"a/f", large},
                                               {"f", "top"},
                                               {"out/a/f", "given"},
                                               {"out/f", large},
                                               {"tmp/a/b/c", ""}}};
  const std::filesystem::path storage = std::filesystem::temp_directory_path();
  Invocation invocation{.files = files, .dev_null = true};
  if ((kind & 1) != 0) invocation.scratch = {.storage = storage, .bytes = 300'000};
  if ((kind & 6) != 0) {
    invocation.output_directory = {
        .storage = storage, .bytes = 8'000'000, .inputs_writable = (kind & 2) != 0};
  }
  return invocation;
}

/// A call without a program. Any bytes are a script of WASI calls for it, four bytes for each.
class ScriptedHost final : public Call {
 public:
  static constexpr std::size_t kStepBytes = 4;

  explicit ScriptedHost(const Invocation& call) : Call(call) { open_tree(*this); }

  /// Returns all that a program would have seen, and the gas that it would have paid.
  std::string play(std::string_view script) {
    std::string seen;
    for (; script.size() >= kStepBytes && !stopped(); script.remove_prefix(kStepBytes)) {
      const auto byte = [script](std::size_t at) { return static_cast<std::uint8_t>(script[at]); };
      gas_ = 0;
      memory_.assign(kBuffer + kBufferBytes, '\0');
      wasi.clock.tick();
      const wasi::Errno error = step(byte(0), byte(1), byte(2), byte(3));
      seen +=
          std::to_string(std::to_underlying(error)) + ' ' + std::to_string(gas_) + ' ' + memory_;
    }
    return seen;
  }

  /// Restores host bytes, with the sizes and contents of the writable files of `other`.
  [[nodiscard]] bool restore(std::string_view bytes, const HostState& other) {
    std::vector<StatePart> parts;
    for (WritableFile* file : other.files) {
      parts.push_back({.size = file->size()});
      for (const std::uint64_t number : file->stored().written_blocks()) {
        const Leaf leaf = file->stored().leaf(number).value();
        if (leaf.size > 0) parts.back().leaves.push_back(leaf);
      }
    }
    const auto files = restore_host(*this, bytes, parts);
    for (std::size_t i = 0; files && i < parts.size(); ++i) {
      for (const Leaf& leaf : parts[i].leaves) {
        std::string content(leaf.size, '\0');
        VCP_CHECK(other.files[i]->stored().read(leaf.offset(), content).has_value());
        VCP_CHECK(leaf_of(leaf.number, content).hash == leaf.hash);
        VCP_CHECK((*files)[i]->stored().write_leaf(leaf, content).has_value());
      }
    }
    return files.has_value();
  }

  void check_time() override {}
  std::uint64_t& gas_used() override { return gas_; }
  [[nodiscard]] bool in_memory(std::uint32_t pointer, std::uint64_t size) const override {
    return pointer + size <= memory_.size();
  }
  [[nodiscard]] std::string_view read(std::uint32_t pointer, std::uint32_t size) const override {
    return std::string_view(memory_).substr(pointer, size);
  }
  void write(std::uint32_t pointer, std::string_view bytes) const override {
    memory_.replace(pointer, bytes.size(), bytes);
  }
  [[nodiscard]] std::span<char> buffer_for(std::uint32_t pointer,
                                           std::uint32_t size) const override {
    return std::span(memory_).subspan(pointer, size);
  }

 private:
  // Addresses in the memory.
  static constexpr std::uint32_t kResult = 0;
  static constexpr std::uint32_t kVector = 8;
  static constexpr std::uint32_t kFirst = 16;
  static constexpr std::uint32_t kSecond = 32;
  static constexpr std::uint32_t kBuffer = 48;
  static constexpr std::uint32_t kBufferBytes = 160;

  /// Stores one of a few paths, and returns its size.
  std::uint32_t path(std::uint32_t at, unsigned choice) const {
    constexpr std::array<std::string_view, 4> kFolders{"", "out/", "tmp/", "out/"};
    constexpr std::array<std::string_view, 12> kNames{
        "a", "b", "f", "g", "a/b", "a/f", ".", "b/a", "b/f", "a/b/c", "dev", "dev/null"};
    const std::string text = std::string(kFolders[choice % 4]).append(kNames[choice / 4 % 12]);
    write(at, text);
    return static_cast<std::uint32_t>(text.size());
  }

  wasi::Errno step(unsigned action, unsigned x, unsigned y, unsigned z) {
    const std::uint32_t fd = 4 + x % 6;
    const std::uint32_t at = x % 8 == 0 ? 4 + x / 8 % 6 : 3;
    const std::uint32_t first = path(kFirst, y);
    const std::uint32_t second = path(kSecond, z);
    const std::uint64_t offset = std::uint64_t{y} * y * 3;
    VCP_CHECK(wasi::store(*this, kVector, wasi::IoVector{kBuffer, z % kBufferBytes}));
    switch (action % 19) {
      case 0:
      case 1:  // for writing, and perhaps to create or truncate
        return wasi::path_open(*this, at, 1, kFirst, first, z & 9, 66, 0, z >> 7, kResult);
      case 2:
      case 3:
        return wasi::path_open(*this, at, z & 1, kFirst, first, 0, 2, 0, 0, kResult);
      case 4:
        return wasi::fd_close(*this, fd);
      case 5:
        return wasi::path_create_directory(*this, at, kFirst, first);
      case 6:
        return wasi::path_remove_directory(*this, at, kFirst, first);
      case 7:
        return wasi::path_unlink_file(*this, at, kFirst, first);
      case 8:
        return wasi::path_rename(*this, at, kFirst, first, 3, kSecond, second);
      case 9:
        return wasi::path_link(*this, at, 0, kFirst, first, 3, kSecond, second);
      case 10:
        return wasi::path_symlink(*this, kSecond, second, at, kFirst, first);
      case 11:
        return wasi::path_filestat_get(*this, at, z & 1, kFirst, first, kBuffer);
      case 12:
        return wasi::fd_filestat_get(*this, fd, kBuffer);
      case 13:
        return wasi::fd_readdir(*this, fd, kBuffer, kBufferBytes, z % 2 * 25, kResult);
      case 14:
        return wasi::fd_filestat_set_size(*this, fd, offset);
      case 15:
        return wasi::fd_seek(*this, fd, offset, 0, kResult);
      case 16:
        return wasi::fd_read(*this, fd, kVector, 1, kResult);
      default:
        (void)wasi::random_get(*this, kBuffer, y % kBufferBytes);
        return wasi::fd_write(*this, fd, kVector, 1, kResult);
    }
  }

  std::uint64_t gas_ = 0;
  mutable std::string memory_;
};

}  // namespace vcp::wasm

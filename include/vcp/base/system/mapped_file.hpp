// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string_view>
#include <utility>

#include "vcp/base/result.hpp"

namespace vcp {

/// A memory-mapped file. Truncating the file while it is mapped can kill this process.
class MappedFile {
 public:
  /// Maps a file. Fails with `io` if it cannot be read, or `invalid` if it is not a regular file.
  /// `flags` are passed on to open(2). The bytes remain readable after the file has been removed.
  [[nodiscard]] static Result<MappedFile> open(const std::filesystem::path& path, int flags = 0);

  MappedFile(MappedFile&& other) noexcept : bytes_(std::exchange(other.bytes_, {})) {}
  MappedFile& operator=(MappedFile&& other) noexcept {
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~MappedFile();

  [[nodiscard]] std::string_view bytes() const { return bytes_; }

 private:
  explicit MappedFile(std::string_view bytes) : bytes_(bytes) {}

  std::string_view bytes_;
};

}  // namespace vcp

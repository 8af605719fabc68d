// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/base/system/file.hpp"

namespace vcp::rest {

/// A queue of bytes that starts in memory and overflows into an unnamed temporary file. The file is
/// limited to 1 GiB, and its space is reclaimed only when the queue becomes empty.
class Spool {
 public:
  explicit Spool(std::filesystem::path directory) : directory_(std::move(directory)) {}

  /// Appends bytes to the queue. Fails with `no_space` if the file is full.
  [[nodiscard]] Result<> push(std::string_view bytes);

  /// Removes and returns some of the oldest bytes. Returns an empty string if the queue is empty.
  [[nodiscard]] Result<std::string> pop();

  [[nodiscard]] bool empty() const { return memory_.empty() && file_size() == 0; }

 private:
  static constexpr std::size_t kMaxMemory = std::size_t{4} << 20;
  static constexpr std::uint64_t kMaxFile = std::uint64_t{1} << 30;
  static constexpr std::size_t kPart = std::size_t{256} << 10;

  [[nodiscard]] std::uint64_t file_size() const { return written_ - read_; }
  [[nodiscard]] Result<> push_to_file(std::string_view bytes);

  std::filesystem::path directory_;
  std::string memory_;  ///< precedes the bytes in the file
  std::optional<File> file_;
  std::uint64_t read_ = 0;
  std::uint64_t written_ = 0;
};

}  // namespace vcp::rest

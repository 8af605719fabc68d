// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/result.hpp"

// The container format of circom's and snarkjs' binary files (iden3 binfile): a four-byte magic, a
// u32 version and a u32 section count, then the sections in any order. A section is a u32 id, a u64
// size and its bytes. All numbers are little-endian.

namespace vcp::zk {

/// The sections of a file, as views into its bytes.
class BinFile {
 public:
  /// Parses the container. Fails with `invalid` on a wrong magic or version, a truncated or
  /// duplicate section, or trailing bytes.
  [[nodiscard]] static Result<BinFile> parse(std::string_view bytes, std::string_view magic,
                                             std::uint32_t version);

  /// Returns the section with this id, or fails with `invalid` if there is none.
  [[nodiscard]] Result<std::string_view> section(std::uint32_t id) const;

  /// Fails with `invalid` if the file has a section that is not in `known`, because an unknown
  /// section could change the meaning of the others.
  [[nodiscard]] Result<> expect_only(std::initializer_list<std::uint32_t> known) const;

 private:
  std::vector<std::pair<std::uint32_t, std::string_view>> sections_;
};

/// Reads little-endian numbers in sequence. After the first error, all reads return zero, so
/// callers only need to check finish() at the end.
class ByteReader {
 public:
  /// `name` identifies the bytes in error messages.
  ByteReader(std::string_view bytes, std::string name) : rest_(bytes), name_(std::move(name)) {}

  std::uint32_t u32();
  std::uint64_t u64();
  /// Returns the next `size` bytes. If too few remain, records an error and returns an empty view.
  std::string_view take(std::size_t size);

  [[nodiscard]] std::size_t remaining() const { return rest_.size(); }
  [[nodiscard]] bool failed() const { return !error_.empty(); }

  /// Records `message` as the error unless `holds` is true. Returns `holds`.
  bool expect(bool holds, std::string_view message);

  /// Fails with `invalid` if an error was recorded or unread bytes remain.
  [[nodiscard]] Result<> finish() const;

 private:
  std::string_view rest_;
  std::string name_;
  std::string error_;
};

/// Builds a file from `sections`, each given as an id and its bytes.
[[nodiscard]] std::string to_binfile(
    std::string_view magic, std::uint32_t version,
    const std::vector<std::pair<std::uint32_t, std::string_view>>& sections);

/// Returns the low `size` bytes of `value` in little-endian order.
[[nodiscard]] std::string little_endian(std::uint64_t value, std::size_t size = 4);

}  // namespace vcp::zk

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/base/time.hpp"

/// Streaming support for `ustar` archives (POSIX.1-1988). A seal at the end lets the receiver
/// verify that an archive is complete. Sizes of 8 GiB or more use the GNU encoding, which every tar
/// implementation can read.
namespace vcp::tar {

inline constexpr std::size_t kBlockBytes = 512;

/// Returns the header of a file, or of a folder if the name ends with a slash. By default, only the
/// owner has access. A name longer than 100 bytes gets an additional pax header (POSIX.1-2001).
[[nodiscard]] std::string header(std::string_view name, std::uint64_t size, Time modified,
                                 std::uint32_t mode = 0600);

/// The entry that a header describes.
struct Entry {
  bool is_file = false;  ///< if false, the entry is a folder, or metadata for the next entry
  std::uint64_t size = 0;
};

/// Parses a header. Returns nullopt for any other block, such as the zero blocks at the end.
[[nodiscard]] std::optional<Entry> read_header(std::string_view block);

/// The number of zero bytes that end an unsealed archive.
inline constexpr std::size_t kEndBytes = 2 * kBlockBytes;

/// Returns the number of zero bytes that follow a file of `size` bytes.
[[nodiscard]] constexpr std::size_t padding(std::uint64_t size) {
  return (kBlockBytes - size % kBlockBytes) % kBlockBytes;
}

/// The size of a seal: a small file, followed by the zeros that end every archive.
inline constexpr std::size_t kSealBytes = 4 * kBlockBytes;

/// Returns the seal that ends an archive: a file called `backup.sha256`. It contains the SHA-256 of
/// all preceding bytes in the format of `sha256sum --check`, followed by `remark` (at most 400
/// bytes) as a comment.
[[nodiscard]] std::string seal(const Digest& before, std::string_view remark, Time modified);

/// Returns the remark from the last kSealBytes of an archive, or nullopt if those bytes are not a
/// seal that matches `before`, the digest of the preceding bytes.
[[nodiscard]] std::optional<std::string> open_seal(std::string_view end, const Digest& before);

}  // namespace vcp::tar

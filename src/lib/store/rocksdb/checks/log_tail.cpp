// SPDX-License-Identifier: Apache-2.0
// RocksDB's log format consists of 32 KiB blocks that hold record fragments. Each fragment has a
// checksum (4 bytes), a length (2 bytes) and a type (1 byte), all little-endian, followed by its
// data. If fewer than 7 bytes remain in a block, they are left unused.
#include "log_tail.hpp"

#include <fcntl.h>

#include <bit>
#include <boost/crc.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

constexpr std::size_t kBlockBytes = 32 * 1024;
constexpr std::size_t kHeaderBytes = 7;

/// The maximum number of bytes to checksum while searching a file for records after damage. Only
/// data crafted to look like a log reaches this limit, and it is then assumed to contain a record.
constexpr std::uint64_t kMaxCheckedBytes = std::uint64_t{1} << 30;

enum class Type : std::uint8_t { whole = 1, first = 2, middle = 3, last = 4 };

struct Fragment {
  Type type;
  std::size_t size;  ///< including the header
};

std::uint32_t number_at(std::string_view bytes, std::size_t at, std::size_t width) {
  std::uint32_t number = 0;
  for (std::size_t i = width; i-- > 0;) {
    number = number << 8U | static_cast<unsigned char>(bytes[at + i]);
  }
  return number;
}

/// Computes the masked CRC-32C, which stays reliable for data that itself contains checksums.
std::uint32_t checksum(std::string_view bytes) {
  boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true> crc;
  crc.process_bytes(bytes.data(), bytes.size());
  return std::rotr(static_cast<std::uint32_t>(crc.checksum()), 15) + 0xA282EAD8U;
}

/// Returns the size of the fragment at the start of `block`, or nullopt if its header is invalid.
std::optional<std::size_t> fragment_size(std::string_view block) {
  if (block.size() < kHeaderBytes) return std::nullopt;
  const std::uint32_t type = number_at(block, 6, 1);
  const std::size_t size = kHeaderBytes + number_at(block, 4, 2);
  const bool possible = type >= 1 && type <= 4 && size <= block.size();
  return possible ? std::optional(size) : std::nullopt;
}

/// Reads and verifies the fragment at the start of `block`, which is the unread part of a block.
std::optional<Fragment> read_fragment(std::string_view block) {
  const auto size = fragment_size(block);
  if (!size || checksum(block.substr(6, *size - 6)) != number_at(block, 0, 4)) return std::nullopt;
  return Fragment{.type = static_cast<Type>(block[6]), .size = *size};
}

/// Processes the blocks of one file in order.
class Reader {
 public:
  void read(std::string_view block, std::uint64_t offset) {
    std::size_t at = 0;
    std::size_t unread = 0;  // where to start searching for records after damage
    while (!tail_.damaged && block.size() - at >= kHeaderBytes) {
      const auto fragment = read_fragment(block.substr(at));
      if (!fragment || begins_record(fragment->type) == open_) {
        tail_.damaged = true;
        unread = at + 1;
        break;
      }
      at += fragment->size;
      open_ = fragment->type == Type::first || fragment->type == Type::middle;
      if (!open_) tail_.end = offset + at;
    }
    if (tail_.damaged) search(block, unread);
  }

  [[nodiscard]] LogTail finish(std::uint64_t size) {
    tail_.damaged = size > tail_.end;
    return tail_;
  }

 private:
  static bool begins_record(Type type) { return type == Type::whole || type == Type::first; }

  /// Searches `block` for the start of a record at or after offset `at`.
  void search(std::string_view block, std::size_t at) {
    for (; !tail_.has_later_record && at + kHeaderBytes <= block.size(); ++at) {
      const auto size = fragment_size(block.substr(at));
      if (!size || !begins_record(static_cast<Type>(block[at + 6]))) continue;
      checked_ += *size;
      tail_.has_later_record =
          checked_ > kMaxCheckedBytes || read_fragment(block.substr(at)).has_value();
    }
  }

  LogTail tail_;
  bool open_ = false;  ///< in the middle of a record
  std::uint64_t checked_ = 0;
};

}  // namespace

Result<LogTail> read_log_tail(const std::filesystem::path& path) {
  VCP_TRY_ASSIGN(const File file, File::open(path, O_RDONLY));
  Reader reader;
  for (std::uint64_t offset = 0;; offset += kBlockBytes) {
    VCP_TRY_ASSIGN(const std::string block, file.read_at(offset, kBlockBytes));
    reader.read(block, offset);
    if (block.size() < kBlockBytes) return reader.finish(offset + block.size());
  }
}

}  // namespace vcp::store

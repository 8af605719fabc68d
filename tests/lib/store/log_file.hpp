// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <boost/crc.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "rocksdb/checks/log_tail.hpp"

namespace vcp::store {

/// A log in RocksDB's format. Each record consists of one repeated letter.
class LogFile {
 public:
  static constexpr std::size_t kBlockBytes = 32 * 1024;
  static constexpr std::size_t kHeaderBytes = 7;

  void add(std::size_t size) {
    for (bool first = true, last = false; !last; first = false) {
      if (room() < kHeaderBytes) bytes.resize(bytes.size() + room());
      const std::size_t part = std::min(size, room() - kHeaderBytes);
      size -= part;
      last = size == 0;
      add_fragment(first ? (last ? 1 : 2) : (last ? 4 : 3), part);
    }
    ends.push_back(bytes.size());
  }

  /// Returns whether the offset is inside a record. The end of a block may be padding.
  [[nodiscard]] bool is_used(std::size_t at) const {
    return std::ranges::any_of(fragments_, [at](const auto& fragment) {
      return fragment.first <= at && at < fragment.second;
    });
  }

  std::string bytes;
  std::vector<std::size_t> ends;  ///< the end offset of each record

 private:
  [[nodiscard]] std::size_t room() const { return kBlockBytes - bytes.size() % kBlockBytes; }

  void add_fragment(int type, std::size_t size) {
    const std::string content = static_cast<char>(type) + std::string(size, 'x');
    boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true> crc;
    crc.process_bytes(content.data(), content.size());
    append(std::rotr(static_cast<std::uint32_t>(crc.checksum()), 15) + 0xA282EAD8U, 4);
    append(static_cast<std::uint32_t>(size), 2);
    fragments_.emplace_back(bytes.size() - 6, bytes.size() + content.size());
    bytes += content;
  }

  void append(std::uint32_t number, int width) {
    for (; width > 0; --width, number >>= 8) bytes += static_cast<char>(number);
  }

  std::vector<std::pair<std::size_t, std::size_t>> fragments_;
};

/// Returns the tail found in a file that contains these bytes.
inline LogTail tail_of(std::string_view bytes) {
  const int file = ::memfd_create("log", MFD_CLOEXEC);
  for (std::size_t done = 0; done < bytes.size();) {
    done += static_cast<std::size_t>(::write(file, bytes.data() + done, bytes.size() - done));
  }
  const LogTail tail = read_log_tail("/proc/self/fd/" + std::to_string(file)).value();
  ::close(file);
  return tail;
}

}  // namespace vcp::store

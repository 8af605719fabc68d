// SPDX-License-Identifier: Apache-2.0
// This is apart from text.cpp, which is also built for browsers, where there are no files.
#include <array>
#include <cerrno>
#include <cstddef>
#include <fstream>
#include <system_error>

#include "vcp/base/text/text.hpp"

namespace vcp {

Result<std::string> read_text_file(const std::string& path, std::size_t max_bytes) {
  errno = 0;
  std::ifstream file(path, std::ios::binary);
  std::string bytes;
  std::array<char, 16 << 10> part;  // the size of a pipe is not known in advance
  do {
    file.read(part.data(), part.size());
    bytes.append(part.data(), static_cast<std::size_t>(file.gcount()));
  } while (file && bytes.size() <= max_bytes);
  if (file.bad() || !file.is_open()) {
    return fail(Code::io, path + ": " + std::generic_category().message(errno));
  }
  if (bytes.size() > max_bytes) {
    return fail(Code::too_large, path + ": is over " + std::to_string(max_bytes) + " bytes");
  }
  std::string converted;
  return std::string(as_utf8(bytes, converted));
}

}  // namespace vcp

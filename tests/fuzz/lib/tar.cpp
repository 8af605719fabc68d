// SPDX-License-Identifier: Apache-2.0
// Any block can be parsed safely, and the headers of any file or folder round-trip.
#include "vcp/base/tar.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>

using namespace vcp;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(tar::read_header(text.substr(0, tar::kBlockBytes)));

  std::uint64_t bytes = 0;
  if (text.size() < sizeof bytes) return 0;
  std::memcpy(&bytes, text.data(), sizeof bytes);
  const std::string_view name = text.substr(sizeof bytes);
  const std::string headers = tar::header(name, bytes, Time());
  const std::size_t last = headers.size() - tar::kBlockBytes;
  const auto entry = tar::read_header(headers.substr(last));
  if (!entry || entry->size != bytes || entry->is_file == name.ends_with('/')) std::abort();
  if (last == 0) return 0;

  const auto long_name = tar::read_header(headers.substr(0, tar::kBlockBytes));
  if (!long_name || long_name->is_file ||
      tar::kBlockBytes + long_name->size + tar::padding(long_name->size) != last) {
    std::abort();
  }
  return 0;
}

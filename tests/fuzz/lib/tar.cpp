// SPDX-License-Identifier: Apache-2.0
// Any block can be parsed safely, and a file's headers round-trip for any name and size.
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
  const std::string headers = tar::header(text.substr(sizeof bytes), bytes, Time());
  std::size_t at = 0;
  auto entry = tar::read_header(headers.substr(0, tar::kBlockBytes));
  while (entry && !entry->is_file && at < headers.size()) {
    at += tar::kBlockBytes + entry->size + tar::padding(entry->size);
    entry = tar::read_header(std::string_view(headers).substr(at, tar::kBlockBytes));
  }
  if (!entry || entry->size != bytes || at + tar::kBlockBytes != headers.size()) std::abort();
  return 0;
}

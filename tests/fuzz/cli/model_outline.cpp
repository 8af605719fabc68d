// SPDX-License-Identifier: Apache-2.0
// An outline is never longer than its file or its limit.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "models/finding/outline.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::size_t kLimit = 3'000;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (const std::string_view path : {"model.onnx", "model.safetensors"}) {
    const auto outline = vcp::cli::outline_of(path, bytes, kLimit);
    if (outline ? outline->size() > size || outline->size() > kLimit : size <= kLimit) std::abort();
  }
  return 0;
}

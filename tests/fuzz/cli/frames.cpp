// SPDX-License-Identifier: Apache-2.0
// Frames that can be read cover their whole input, and any bytes read back the same from a frame.
#include "sets/frames.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (std::size_t count = 1; count <= 3; ++count) {
    const auto frames = vcp::cli::read_frames(bytes, count);
    if (!frames) continue;
    std::size_t covered = 0;
    for (const auto& frame : *frames) covered += frame.header.size() + 1 + frame.content.size();
    if (covered != size) std::abort();
  }
  std::string framed;
  vcp::cli::append_frame(framed, bytes);
  const auto again = vcp::cli::read_frames(framed, 1);
  if (!again || again->front().content != bytes) std::abort();
  return 0;
}

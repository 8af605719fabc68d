// SPDX-License-Identifier: Apache-2.0
// Fuzzes the inflating of downloads: it keeps its limit, wherever the stream is split.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "link/gunzip.hpp"
#include "vcp/base/check.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::size_t kLimit = 100'000;
  const std::string stream = std::string("\x1f\x8b\x08\0\0\0\0\0\0\0", 10) +
                             std::string(reinterpret_cast<const char*>(data), size);
  const auto inflated = [&stream](std::size_t step) {
    std::string out;
    const vcp::node::ByteSink sink = [&out](std::string_view part) {
      out += part;
      VCP_CHECK(out.size() <= kLimit);
      return vcp::Result<>();
    };
    vcp::node::Gunzip gunzip(kLimit);
    for (std::size_t at = 0; at < stream.size(); at += step) {
      if (!gunzip.take(std::string_view(stream).substr(at, step), sink)) return std::string("bad");
    }
    return out;
  };
  const std::string whole = inflated(stream.size());
  const std::string split = inflated(3);
  VCP_CHECK(whole == split || whole == "bad" || split == "bad");
  return 0;
}

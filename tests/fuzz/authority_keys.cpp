// SPDX-License-Identifier: Apache-2.0
// Fuzzes the file authority.key: anything that parses must round-trip.
#include "daemon/authority/authority_keys.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

#include "vcp/base/check.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace vcp::daemon;
  // The fuzzer cannot guess a key, so also put a valid one first.
  static const std::string kKey = TlsKey::generate()->pem;
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const std::string& candidate : {text, kKey + text}) {
    const auto file = parse_authority_keys(candidate);
    if (!file) continue;
    const auto again = parse_authority_keys(to_text(*file));
    VCP_CHECK(again && to_text(*again) == to_text(*file));
  }
  return 0;
}

// SPDX-License-Identifier: Apache-2.0
// Fuzzes tokens and fingerprints: anything that parses must round-trip, and so must any secret.
#include "vcp/client/token.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "vcp/base/check.hpp"
#include "vcp/client/authority.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace vcp::client;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto token = parse_token(text)) VCP_CHECK(to_text(*token) == text);
  static_cast<void>(parse_token(find_token(text)));
  if (const auto digest = parse_fingerprint(text)) {
    VCP_CHECK(parse_fingerprint(digest->to_string()) == *digest);
  }
  // The fuzzer cannot guess check digits, so make a valid token too.
  const Token made{.secret = std::string(text), .authority = vcp::sha256(text)};
  if (!text.empty()) VCP_CHECK(parse_token(to_text(made)) == made);
  return 0;
}

// SPDX-License-Identifier: Apache-2.0
// Fuzzes the files authority.key and certificate.key. Any keys that parse must round-trip, and no
// damage may change the certificates that are served.
#include "daemon/authority/authority_keys.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

#include "daemon/authority/certificates.hpp"
#include "vcp/base/check.hpp"

namespace {

/// Writes `damage` over a valid file, at a place that its first byte chooses.
void read_damaged_certificates(const std::string& damage) {
  using namespace vcp::daemon;
  static const AuthorityKeys kAuthority{.keys = {TlsKey::generate().value()}};
  static const IssuedCertificates kIssued = issue_certificates(kAuthority, {}, vcp::Time()).value();
  if (damage.empty()) return;
  std::string text = kIssued.text;
  const std::size_t at = text.size() * static_cast<unsigned char>(damage.front()) / 256;
  text.replace(at, damage.size() - 1, damage, 1);
  const auto read = read_certificates(text, kAuthority, {});
  VCP_CHECK(!read || read->server.chain == kIssued.server.chain);
}

}  // namespace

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
  read_damaged_certificates(text);
  return 0;
}

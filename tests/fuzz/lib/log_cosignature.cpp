// SPDX-License-Identifier: Apache-2.0
// Reads any bytes as witness keys, as a witness's response and as a cosigned note.
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/base/check.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/log/cosignature.hpp"

namespace {

using namespace vcp::log;

void read_keys(std::string_view bytes) {
  const auto keys = parse_witness_keys(bytes);
  if (!keys) return;
  VCP_CHECK(count_witnesses(*keys) >= 1 && count_witnesses(*keys) <= keys->size());
  for (const WitnessKey& key : *keys) VCP_CHECK(WitnessKey::parse(key.to_string()) == key);
}

/// Nothing that the fuzzer makes is a valid cosignature.
void read_response(std::string_view bytes) {
  static const std::array keys{WitnessKey{.name = "w", .key = vcp::ed25519::public_key({1})}};
  const std::string checkpoint = "log\n0\nAAAA\n\n\xE2\x80\x94 log AAAAAAAA\n";
  const KeyId id = keys[0].id();
  const std::string line =
      "\xE2\x80\x94 w " + vcp::to_base64(std::string(id.begin(), id.end()).append(bytes)) + '\n';
  for (const std::string_view response : {bytes, std::string_view(line)}) {
    VCP_CHECK(!extract_cosignature(checkpoint, response, keys[0]));
    const auto note = parse_note(checkpoint + std::string(response));
    if (!note) continue;
    const auto signers = verify_cosignatures(*note, keys);
    VCP_CHECK(!signers || signers->empty());
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  read_keys(bytes);
  read_response(bytes);
  return 0;
}

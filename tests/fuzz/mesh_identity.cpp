// SPDX-License-Identifier: Apache-2.0
// Fuzzes the files and the note that identify a mesh: anything that parses must round-trip.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "daemon/identity/formats.hpp"
#include "vcp/base/check.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace vcp::daemon;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto label = parse_label(text)) VCP_CHECK(parse_label(to_text(*label)) == *label);
  if (const auto progress = parse_progress(text)) VCP_CHECK(to_text(*progress) == text);
  if (const auto file = parse_key_file(text)) VCP_CHECK(!file->keys.empty());
  if (const auto sizes = parse_witnessed(text)) {
    VCP_CHECK(parse_witnessed(to_text(*sizes)) == *sizes);
  }
  const SharedNote note = parse_shared_note(text);
  VCP_CHECK(parse_shared_note(to_text(note)) == note);
  return 0;
}

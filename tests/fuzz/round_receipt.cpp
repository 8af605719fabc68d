// SPDX-License-Identifier: Apache-2.0
// Reads any text as the receipt of a round and as its opening. An accepted receipt must survive a
// round trip, and an accepted opening must have one commitment for each update.
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "vcp/rounds/receipt.hpp"

namespace {

void read_both(std::string_view text) {
  using namespace vcp::rounds;
  if (const auto receipt = parse_receipt(text)) {
    const std::string written = render(*receipt);
    const auto again = parse_receipt(written);
    if (!again || render(*again) != written) std::abort();
  }
  if (const auto opening = parse_opening(text)) {
    if (commit_to(opening->updates).size() != opening->updates.size()) std::abort();
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  read_both(text);
  if (size < 3) return 0;
  // A whole receipt is too long to find by chance, so the input also edits a valid one.
  std::string edited = vcp::rounds::render({.round = 1});
  edited.replace((data[0] * 256U + data[1]) % edited.size(), data[2] % 16U, text.substr(3));
  read_both(edited);
  return 0;
}

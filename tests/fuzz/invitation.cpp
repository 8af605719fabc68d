// SPDX-License-Identifier: Apache-2.0
// Reads any text as the secret of an invitation, a coordinator's version and its URL. Secrets and
// versions are shown to people and shells, so those that are accepted must be plain words.
#include "vcp/model/protocol/invitation.hpp"

#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "invitations/addresses.hpp"
#include "release.hpp"
#include "vcp/base/text/shell_word.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const bool is_accepted =
      vcp::protocol::problem_of_invitation(text).empty() || vcp::node::parse_release(text);
  if (is_accepted && vcp::shell_word(text) != text) std::abort();
  if (vcp::server::reachable_urls(text, {"192.0.2.1"}).size() > 1) std::abort();
  return 0;
}

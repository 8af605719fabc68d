// SPDX-License-Identifier: Apache-2.0
// Any bytes can be checked as a state file. Any host state is refused, or leads to states that can
// be restored too. Random bytes are rarely either, so the input also describes changes to real
// ones. Partial output is read from each host state, also from one that is refused.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "lib/wasm/state/forged_state.hpp"
#include "lib/wasm/state/scripted_host.hpp"

using namespace vcp;
using namespace vcp::wasm;

namespace {

/// Changes, inserts or removes one byte for every three bytes of `changes`.
std::string changed(std::string bytes, std::string_view changes) {
  for (; changes.size() >= 3 && !bytes.empty(); changes.remove_prefix(3)) {
    const std::size_t place = static_cast<std::uint8_t>(changes[0]) * std::size_t{256} +
                              static_cast<std::uint8_t>(changes[1]);
    bytes.replace(place / 3 % bytes.size(), place % 3 == 1 ? 0 : 1, place % 3 == 2 ? 0 : 1,
                  changes[2]);
  }
  return bytes;
}

void check_file(std::string_view bytes) {
  const ByteSource source = state_in_memory(bytes);
  if (!check_state(source)) return;
  VCP_CHECK(bytes.starts_with(encode_index(StateFile::open(source, {}).value().index())));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  check_file(input);
  if (size < 2) return 0;
  const std::string_view changes = input.substr(2, data[1] % 8 * std::size_t{3});
  const std::string_view script = input.substr(2 + changes.size());

  const StatePart part{.size = 3 * kLeafBytes, .leaves = {leaf_of(0, "a"), leaf_of(2, "bc")}};
  check_file(changed(encode_index({.parts = {{}, part, {}, part}}) + "abcabc", changes));

  const Invocation invocation = scripted_invocation(data[0]);
  ScriptedHost honest(invocation);
  (void)honest.play(script);
  const HostState state = save_host(honest);
  ScriptedHost victim(invocation);
  const bool is_accepted = victim.restore(changed(state.bytes, changes), state);
  VCP_CHECK(is_accepted || !changes.empty());
  ForgedState forged(state);
  forged.set(host_part, changed(state.bytes, changes));
  VCP_CHECK(saved_files(forged, invocation).has_value() || !is_accepted);
  if (!is_accepted) return 0;
  (void)victim.play(script);
  const HostState later = save_host(victim);
  VCP_CHECK(ScriptedHost(invocation).restore(later.bytes, later));
  return 0;
}

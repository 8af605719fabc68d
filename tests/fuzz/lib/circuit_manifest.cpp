// SPDX-License-Identifier: Apache-2.0
// Reads a line as the manifest of a circuit, and the rest as the arguments of a call of its
// function.
#include <algorithm>
#include <cassert>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "vcp/wasm2r1cs/call.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace vcp::wasm2r1cs;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::size_t end = std::min(text.find('\n'), text.size());
  const auto function = read_manifest(text.substr(0, end));
  if (!function) return 0;
  const std::string_view given = text.substr(std::min(end + 1, text.size()));
  const auto call = Call::read(*function, given, given);
  if (!call) return 0;
  const auto commitment =
      function->private_arguments.empty() ? std::nullopt : std::optional(vcp::zk::Fr(1));
  const auto signals = call->public_signals(commitment, given);
  if (signals) assert(signals->size() == function->public_signals());
  return 0;
}

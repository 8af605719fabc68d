// SPDX-License-Identifier: Apache-2.0
// Reads any bytes as the input signals of a circuit; what is accepted has names and pointers.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "inputs.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view json{reinterpret_cast<const char*>(data), size};
  std::size_t values = 0;
  const auto count = [&values](const vcp::circom::InputSignal& signal) -> vcp::Result<> {
    if (!signal.pointer.starts_with('/')) std::abort();
    values += signal.values.size();
    return {};
  };
  const vcp::Result<> read = vcp::circom::read_inputs(json, count);
  static_cast<void>(read);  // most of what comes is refused
  if (values > size) std::abort();
  return 0;
}

// SPDX-License-Identifier: Apache-2.0
// The arguments of the matrix product: those that pass the checks must be safe, and must give the
// reference's bits with every instruction set.
#include <fuzzer/FuzzedDataProvider.h>

#include <cstdlib>

#include "lib/wasm/matrix/reference.hpp"

namespace {

using namespace vcp::wasm::matrix;

constexpr std::size_t kMemoryBytes = 4'096;

/// Returns a number that is usually small, because large ones are nearly all refused.
std::int32_t number(FuzzedDataProvider& input) {
  const auto small = input.ConsumeIntegral<std::int8_t>();
  return small < -100 ? input.ConsumeIntegral<std::int32_t>() : small;
}

Operand operand(FuzzedDataProvider& input) {
  const auto address = static_cast<std::uint32_t>(number(input));
  return {address * 32 + input.ConsumeIntegralInRange(0U, 31U), number(input), number(input)};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  FuzzedDataProvider input(data, size);
  const Arguments arguments{.bits = number(input),
                            .m = number(input),
                            .n = number(input),
                            .k = number(input),
                            .alpha = number(input) / 3.0,
                            .a = operand(input),
                            .b = operand(input),
                            .beta = number(input) / 3.0,
                            .c = operand(input)};
  if (!check(arguments, kMemoryBytes) || gas_for(arguments) > 5'000) return 0;
  std::vector<std::uint8_t> memory = input.ConsumeBytes<std::uint8_t>(kMemoryBytes);
  while (memory.size() < kMemoryBytes) memory.push_back(memory.size() * 37 % 67);
  for (const InstructionSet* set : supported_instruction_sets()) {
    if (!reference::agrees(*set, arguments, memory)) std::abort();
  }
  return 0;
}

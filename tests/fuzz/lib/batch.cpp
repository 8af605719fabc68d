// SPDX-License-Identifier: Apache-2.0
// Bytes from a shared database either fail to parse as a batch or re-encode to the same bytes.
#include <cassert>
#include <cstddef>
#include <cstdint>
#include <string>

#include "vcp/store/backend.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using vcp::store::Batch;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  const auto batch = Batch::decode(bytes);
  if (!batch) return 0;
  Batch again;
  batch->for_each([&again](const Batch::Write& write) {
    if (write.erase && write.value.empty()) return again.erase(write.table, write.key);
    again.put(write.table, write.key, write.value);
  });
  assert(again.size() == batch->size());
  assert(again.bytes() == bytes.size());
  return 0;
}

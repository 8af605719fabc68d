// SPDX-License-Identifier: Apache-2.0
#include "backend_kinds.hpp"
#include "ledger.hpp"
#include "vcp/store/memory.hpp"

namespace vcp::store {

std::vector<Kind> backend_kinds() {
  return {{"Memory", [](const auto&) { return std::make_unique<MemoryBackend>(); }},
          {"RocksDb", [](const auto& directory) { return open_good(directory); }}};
}

}  // namespace vcp::store

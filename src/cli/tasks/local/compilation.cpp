// SPDX-License-Identifier: Apache-2.0
#include "compilation.hpp"

#include <iostream>
#include <utility>

#include "base/files/cache_directory.hpp"
#include "base/files/files.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

Result<wasm::ModuleCache> open_module_cache(wasm::Engine& engine, const wasm::Compiler& compiler,
                                            std::filesystem::path directory) {
  if (directory.empty()) {
    VCP_TRY_ASSIGN(directory, cache_directory());
    directory /= "compiled";
  }
  return wasm::ModuleCache::open(
      engine, compiler,
      {.directory = std::move(directory), .shape = {.module_bytes = kMaxModuleBytes}});
}

void announce_long_compilation(wasm::ModuleCache& modules, const Digest& digest,
                               std::string_view binary, wasm::Variant variant) {
  if (binary.size() <= wasm::kLargeModuleBytes || modules.find(digest, variant)) return;
  std::cerr << "vcp: compiling a program of " << (binary.size() >> 20)
            << " MiB, which can take minutes the first time\n";
}

}  // namespace vcp::cli

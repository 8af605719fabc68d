// SPDX-License-Identifier: Apache-2.0
#include "compilation.hpp"

#include <cstdlib>
#include <iostream>
#include <utility>

#include "base/files/cache_directory.hpp"
#include "base/files/files.hpp"
#include "base/output/library_log.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/installed_code.hpp"

namespace vcp::cli {

Result<wasm::ModuleCache> open_module_cache(wasm::Engine& engine, const wasm::Compiler& compiler,
                                            std::filesystem::path directory) {
  if (directory.empty()) {
    VCP_TRY_ASSIGN(directory, cache_directory());
    directory /= "compiled";
  }
  print_library_warnings();
  const char* const configured = std::getenv("VCP_MACHINE_CODE_DIR");
  return wasm::ModuleCache::open(
      engine, compiler,
      {.directory = std::move(directory),
       .shape = {.module_bytes = kMaxModuleBytes},
       .installed_code = wasm::installed_code_folders(configured != nullptr ? configured : "")});
}

void announce_long_compilation(wasm::ModuleCache& modules, const Digest& digest,
                               std::string_view binary, wasm::Variant variant) {
  if (binary.size() <= wasm::kLargeModuleBytes) return;
  if (modules.is_installed(digest, variant) || modules.find(digest, variant)) return;
  std::cerr << "vcp: compiling a program of " << (binary.size() >> 20)
            << " MiB, which can take minutes the first time\n";
}

}  // namespace vcp::cli

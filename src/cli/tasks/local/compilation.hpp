// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string_view>

#include "vcp/wasm/cache.hpp"

namespace vcp::cli {

/// Opens the cache of machine code in `directory` or, if that is empty, the user's own.
[[nodiscard]] Result<wasm::ModuleCache> open_module_cache(wasm::Engine& engine,
                                                          const wasm::Compiler& compiler,
                                                          std::filesystem::path directory = {});

/// Tells the user if the cache lacks a module that will take minutes to compile.
void announce_long_compilation(wasm::ModuleCache& modules, const Digest& digest,
                               std::string_view binary, wasm::Variant variant);

}  // namespace vcp::cli

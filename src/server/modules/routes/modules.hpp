// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>

#include "rest/state.hpp"

namespace vcp::rest {

inline constexpr std::size_t kMaxModuleName = 64;

/// A module that has been validated and written to disk, but not yet recorded.
struct StoredModule {
  server::Module record;
  server::Contents::Pin pin;
  ModuleInfoCache::Ptr info;
};

/// Validates a module and stores it. Fails with `invalid` and the reason if it cannot run here.
[[nodiscard]] Async<Result<StoredModule>> store_module(State& api, std::string owner,
                                                       std::string binary);

/// Returns the exports and imports of a stored module.
[[nodiscard]] Async<Result<ModuleInfoCache::Ptr>> module_info(State& api, Digest module);

/// Returns the features that a node needs in order to run the module.
[[nodiscard]] std::vector<std::string> features_for(const wasm::ModuleInfo& info);

/// Renders `abi`, `exports`, `functions` and `imports` as JSON members, without enclosing braces.
[[nodiscard]] std::string describe(const wasm::ModuleInfo& info);

}  // namespace vcp::rest

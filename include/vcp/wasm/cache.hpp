// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <stop_token>
#include <string_view>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/wasm/compiler.hpp"
#include "vcp/wasm/engine.hpp"

namespace vcp::wasm {

struct CacheOptions {
  std::filesystem::path directory = {};  ///< created if missing; must be private to this user
  std::uint64_t disk_bytes = std::uint64_t{2} << 30;
  std::size_t memory_bytes = std::size_t{512} << 20;
  int compilations = 2;  ///< maximum concurrent compilations; others wait
  ShapeLimits shape = {};
  std::vector<Import> host = {};  ///< allowed imports, if the modules run in a Session
  /// Whether to wait for another process that is compiling a module, instead of compiling it too.
  bool is_shared = false;
  /// The result of installed_code_folders. These folders are only read.
  std::vector<std::filesystem::path> installed_code = {};
};

/// A cache of compiled modules, in memory and on disk, keyed by the digest of their binaries and
/// their variant. Thread-safe, and several processes can share the directory.
/// docs/internals/sandbox.md describes the files.
///
/// Each machine code file carries a MAC under a key that only this user can read. A modified file
/// is never run: a warning is logged and the module is recompiled.
class ModuleCache {
 public:
  /// Fails with `io` if the directory cannot be created, or if other users can access it.
  [[nodiscard]] static Result<ModuleCache> open(Engine& engine, Compiler compiler,
                                                CacheOptions options);
  ModuleCache(ModuleCache&&) noexcept;
  ModuleCache& operator=(ModuleCache&&) noexcept;
  ~ModuleCache();

  /// Returns the module from memory or disk, or null if it is not cached.
  [[nodiscard]] std::shared_ptr<const CompiledModule> find(const Digest& digest,
                                                           Variant variant = Variant::ordinary);

  /// Returns the module if it is in memory, or null. Never blocks for long.
  [[nodiscard]] std::shared_ptr<const CompiledModule> find_in_memory(const Digest& digest,
                                                                     Variant variant);

  /// Returns the module, compiling it unless it is cached or installed. Concurrent calls for the
  /// same module compile it once, and modules that exceeded this machine's limits are not retried.
  /// Blocks, but returns promptly if a stop is requested. Fails like `inspect` and
  /// `Compiler::compile`, or with `invalid` if `binary` does not match `digest`.
  [[nodiscard]] Result<std::shared_ptr<const CompiledModule>> get(
      const Digest& digest, std::string_view binary, const std::stop_token& stop = {},
      Variant variant = Variant::ordinary);

  /// Returns whether the module's machine code is on disk.
  [[nodiscard]] bool is_prepared(const Digest& digest) const;

  /// Returns whether the module has a file of installed code, without checking that it is usable.
  [[nodiscard]] bool is_installed(const Digest& digest, Variant variant) const;

  /// Returns whether a module of this size is allowed, and is likely to fit the free disk budget.
  [[nodiscard]] bool can_prepare(std::uint64_t module_bytes) const;

  /// Compiles a module that nobody needs yet, like `get`, whose callers join the compilation. It
  /// evicts nothing: the result is kept only on disk, and only if there is room.
  [[nodiscard]] Result<> prepare(const Digest& digest, std::string_view binary,
                                 const std::stop_token& stop);

 private:
  struct State;
  explicit ModuleCache(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace vcp::wasm

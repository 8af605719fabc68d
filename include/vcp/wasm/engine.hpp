// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/wasm/invocation.hpp"
#include "vcp/wasm/module_info.hpp"

namespace vcp::wasm {

struct Artifact;
class CompiledModule;

/// Returns the machine code of a small module that the sandbox writes while a pausable program
/// runs: the copy of a function that continues after a call. Any thread may call it.
using SecondCopyCompiler =
    std::function<Result<std::string>(std::string_view binary, const std::stop_token& stop)>;

/// The sandbox. It runs modules that the Compiler has rewritten, so that a module and its input
/// give the same bytes and the same gas on every machine. Create one per process, because it has a
/// thread for deadlines and installs signal handlers. Thread-safe. Modules may outlive it.
class Engine {
 public:
  /// Fails with `unavailable` if Wasmtime cannot run on this machine.
  [[nodiscard]] static Result<Engine> create();
  Engine(Engine&&) noexcept;
  Engine& operator=(Engine&&) noexcept;
  ~Engine();

  /// Returns a name that identifies the version, configuration, instruction set and rules, such as
  /// "wasmtime-48.0.11/1f2e3d4c5b6a7988/x86_64+avx2+bmi2/rules-1". Engines with the same name run
  /// the same machine code, and engines with the same rules give the same results and gas.
  [[nodiscard]] const std::string& name() const;

  /// Loads an artifact from Compiler::compile. `info` is the result of `inspect` for the same
  /// binary. The artifact is machine code, so never load one that an untrusted party could have
  /// written. Fails with `internal` if it was compiled for a different engine.
  [[nodiscard]] Result<std::shared_ptr<const CompiledModule>> load(ModuleInfo info,
                                                                   std::string_view artifact) const;

  /// Does the same for an artifact that has been split into its parts.
  [[nodiscard]] Result<std::shared_ptr<const CompiledModule>> load(ModuleInfo info,
                                                                   const Artifact& parts) const;

  /// Does the same for the pausable variant of `binary`. ModuleCache supplies all the arguments.
  [[nodiscard]] Result<std::shared_ptr<const CompiledModule>> load_pausable(
      ModuleInfo info, std::string_view artifact, std::string_view binary,
      SecondCopyCompiler compile_second_copy) const;

  /// Runs one call in a new instance on the calling thread. All
  /// failures are reported in the outcome.
  [[nodiscard]] Outcome execute(const CompiledModule& module, const Invocation& invocation) const;

 private:
  friend class CompiledModule;
  friend class Session;
  struct State;
  explicit Engine(std::shared_ptr<State> state);

  std::shared_ptr<State> state_;
};

/// A compiled module, ready to run. Immutable and thread-safe.
class CompiledModule {
 public:
  ~CompiledModule();
  CompiledModule(const CompiledModule&) = delete;
  CompiledModule& operator=(const CompiledModule&) = delete;

  [[nodiscard]] const ModuleInfo& info() const;
  [[nodiscard]] Variant variant() const;

  /// Returns the size of the machine code and the initial memory.
  [[nodiscard]] std::size_t image_bytes() const;

 private:
  friend class Engine;
  friend class Session;
  struct State;
  explicit CompiledModule(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace vcp::wasm

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/wasm/module_info.hpp"

namespace vcp::wasm {

/// Limits for one compilation. Cranelift cannot be interrupted, so
/// it runs in a child process, which is killed when it exceeds them.
struct CompileLimits {
  std::chrono::seconds cpu{0};     ///< CPU time across all threads; 0 uses compile_time()
  std::chrono::seconds wall{0};    ///< wall-clock time; 0 derives it from `cpu`
  std::uint64_t memory_bytes = 0;  ///< the child's address space; 0 derives it from the module size
  std::size_t artifact_bytes = std::size_t{1}
                               << 30;             ///< by how much the output may exceed the input
  std::size_t wat_bytes = std::size_t{16} << 20;  ///< maximum size of a text-format input
  int threads = 4;  ///< maximum number of threads, capped at the number of cores
};

/// Returns the CPU time allowed for compiling a module of this size on this machine. This is far
/// more than the output of any ordinary toolchain needs.
[[nodiscard]] std::chrono::seconds compile_time(std::size_t module_bytes);

/// The executable that is spawned as the compiler process. Its `main` must begin with `enter`.
class CompilerProgram {
 public:
  /// Must be the first call in `main`. In a compiler process, does the requested work and never
  /// returns. Otherwise resets inherited state that would break the sandbox (signals, closed
  /// standard descriptors, thread stack size) and returns the current executable.
  [[nodiscard]] static CompilerProgram enter(int argc, char** argv);

  /// Returns the executable at `path`, whose `main` must begin with `enter`.
  [[nodiscard]] static CompilerProgram at(std::string path);

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  explicit CompilerProgram(std::string path) : path_(std::move(path)) {}

  std::string path_;
};

/// Runs Wasmtime's parsers and compiler on untrusted code, each call in a new child process.
/// Thread-safe. Blocks until the child has exited, so do not call it on an I/O thread.
///
/// Calls fail with `invalid` if the module is invalid, with `too_large` if it exceeds this
/// machine's limits (another machine may be able to compile it), and with `unavailable` if the
/// compiler could not run or a stop was requested.
class Compiler {
 public:
  explicit Compiler(CompilerProgram program, CompileLimits limits = {});

  /// Compiles a module that has passed `inspect` to machine code for Engine::load or, if it is
  /// pausable, for Engine::load_pausable. Returns promptly if a stop is requested.
  [[nodiscard]] Result<std::string> compile(std::string_view binary,
                                            const std::stop_token& stop = {},
                                            Variant variant = Variant::ordinary) const;

  /// Does the work of a SecondCopyCompiler. Never give it a user's module, as it adds no limits.
  [[nodiscard]] Result<std::string> compile_second_copy(std::string_view binary,
                                                        const std::stop_token& stop) const;

  /// Type-checks a module's function bodies, and checks that rewriting will not make it too large.
  /// This is much faster than `compile`.
  [[nodiscard]] Result<> validate(std::string_view binary,
                                  Variant variant = Variant::ordinary) const;

  /// Converts a module from text to binary.
  [[nodiscard]] Result<std::string> wat_to_wasm(std::string_view text) const;

 private:
  CompilerProgram program_;
  CompileLimits limits_;
};

}  // namespace vcp::wasm

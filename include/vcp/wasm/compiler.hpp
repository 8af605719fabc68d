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

namespace vcp::wasm {

/// Limits for one compilation. Cranelift cannot be interrupted, so
/// it runs in a child process, which is killed when it exceeds them.
struct CompileLimits {
  std::chrono::seconds cpu{0};     ///< processor time of all the child's threads; 0: compile_time()
  std::chrono::seconds wall{0};    ///< wall-clock time; 0: depends on cpu
  std::uint64_t memory_bytes = 0;  ///< the child's address space; 0: depends on the module's size
  std::size_t artifact_bytes = std::size_t{1} << 30;  ///< largest output
  std::size_t wat_bytes = std::size_t{16} << 20;      ///< largest text input
  int threads = 4;  ///< at most; never more than the number of cores
};

/// The processor time allowed for a module of this size on
/// this machine. Far more than any compiler's output needs.
[[nodiscard]] std::chrono::seconds compile_time(std::size_t module_bytes);

/// The program that is started again to compile. Its `main` must begin with `enter`.
class CompilerProgram {
 public:
  /// The first statement of `main`. In a process that was started to compile,
  /// it does so and never returns. Otherwise it resets the inherited signal state, closed standard
  /// descriptors and thread stack size that would break the sandbox, and returns this program.
  [[nodiscard]] static CompilerProgram enter(int argc, char** argv);

  /// Another program whose `main` begins with `enter`.
  [[nodiscard]] static CompilerProgram at(std::string path);

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  explicit CompilerProgram(std::string path) : path_(std::move(path)) {}

  std::string path_;
};

/// Runs Wasmtime's parsers and compiler on untrusted code, each call in a new child process.
/// Thread-safe. Blocks until the child has exited, so do not call it on an I/O thread.
///
/// Fails with `invalid` if the module is, with `too_large` if it exceeds the
/// limits of this machine, though another one may be able to compile it, and with
/// `unavailable` if the compiler could not run, or after a request to `stop`.
class Compiler {
 public:
  explicit Compiler(CompilerProgram program, CompileLimits limits = {});

  /// Compiles a module that has passed `inspect` to machine code
  /// for Engine::load. Returns soon after a request to `stop`.
  [[nodiscard]] Result<std::string> compile(std::string_view binary,
                                            const std::stop_token& stop = {}) const;

  /// Type-checks a module's function bodies, which is much faster than `compile`.
  [[nodiscard]] Result<> validate(std::string_view binary) const;

  /// Converts a module from text to binary.
  [[nodiscard]] Result<std::string> wat_to_wasm(std::string_view text) const;

 private:
  CompilerProgram program_;
  CompileLimits limits_;
};

}  // namespace vcp::wasm

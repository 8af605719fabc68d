// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

/// Inspection of WebAssembly binaries: their ABI and whether they can run. Does not use the engine.
namespace vcp::wasm {

enum class ValueType : std::uint8_t { i32, i64, f32, f64, v128, funcref, exnref };

struct FunctionType {
  std::vector<ValueType> params;
  std::vector<ValueType> results;

  friend bool operator==(const FunctionType&, const FunctionType&) = default;
};

/// Returns the signature as text, such as "(i32, i64) -> f64".
[[nodiscard]] std::string to_string(const FunctionType& type);

/// How a task calls the module. docs/reference/sandbox.md describes each ABI.
enum class Abi : std::uint8_t {
  wasi_command,  ///< `_start`, WASI preview 1: standard input, argv, standard output
  reactor,       ///< exports `memory`, `alloc(u32) -> u32`, `run(ptr, len) -> u64`; no imports
  scalar,        ///< an exported function with numeric parameters and results; no imports
  hosted,        ///< imports functions that the embedding program provides; see Session
};

/// Returns the name used in the API: "wasi-command", "reactor", "scalar" or "hosted".
[[nodiscard]] std::string_view to_string(Abi abi);

enum class ExternKind : std::uint8_t { function, table, memory, global, tag };

/// Returns "function", "table", "memory", "global" or "tag".
[[nodiscard]] std::string_view to_string(ExternKind kind);

struct Import {
  std::string module;
  std::string name;
  FunctionType type;  ///< only functions can be imported

  friend bool operator==(const Import&, const Import&) = default;
};

struct Export {
  std::string name;
  ExternKind kind = ExternKind::function;
  std::optional<FunctionType> type;  ///< set only for functions
};

/// A larger module takes minutes to compile, may have more functions, and does not run in browsers.
inline constexpr std::size_t kLargeModuleBytes = std::size_t{64} << 20;

struct ModuleInfo {
  Abi abi = Abi::scalar;
  std::vector<Import> imports;
  std::vector<Export> exports;
  bool has_memory = false;
  std::uint64_t memory_min_bytes = 0;
  bool has_initialize = false;  ///< exports `_initialize`, which must be called first
  bool is_large = false;        ///< see kLargeModuleBytes
  std::size_t defined_functions = 0;

  /// Returns the type of an exported function, or null if there is no such function.
  [[nodiscard]] const FunctionType* function(std::string_view name) const;
};

/// Limits on the shape of a module. Exceeding any of these can make even a small module
/// very expensive to compile. The defaults are far above what compilers generate.
struct ShapeLimits {
  std::size_t module_bytes = kLargeModuleBytes;
  std::size_t types = 10'000;
  std::size_t params = 255;         ///< parameters of a function or block
  std::size_t results = 32;         ///< results of a function or block
  std::size_t functions = 100'000;  ///< a large module may have 400,000
  std::size_t function_bytes = std::size_t{4} << 20;
  std::size_t locals = 10'000;            ///< per function, including parameters
  std::size_t br_table_targets = 20'000;  ///< per function, summed over all br_tables
  std::size_t call_values = 250'000;      ///< arguments and results of all calls in a function
  std::size_t call_handlers = 250'000;  ///< exception handlers in scope at all calls in a function
  std::size_t nesting = 10'000;         ///< depth of nested blocks
  std::size_t nesting_locals = 1'000'000;  ///< per function: maximum block depth times locals
  std::size_t loop_locals = 100'000;       ///< per function: maximum loop depth times locals
  std::size_t imports = 1'000;
  std::size_t exports = 10'000;
  std::size_t globals = 100'000;
  std::size_t tables = 16;
  std::size_t table_elements = 1'000'000;  ///< per table, both initially and after growing
  std::size_t data_segments = 1'000'000;
  std::size_t element_segments = 100'000;
  std::size_t segment_elements = 1'000'000;             ///< summed over all element segments
  std::size_t name_bytes = 4'096;                       ///< per import or export name
  std::uint64_t memory_bytes = std::uint64_t{4} << 30;  ///< the memory's initial size

  /// These bound only the pausable variant, and `Compiler::validate` checks their defaults.
  std::size_t pause_values = 1'000'000;  ///< per function: live values, summed over its pause sites
  std::size_t pause_operands = 1'000;    ///< height of the operand stack at a pause site
};

/// The forms in which a module can be compiled. Both give the same results and gas.
enum class Variant : std::uint8_t {
  ordinary,
  pausable,  ///< for WASI commands with checkpoints: larger, and a little slower
};

/// Parses a binary and rejects modules that cannot run in the sandbox, giving the reason and the
/// position. Fails with `malformed` if it is not WebAssembly, `too_large` if the binary is too big,
/// and otherwise `invalid` (disabled features, unknown imports, exceeded shape limits, no callable
/// function). Runs in one linear pass. Function bodies are type-checked by `Compiler::validate`.
///
/// If `host` is not empty, the module is meant for a Session and may import only those functions.
[[nodiscard]] Result<ModuleInfo> inspect(std::string_view binary, const ShapeLimits& limits = {},
                                         std::span<const Import> host = {});

/// Returns true if the module imports the host's matrix product, which older nodes lack.
[[nodiscard]] bool imports_matrix_product(const ModuleInfo& info);

/// Returns true if `bytes` begin with the magic number of a WebAssembly module or component.
[[nodiscard]] bool is_binary(std::string_view bytes);

/// Checks at submission whether `function` can be called with `args`, which is a JSON array or
/// empty. Fails with `invalid` and the JSON pointer `/function`, `/args` or `/args/N`.
///
/// Calling anything but the ABI's entry point (`_start`, `run`) is a scalar call. In that case the
/// module must not import WASI, and the function's parameters and results must all be numbers.
[[nodiscard]] Result<> check_call(const ModuleInfo& info, std::string_view function,
                                  std::string_view args);

}  // namespace vcp::wasm

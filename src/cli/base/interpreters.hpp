// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace vcp::cli {

/// One of the Python interpreters that clients/python/interpreter/build makes.
struct Interpreter {
  std::string_view name;
  std::string_view build_option = {};
  std::string_view package = {};  ///< the package for which this interpreter is the first choice
  std::string_view advice = {};   ///< for a program that fails to import that package
  std::optional<std::uint32_t> memory_mb = {};  ///< set if the usual limit is too low
};

/// The snapshots with SciPy take most of a task's usual memory before the program starts.
inline constexpr std::uint32_t kScientificMemoryMb = 512;

inline constexpr auto kInterpreters = std::to_array<Interpreter>({
    {.name = "python"},
    {.name = "python-numpy",
     .build_option = "--numpy",
     .package = "numpy",
     .advice = "; for numpy, use the interpreter python-numpy in place of python, or "
               "python313-numpy in place of python313"},
    {.name = "python-pandas",
     .build_option = "--pandas",
     .package = "pandas",
     .advice = "; for pandas, use the interpreter python-pandas, or python-sklearn with SciPy"},
    {.name = "python313", .build_option = "--3.13"},
    {.name = "python313-numpy", .build_option = "--3.13-numpy"},
    {.name = "python-scipy",
     .build_option = "--scipy",
     .package = "scipy",
     .advice = "; for SciPy, use the interpreter python-scipy",
     .memory_mb = kScientificMemoryMb},
    {.name = "python-sklearn",
     .build_option = "--sklearn",
     .package = "sklearn",
     .advice = "; for scikit-learn, use the interpreter python-sklearn",
     .memory_mb = kScientificMemoryMb},
});

/// Returns the interpreter with this name, or null.
[[nodiscard]] inline const Interpreter* find_interpreter(std::string_view name) {
  const auto* const found = std::ranges::find(kInterpreters, name, &Interpreter::name);
  return found == kInterpreters.end() ? nullptr : found;
}

/// Returns the default memory limit of a program, given by its name or path, unless it is the
/// usual.
[[nodiscard]] inline std::optional<std::uint32_t> memory_mb_for(std::string_view program) {
  constexpr std::string_view kExtension = ".wasm";
  program.remove_prefix(program.rfind('/') + 1);
  if (program.ends_with(kExtension)) program.remove_suffix(kExtension.size());
  const Interpreter* const interpreter = find_interpreter(program);
  return interpreter == nullptr ? std::nullopt : interpreter->memory_mb;
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
// Whatever a script contains, the name of a module that it imports has no slash, and a reading
// of the clock is one that it mentions.
#include "tasks/scripts/python_imports.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "tasks/scripts/python_clock.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view source(reinterpret_cast<const char*>(data), size);
  const auto imports = vcp::cli::python_imports(source);
  for (const vcp::cli::PythonImport& import : imports) {
    if (import.name.empty() || import.name.contains('/')) std::abort();
  }
  const std::string reading = vcp::cli::python_clock_reading(source, imports);
  if (!source.contains(reading.substr(reading.rfind('.') + 1))) std::abort();
  return 0;
}

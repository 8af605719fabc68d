// SPDX-License-Identifier: Apache-2.0
// Whatever a script contains, the name of a module that it imports has no slash, and a reading
// of the clock is one that it mentions.
#include "files/python_imports.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view source(reinterpret_cast<const char*>(data), size);
  for (const std::string& name : vcp::cli::python_imports(source)) {
    if (name.empty() || name.contains('/')) std::abort();
  }
  const std::string reading = vcp::cli::python_clock_reading(source);
  if (!source.contains(reading.substr(reading.rfind('.') + 1))) std::abort();
  return 0;
}

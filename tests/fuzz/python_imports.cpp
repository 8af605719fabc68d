// SPDX-License-Identifier: Apache-2.0
// Whatever a script contains, the name of a module that it imports has no slash.
#include "files/python_imports.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  for (const std::string& name :
       vcp::cli::python_imports({reinterpret_cast<const char*>(data), size})) {
    if (name.empty() || name.contains('/')) std::abort();
  }
  return 0;
}

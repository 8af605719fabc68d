// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/check.hpp"

#include <cstdio>
#include <cstdlib>

namespace vcp {

void invariant_broken(const char* what, const char* file, int line) {
  std::fprintf(stderr, "%s:%d: internal error, please report it: check failed: %s\n", file, line,
               what);
  std::abort();
}

}  // namespace vcp

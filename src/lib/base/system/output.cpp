// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/output.hpp"

#include <cerrno>
#include <ostream>
#include <string>
#include <system_error>

namespace vcp {

Result<> finish_output(std::ostream& out) {
  errno = 0;
  if (out.flush()) return {};
  // An earlier write may have failed. Flush again to recover the reason from errno.
  out.clear();
  out.flush();
  const std::string reason = errno == 0 ? "a write failed" : std::generic_category().message(errno);
  out.setstate(std::ios::badbit);
  return fail(Code::io, "cannot write to standard output: " + reason);
}

}  // namespace vcp

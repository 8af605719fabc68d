// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/plain_text.hpp"

namespace vcp::cli {

/// Validates an option whose value becomes a JSON string. JSON cannot carry other bytes than UTF-8,
/// and replacing them would make different values equal.
inline std::string check_utf8(const std::string& value) {
  if (is_utf8(value)) return {};
  return "'" + plain_text(value) +
         "' is not UTF-8; to give a program other bytes, use --input or --file";
}

}  // namespace vcp::cli

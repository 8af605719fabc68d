// SPDX-License-Identifier: Apache-2.0
// A text without placeholders stays as it is. The first line is the value of a parameter.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "sweep/sweep.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  const vcp::cli::Parameters parameters{{"a", text.substr(0, text.find('\n'))}, {"b", "-1e300"}};
  const auto filled = vcp::cli::fill_in(text, parameters, 7);
  const bool has_none = vcp::cli::find_placeholders(text, parameters).names.empty();
  if (filled && has_none && *filled != text) std::abort();
  const vcp::cli::Submission pattern{.module = "m", .inputs = text};
  static_cast<void>(vcp::cli::fill_in(pattern, parameters, 7));
  const vcp::cli::Submission with_files{.module = "m", .files = {text}, .files_from = {text}};
  static_cast<void>(vcp::cli::fill_in(with_files, parameters, 7));
  return 0;
}

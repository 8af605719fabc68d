// SPDX-License-Identifier: Apache-2.0
// No path in a result record escapes its directory, and every record round-trips.
#include "tasks/results/result_record.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto record = vcp::cli::parse_result_record({reinterpret_cast<const char*>(data), size});
  std::string text;
  for (const auto& [path, contents] : record.files) {
    const std::string framed = "/" + path + "/";
    if (framed.contains("//") || framed.contains("/../") || framed.contains('\0')) std::abort();
    for (const vcp::Digest& content : contents) text += vcp::cli::result_record_line(path, content);
  }
  const auto again = vcp::cli::parse_result_record(text);
  if (again.is_damaged || again.files != record.files) std::abort();
  return 0;
}

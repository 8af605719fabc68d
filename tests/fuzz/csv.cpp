// SPDX-License-Identifier: Apache-2.0
// Every row of a table that can be read has a cell for each column, and reads back the same once it
// is written.
#include "sweep/csv.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "sweep/csv_values.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto csv = vcp::cli::read_csv({reinterpret_cast<const char*>(data), size});
  if (!csv || !vcp::cli::read_numbers(*csv)) return 0;
  static_cast<void>(vcp::cli::find_odd_rows(*csv));
  std::vector<std::string> names;
  for (std::size_t i = 0; i < csv->names.size(); ++i) names.push_back("c" + std::to_string(i));
  std::string text;
  vcp::cli::append_csv(text, names);
  for (const auto& row : csv->rows) {
    if (row.size() != csv->names.size()) std::abort();
    vcp::cli::append_csv(text, row);
  }
  const auto again = vcp::cli::read_csv(text);
  if (!again || again->rows != csv->rows) std::abort();
  return 0;
}

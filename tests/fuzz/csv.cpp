// SPDX-License-Identifier: Apache-2.0
// Every row of a table that can be read has a cell for each column, and reads back the same once it
// is written. The same input is also split into cells as a task's output.
#include "base/csv/csv.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "base/csv/csv_values.hpp"
#include "base/csv/json_cells.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto cells = vcp::cli::json_cells(bytes);
  if (cells && cells->size() > vcp::cli::kMaxJsonColumns) std::abort();
  for (const auto kind : {vcp::cli::CsvCells::texts, vcp::cli::CsvCells::unquoted_texts}) {
    const auto texts = vcp::cli::read_csv(bytes, kind);
    for (std::size_t i = 0; texts && i < texts->rows.size(); ++i) {
      const bool is_whole = texts->rows[i].size() == texts->names.size();
      if (is_whole == texts->flaws.contains(texts->lines[i])) std::abort();
    }
  }
  auto csv = vcp::cli::read_csv(bytes);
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
  vcp::cli::drop_row_numbers(*csv);
  if (csv->names.empty() || csv->rows.back().size() != csv->names.size()) std::abort();
  static_cast<void>(vcp::cli::find_odd_rows(*csv));
  return 0;
}

// SPDX-License-Identifier: Apache-2.0
#include "csv_values.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>
#include <cstddef>
#include <cstdlib>
#include <string_view>
#include <utility>

namespace vcp::cli {

namespace {

constexpr std::string_view kDecimalDigits = "0123456789";

/// Removes a spreadsheet's display formatting from a number: the typographic minus sign, and thin
/// or no-break spaces between thousands. Returns any other text unchanged.
std::string plain_number(const std::string& cell) {
  constexpr std::string_view kMinus = "\u2212";
  constexpr std::array<std::string_view, 3> kThinSpaces{"\u00A0", "\u2009", "\u202F"};
  std::string number;
  std::string_view rest = cell;
  while (!rest.empty()) {
    if (rest.starts_with(kMinus) &&
        (number.empty() || number.ends_with('e') || number.ends_with('E'))) {
      number.push_back('-');
      rest.remove_prefix(kMinus.size());
      continue;
    }
    const auto blank = std::ranges::find_if(
        kThinSpaces, [rest](std::string_view each) { return rest.starts_with(each); });
    if (blank != kThinSpaces.end()) {
      rest.remove_prefix(blank->size());
      const std::size_t digits = std::min(rest.find_first_not_of(kDecimalDigits), rest.size());
      if (number.empty() || !kDecimalDigits.contains(number.back()) || digits != 3) return cell;
    }
    if (!kDecimalDigits.contains(rest.front()) &&
        !std::string_view("+-.,eE").contains(rest.front())) {
      return cell;
    }
    number.push_back(rest.front());
    rest.remove_prefix(1);
  }
  return number.find_first_of(kDecimalDigits) == std::string::npos ? cell : number;
}

/// Matches numbers that appear to use commas as thousands separators, such as 12,000 or 1,234.5.
bool is_grouped(std::string_view cell) {
  if (cell.starts_with('-') || cell.starts_with('+')) cell.remove_prefix(1);
  if (cell.find_first_not_of("0123456789,.") != std::string_view::npos) return false;
  cell = cell.substr(0, cell.find('.'));
  std::size_t digits = cell.find(',');
  if (digits == std::string_view::npos || digits == 0 || digits > 3 || cell.front() == '0') {
    return false;
  }
  for (; !cell.empty(); digits = 3) {
    if (cell.substr(0, digits).find_first_not_of(kDecimalDigits) != std::string_view::npos)
      return false;
    cell.remove_prefix(std::min(digits, cell.size()));
    if (cell.empty()) return true;
    if (cell.front() != ',' || cell.size() < 4) return false;
    cell.remove_prefix(1);
  }
  return false;
}

/// Matches numbers such as 1.234,5, in which the meaning of the point is ambiguous.
bool has_both_marks(std::string_view cell) {
  return cell.contains('.') && cell.contains(',') &&
         cell.find_first_not_of("0123456789.,+-") == std::string_view::npos;
}

/// Matches lists such as 128,64,32, which are not a number in any locale.
bool is_number_list(std::string_view cell) {
  return std::ranges::count(cell, ',') > 1 && !is_grouped(cell) &&
         cell.find_first_not_of("0123456789,+-") == std::string_view::npos;
}

/// Matches numbers such as 12.000. In locales with a decimal comma, the point separates thousands.
bool is_grouped_by_points(std::string cell) {
  if (cell.contains(',')) return false;
  std::ranges::replace(cell, '.', ',');
  return is_grouped(cell);
}

/// Matches numbers such as 0.5, which show that the table uses a decimal point.
bool has_decimal_point(const std::string& cell) {
  return cell.contains('.') && is_plain_number(cell) && !is_grouped_by_points(cell);
}

/// Matches cells that are as likely to be a list as a number: 64,32, but not 0,25, 1,5 or 12,25E3.
bool may_be_pair(std::string_view cell) {
  const std::size_t comma = cell.find(',');
  return comma > 1 && comma + 2 < cell.size() && cell[comma + 1] != '0' &&
         cell.find_first_not_of("0123456789,") == std::string_view::npos;
}

/// Replaces no-break spaces with ordinary ones.
std::string with_plain_spaces(std::string_view text) {
  constexpr std::string_view kNoBreakSpace = "\u00A0";
  std::string plain;
  while (!text.empty()) {
    const bool is_fixed = text.starts_with(kNoBreakSpace);
    plain.push_back(is_fixed ? ' ' : text.front());
    text.remove_prefix(is_fixed ? kNoBreakSpace.size() : 1);
  }
  return plain;
}

/// Matches numbers that most programs misread or reject, such as 5%, $12, (1.25), 1.25- or 12 000.
bool is_formatted_number(std::string cell) {
  constexpr std::array<std::string_view, 6> kMarks{"%", "$", "\u20AC", "\u00A3", "(", ")"};
  if (is_plain_number(cell) || has_decimal_comma(cell)) return false;
  if (has_typographic_minus(cell)) return true;
  cell = with_plain_spaces(cell);
  for (const std::string_view mark : kMarks) {
    if (const std::size_t at = cell.find(mark); at != std::string::npos)
      cell.erase(at, mark.size());
  }
  cell.erase(cell.find_last_not_of(" -") + 1);
  cell.erase(0, cell.find_first_not_of(' '));
  if (is_plain_number(cell) || has_decimal_comma(cell)) return true;
  std::ranges::replace(cell, ',', '.');
  std::ranges::replace_if(cell, [](char c) { return c == ' ' || c == '\''; }, ',');
  return is_grouped(cell);
}

std::string line_of(const Csv& csv, std::size_t row) {
  return "line " + std::to_string(csv.lines[row]) + ": ";
}

/// Evidence from other cells about the meaning of a comma in a cell.
struct CommaEvidence {
  bool table_has_points = false;
  bool column_has_lists = false;
  bool column_is_text = false;
};

bool is_mostly_text(const Csv& csv, std::size_t column) {
  const auto texts = std::ranges::count_if(csv.rows, [column](const auto& cells) {
    const std::string& cell = cells[column];
    return !cell.empty() && !is_plain_number(cell) && !has_decimal_comma(cell);
  });
  return 2 * texts > std::ssize(csv.rows);
}

/// Returns the reason why a cell cannot be interpreted, or "" if it can.
std::string number_flaw(const std::string& cell, char separator) {
  const bool grouped = is_grouped(cell);
  if (has_both_marks(cell) && (grouped || separator != ',')) {
    return "write '" + cell + "' without thousands separators";
  }
  // Tab-separated files use the comma either way, depending on the locale.
  if (separator == '\t' && grouped) {
    return "'" + cell +
           "' may have a decimal comma or a thousands separator: write the number with a "
           "point, or without the comma";
  }
  return {};
}

/// Converts the cell's decimal comma, if any. Returns a warning if the cell is ambiguous, or "".
std::string read_number(std::string& cell, const Csv& csv, CommaEvidence evidence) {
  const bool has_comma = has_decimal_comma(cell);
  if (has_comma && csv.separator != ',' && !evidence.column_has_lists) {
    const std::string written = cell;
    std::ranges::replace(cell, ',', '.');
    // Locales with a decimal comma use the semicolon as their separator.
    const bool is_doubted = evidence.table_has_points || evidence.column_is_text;
    if (csv.separator == ';' && csv.names.size() > 1 && !is_doubted) return {};
    return "'" + written + "' is read as the number " + cell +
           "; write numbers with a point, and lists in quotes in a table separated by commas";
  }
  const auto unchanged = [&cell](std::string_view advice) {
    return "is passed on as '" + cell + "'; " + std::string(advice);
  };
  if (is_grouped(cell)) return unchanged("if that is one number, write it without the comma");
  if (has_comma && (csv.separator != ',' || !(evidence.column_has_lists || may_be_pair(cell)))) {
    return unchanged("if that is one number, write it with a point");
  }
  if (csv.separator == ';' && !evidence.table_has_points && is_grouped_by_points(cell)) {
    return unchanged("if the point separates thousands, write the number without it");
  }
  if (is_formatted_number(cell)) return unchanged("if that is a number, write it as a plain one");
  if (cell.size() > 1 && cell.starts_with('"') && cell.ends_with('"')) {
    return unchanged("if the quotes are not part of it, remove the space before them");
  }
  return {};
}

/// Returns the first label of a row in lower case, without a trailing colon.
std::string label_of(const std::vector<std::string>& row) {
  const auto first = std::ranges::find_if(
      row, [](const std::string& cell) { return !cell.empty() && !is_plain_number(cell); });
  if (first == row.end()) return {};
  std::string label = first->substr(0, first->find_last_not_of(": ") + 1);
  std::ranges::transform(label, label.begin(),
                         [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return label;
}

bool has_totals_label(const Csv& csv, std::size_t row) {
  constexpr std::array<std::string_view, 17> kTotals{
      "total", "totals",      "subtotal",       "summe",  "gesamt", "insgesamt",
      "somme", "gesamtsumme", "gesamtergebnis", "totale", "totaal", "zwischensumme",
      "suma",  "summa",       "razem",          "Итого",  "合計"};
  // These are also common parameter values, so they only count in the last of several rows.
  constexpr std::array<std::string_view, 4> kStatistics{"sum", "mean", "average", "mittelwert"};
  const std::vector<std::string>& cells = csv.rows[row];
  const std::string label = label_of(cells);
  if (std::ranges::find(kTotals, label) != kTotals.end()) return true;
  if (label.starts_with("total ") || label.ends_with(" total")) return true;
  return row > 1 && row + 1 == csv.rows.size() && std::ranges::any_of(cells, is_plain_number) &&
         std::ranges::find(kStatistics, label) != kStatistics.end();
}

/// Returns whether every number in the last row is the sum of the numbers above it.
bool ends_with_sums(const Csv& csv) {
  constexpr double kTolerance = 1e-6;
  const std::vector<std::string>& last = csv.rows.back();
  // Two rows often add up to a third by chance (1, 2, 3), so then it must also have an empty cell.
  const bool has_gap = std::ranges::any_of(last, &std::string::empty);
  if (csv.rows.size() < (has_gap ? 3U : 4U)) return false;
  bool has_sum = false;
  for (std::size_t column = 0; column < last.size(); ++column) {
    if (!is_plain_number(last[column])) continue;
    double sum = 0;
    for (std::size_t row = 0; row + 1 < csv.rows.size(); ++row) {
      sum += std::strtod(csv.rows[row][column].c_str(), nullptr);
    }
    const double stated = std::strtod(last[column].c_str(), nullptr);
    if (!std::isfinite(stated) || std::abs(sum - stated) > kTolerance * std::abs(stated))
      return false;
    has_sum = has_sum || stated != 0;
  }
  return has_sum;
}

/// Matches units such as [mm], (kg) or m/s.
bool is_unit(std::string_view cell) {
  constexpr std::array<std::string_view, 24> kUnits{
      "%",  "m",  "mm", "cm",      "km", "nm",  "\u00B5m", "s",  "ms", "h",   "g",   "kg",
      "mg", "ml", "K",  "\u00B0C", "Pa", "kPa", "bar",     "Hz", "V",  "mol", "m/s", "1/s"};
  const bool in_brackets = (cell.starts_with('[') && cell.ends_with(']')) ||
                           (cell.starts_with('(') && cell.ends_with(')'));
  return in_brackets || std::ranges::find(kUnits, cell) != kUnits.end();
}

/// Returns whether the first row looks like units: it contains no numbers, and has either a unit
/// above one numeric column or text above several.
bool begins_with_units(const Csv& csv) {
  const std::vector<std::string>& first = csv.rows.front();
  const auto is_numeric = [](const std::string& cell) {
    return is_plain_number(cell) || has_decimal_comma(cell) || is_formatted_number(cell);
  };
  if (csv.rows.size() < 2 || std::ranges::any_of(first, is_numeric)) return false;
  std::size_t labels = 0;
  for (std::size_t column = 0; column < first.size(); ++column) {
    const auto has_number = [column](const auto& row) { return is_plain_number(row[column]); };
    if (first[column].empty() || !std::all_of(csv.rows.begin() + 1, csv.rows.end(), has_number))
      continue;
    if (is_unit(first[column]) || ++labels > 1) return true;
  }
  return false;
}

/// Matches error values such as #N/A, #DIV/0!, #NAME? or Err:502, localised too, but not #FF0000.
bool is_spreadsheet_error(std::string_view cell) {
  constexpr std::array<std::string_view, 7> kMissing{"#N/A", "#NV",     "#N/D",          "#N/B",
                                                     "#N/V", "#SAKNAS", "#\u041D/\u0414"};
  if (cell.starts_with("Err:")) return is_plain_number(cell.substr(cell.find(':') + 1));
  if (cell.size() < 3 || !cell.starts_with('#')) return false;
  const bool is_upper_case =
      (cell.ends_with('!') || cell.ends_with('?')) &&
      std::ranges::none_of(cell, [](unsigned char c) { return std::islower(c) != 0; });
  return is_upper_case || cell.find_first_not_of('#') == std::string_view::npos ||
         std::ranges::find(kMissing, cell) != kMissing.end();
}

/// Returns a warning about the first spreadsheet error value in a column, or "" if there is none.
std::string find_error_cell(const Csv& csv, std::size_t column) {
  for (std::size_t row = 0; row < csv.rows.size(); ++row) {
    const std::string& cell = csv.rows[row][column];
    if (!is_spreadsheet_error(cell)) continue;
    return line_of(csv, row) + csv.names[column] + " is passed on as '" + cell +
           "', which is how a spreadsheet shows an error";
  }
  return {};
}

/// Returns a warning about the first non-numeric cell in a mostly numeric column, or "".
std::string find_odd_cell(const Csv& csv, std::size_t column, std::size_t first_row) {
  std::size_t numbers = 0;
  std::size_t odd = csv.rows.size();
  for (std::size_t row = first_row; row < csv.rows.size(); ++row) {
    const std::string& cell = csv.rows[row][column];
    if (is_plain_number(cell)) {
      ++numbers;
    } else if (!has_decimal_comma(cell) && !is_grouped(cell) && !is_number_list(cell) &&
               !is_formatted_number(cell)) {  // read_numbers() handles these.
      odd = std::min(odd, row);
    }
  }
  if (odd == csv.rows.size() || 2 * numbers <= csv.rows.size() - first_row) return {};
  return line_of(csv, odd) + csv.names[column] + " is passed on as '" + csv.rows[odd][column] +
         "', but most of its values are numbers";
}

}  // namespace

bool has_typographic_minus(std::string_view text) {
  constexpr std::array<std::string_view, 5> kDashes{"\u2212", "\u2013", "\u2014", "\u2011",
                                                    "\uFF0D"};
  std::string number(text);
  for (const std::string_view dash : kDashes) {
    // A number has at most two signs: its own and its exponent's.
    for (int sign = 0; sign < 2 && number.contains(dash); ++sign) {
      number.replace(number.find(dash), dash.size(), "-");
    }
  }
  return number != text && (is_plain_number(number) || has_decimal_comma(number));
}

void drop_row_numbers(Csv& csv) {
  if (!csv.has_row_names) return;
  const std::string& first = csv.rows.front().front();
  const std::size_t start = first == "1" ? 1 : 0;
  for (std::size_t row = 0; row < csv.rows.size(); ++row) {
    if (csv.rows[row].front() != (first.empty() ? "" : std::to_string(start + row))) return;
  }
  csv.has_row_names = false;
  csv.names.erase(csv.names.begin());
  for (std::vector<std::string>& cells : csv.rows) cells.erase(cells.begin());
}

Result<std::vector<std::string>> read_numbers(Csv& csv) {
  CommaEvidence evidence;
  for (std::size_t row = 0; row < csv.rows.size(); ++row) {
    for (std::size_t column = 0; column < csv.names.size(); ++column) {
      std::string& cell = csv.rows[row][column];
      cell = plain_number(cell);
      if (const std::string flaw = number_flaw(cell, csv.separator); !flaw.empty()) {
        return fail(Code::invalid, line_of(csv, row) + csv.names[column] + ": " + flaw);
      }
      evidence.table_has_points = evidence.table_has_points || has_decimal_point(cell);
    }
  }
  std::vector<std::string> warnings;
  for (std::size_t column = 0; column < csv.names.size(); ++column) {
    evidence.column_has_lists = std::ranges::any_of(
        csv.rows, [column](const auto& cells) { return is_number_list(cells[column]); });
    evidence.column_is_text = is_mostly_text(csv, column);
    bool warned = false;
    for (std::size_t row = 0; row < csv.rows.size(); ++row) {
      const std::string doubt = read_number(csv.rows[row][column], csv, evidence);
      if (doubt.empty() || std::exchange(warned, true)) continue;
      warnings.push_back(line_of(csv, row) + csv.names[column] + " " + doubt);
    }
  }
  return warnings;
}

std::vector<std::string> find_odd_rows(const Csv& csv) {
  constexpr std::size_t kMaxOddRows = 10;
  std::vector<std::string> warnings;
  const bool has_units = begins_with_units(csv) && csv.rows.front() != csv.names;
  if (has_units) {
    warnings.push_back(line_of(csv, 0) + "'" +
                       *std::ranges::find_if_not(csv.rows.front(), &std::string::empty) +
                       "' begins what looks like a row of units, which is run like any other; "
                       "delete it if it is one");
  }
  for (std::size_t row = 0; row < csv.rows.size() && warnings.size() < kMaxOddRows; ++row) {
    const bool is_last = row + 1 == csv.rows.size();
    if (csv.rows[row] == csv.names) {
      warnings.push_back(line_of(csv, row) +
                         "repeats the column names, but is run like any other row");
    } else if (has_totals_label(csv, row) || (is_last && ends_with_sums(csv))) {
      const std::string& first = csv.rows[row].front();
      warnings.push_back(line_of(csv, row) + (first.empty() ? "" : "'" + first + "' ") +
                         "looks like a row of totals, but is run like any other; delete it if it "
                         "is one");
    }
  }
  for (std::size_t column = 0; column < csv.names.size(); ++column) {
    std::string odd = find_error_cell(csv, column);
    if (odd.empty()) odd = find_odd_cell(csv, column, has_units ? 1 : 0);
    if (!odd.empty()) warnings.push_back(std::move(odd));
  }
  return warnings;
}

}  // namespace vcp::cli

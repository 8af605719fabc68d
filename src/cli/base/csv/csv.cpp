// SPDX-License-Identifier: Apache-2.0
#include "csv.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <iterator>
#include <optional>
#include <unordered_map>

#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

using Cells = std::vector<std::string>;

std::unexpected<Error> line_error(std::size_t line, const std::string& detail) {
  return fail(Code::invalid, "line " + std::to_string(line) + ": " + detail);
}

/// Removes the first character if it is one of `characters`, and returns whether it was.
bool skip_one_of(std::string_view& text, std::string_view characters) {
  if (text.empty() || !characters.contains(text.front())) return false;
  text.remove_prefix(1);
  return true;
}

/// Removes leading digits, and returns whether there were any.
bool skip_digits(std::string_view& text) {
  const std::size_t count = std::min(text.find_first_not_of("0123456789"), text.size());
  text.remove_prefix(count);
  return count > 0;
}

bool is_exponent_or_empty(std::string_view text) {
  if (!skip_one_of(text, "eE")) return text.empty();
  skip_one_of(text, "+-");
  return skip_digits(text) && text.empty();
}

/// Returns the most frequent separator outside quotes in a row, or nullopt if it has none.
std::optional<char> separator_in(std::string_view row) {
  std::size_t most = 0;
  std::optional<char> separator;
  for (const char candidate : {',', ';', '\t'}) {
    std::size_t count = 0;
    bool quoted = false;
    for (const char c : row) {
      if (c == '"') quoted = !quoted;
      if (!quoted && c == candidate) ++count;
    }
    if (count > most) {
      most = count;
      separator = candidate;
    }
  }
  return separator;
}

/// Detects the separator from the first row that has more than one cell.
char separator_of(std::string_view text) {
  bool quoted = false;
  std::size_t start = 0;
  for (std::size_t at = 0; at <= text.size(); ++at) {
    if (at < text.size() && text[at] == '"') quoted = !quoted;
    if (at < text.size() && (quoted || text[at] != '\n')) continue;
    std::string_view row = text.substr(start, at - start);
    if (row.ends_with('\r')) row.remove_suffix(1);
    // Below a single-column header, the comma is part of the number.
    if (start > 0 && has_decimal_comma(trim(row))) return ';';
    if (const auto separator = separator_in(row)) return *separator;
    start = at + 1;
  }
  return ',';
}

/// Consumes Excel's separator directive, such as "sep=;", if present, and returns the separator.
std::optional<char> take_directive(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  const bool ends = line.size() == 5 || (line.size() == 6 && line.ends_with('\r'));
  if (!ends || (!line.starts_with("sep=") && !line.starts_with("SEP="))) return std::nullopt;
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line[4];
}

/// Splits text into rows. Must not be used after an error.
class RowReader {
 public:
  RowReader(std::string_view text, char separator, bool has_quoting, std::size_t first_line)
      : text_(text), separator_(separator), has_quoting_(has_quoting), next_line_(first_line) {}

  [[nodiscard]] bool done() const { return text_.empty(); }
  [[nodiscard]] bool at_quote() const { return has_quoting_ && text_.starts_with('"'); }
  [[nodiscard]] std::size_t line() const { return line_; }  ///< where the last row read began

  Result<Cells> next(bool is_literal) {
    line_ = next_line_;
    Cells cells;
    do {
      VCP_TRY_ASSIGN(std::string cell, at_quote() ? quoted(is_literal) : plain(is_literal));
      cells.push_back(std::move(cell));
    } while (take(separator_));
    // Python's csv module writes "\r\r\n" on Windows, unless it is told not to.
    text_.remove_prefix(std::min(text_.find_first_not_of('\r'), text_.size()));
    if (take('\n')) {
      ++next_line_;
    } else if (is_literal && !done()) {
      return line_error(line_, "there is a carriage return and more text after a closing quote");
    }
    return cells;
  }

 private:
  bool take(char c) {
    if (!text_.starts_with(c)) return false;
    text_.remove_prefix(1);
    return true;
  }

  Result<std::string> plain(bool keeps_spaces) {
    std::size_t end = 0;
    while (end < text_.size() && text_[end] != separator_ && text_[end] != '\n') ++end;
    std::string_view cell = text_.substr(0, end);
    text_.remove_prefix(end);
    if (text_.empty() || text_.front() == '\n') {
      cell = cell.substr(0, cell.find_last_not_of('\r') + 1);
    }
    return std::string(keeps_spaces ? cell : trim(cell));
  }

  Result<std::string> quoted(bool is_literal) {
    take('"');
    std::string cell;
    while (true) {
      const std::size_t end = text_.find('"');
      if (end == std::string_view::npos) return line_error(line_, "a quote is not closed");
      cell.append(text_.substr(0, end));
      text_.remove_prefix(end + 1);
      if (!take('"')) break;
      cell.push_back('"');
    }
    next_line_ += static_cast<std::size_t>(std::ranges::count(cell, '\n'));
    const bool ends = text_.empty() || text_.front() == separator_ || text_.front() == '\n' ||
                      text_.front() == '\r';
    if (ends) return cell;
    std::string flaw = "there is text after a closing quote";
    if (is_literal) {
      flaw += "; put the whole cell in quotes, and double the quotes inside it";
    } else if (text_.front() == ' ') {
      flaw +=
          "; separate cells with commas, not spaces (in R, use write.csv with row.names = FALSE)";
    }
    return line_error(line_, flaw);
  }

  std::string_view text_;
  const char separator_;
  const bool has_quoting_;
  std::size_t line_ = 1;
  std::size_t next_line_;
};

/// Returns hints about the usual causes of a row with more cells than there are columns.
std::string advice_on_extra_cells(const Cells& cells, const Csv& csv) {
  std::string advice;
  if (csv.rows.empty() && cells.size() == csv.names.size() + 1) {
    advice = "; if the first cell is a row name, leave it out (in R, row.names = FALSE)";
  }
  if (csv.separator != ',') return advice;
  const auto split = std::ranges::adjacent_find(
      cells,
      [](const std::string& a, const std::string& b) { return has_decimal_comma(a + "," + b); });
  if (split == cells.end()) {
    return advice + "; a cell with a comma needs quotes, with no space before them";
  }
  return advice + "; if " + *split + "," + *std::next(split) +
         " has a decimal comma, write it with a point, or separate the cells with semicolons";
}

/// Adds a row without the surplus empty cells at its end. Unless one cell per column remains, this
/// fails for values, and notes a flaw for texts. `header_cells` includes the empty ones.
Result<> add_row(Csv& csv, Cells cells, std::size_t line, bool has_texts,
                 std::size_t header_cells) {
  // A separator in a text moves an empty last cell beyond the header.
  if (!has_texts || cells.size() <= header_cells) {
    while (cells.size() > csv.names.size() && cells.back().empty()) cells.pop_back();
  }
  if (cells.size() != csv.names.size()) {
    std::string flaw = "has " + std::to_string(cells.size()) + " cells, and the first row has " +
                       std::to_string(csv.names.size()) +
                       (csv.rows.empty() ? ": it must contain the column names" : "") +
                       (cells.size() > csv.names.size() ? advice_on_extra_cells(cells, csv) : "");
    if (!has_texts) return line_error(line, flaw);
    csv.flaws.emplace(line, std::move(flaw));
    cells.clear();
  }
  csv.lines.push_back(line);
  csv.rows.push_back(std::move(cells));
  return {};
}

/// Returns whether the cells look like column names. If so, a single cell above them is a title.
bool are_names(const Cells& cells) {
  return cells.size() > 1 && std::ranges::all_of(cells, [](const std::string& cell) {
           return !cell.empty() && std::isalpha(static_cast<unsigned char>(cell.front())) != 0;
         });
}

Result<> check_names(const Cells& names, std::size_t line) {
  std::unordered_map<std::string_view, std::size_t> uses;
  for (const std::string& name : names) ++uses[name];
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (names[i].empty())
      return line_error(line, "column " + std::to_string(i + 1) + " has no name");
    if (uses[names[i]] > 1) {
      return line_error(line, "several columns are called '" + names[i] + "'");
    }
  }
  return {};
}

bool is_empty(const Cells& cells) {
  return std::ranges::all_of(cells, [](const std::string& cell) { return cell.empty(); });
}

/// Returns whether the text is an infinity or a NaN as programs print it, such as -inf or -nan.
bool is_non_finite_number(std::string_view text) {
  skip_one_of(text, "+-");
  if (text.size() > std::string_view("infinity").size()) return false;
  const std::string word = lower_case(text);
  return word == "inf" || word == "infinity" || word == "nan";
}

}  // namespace

Result<Csv> read_csv(std::string_view bytes, CsvCells kind, std::optional<char> separator) {
  std::string converted;
  std::string_view text = as_utf8(bytes, converted);
  if (!is_utf8(text)) {
    std::size_t line = 1;
    for (std::string_view rest = text; is_utf8(rest.substr(0, rest.find('\n')));) {
      rest.remove_prefix(std::min(rest.find('\n'), rest.size() - 1) + 1);
      ++line;
    }
    return line_error(line,
                      "is not UTF-8; save the table as \"CSV UTF-8\", or name its encoding: "
                      "--encoding windows-1252");
  }
  if (text.contains('\0')) return fail(Code::invalid, "is not a text file");
  // Convert classic Mac OS line endings, which Excel still offers.
  if (!text.contains('\n') && text.contains('\r')) {
    converted = std::string(text);
    std::ranges::replace(converted, '\r', '\n');
    text = converted;
  }
  const std::optional<char> declared = take_directive(text);
  Csv csv;
  const bool has_texts = kind != CsvCells::values;
  if (has_texts) text = text.substr(0, text.find_last_not_of("\r\n") + 1);
  if (declared) separator = declared;
  csv.separator =
      separator ? *separator : separator_of(has_texts ? text.substr(0, text.find('\n')) : text);
  RowReader rows(text, csv.separator, kind != CsvCells::unquoted_texts, declared ? 2 : 1);
  std::size_t header_cells = 0;
  while (!rows.done()) {
    // In a single column, pandas and others write a missing value as "", unlike a blank line.
    const bool is_quoted_value = csv.names.size() == 1 && rows.at_quote();
    const bool is_literal = has_texts && !csv.names.empty();
    VCP_TRY_ASSIGN(Cells cells, rows.next(is_literal));
    const bool is_text = is_literal && (cells.size() > 1 || csv.names.size() == 1);
    if (is_empty(cells) && !is_quoted_value && !is_text) continue;
    const bool below_title = !has_texts && csv.names.size() == 1 && are_names(cells) &&
                             std::ranges::all_of(csv.rows, is_empty);
    if (csv.names.empty() || below_title) {
      csv.rows.clear();
      csv.lines.clear();
      header_cells = cells.size();
      while (cells.back().empty()) cells.pop_back();
      csv.has_row_names = cells.front().empty();
      if (csv.has_row_names) cells.front() = kRowName;
      if (!has_texts) VCP_TRY(check_names(cells, rows.line()));  // Texts use only one column.
      csv.names = std::move(cells);
      continue;
    }
    VCP_TRY(add_row(csv, std::move(cells), rows.line(), has_texts, header_cells));
  }
  if (csv.rows.empty()) return fail(Code::invalid, "has no rows below the header");
  if (csv.flaws.size() < csv.rows.size()) return csv;
  return line_error(csv.lines.front(), csv.flaws.begin()->second);
}

void append_csv_cell(std::string& out, std::string_view cell) {
  const bool plain = cell.find_first_of(",;\t\"\r\n") == std::string_view::npos;
  if (plain && trim(cell) == cell) {
    out.append(cell);
    return;
  }
  out.push_back('"');
  for (const char c : cell) out.append(c == '"' ? 2 : 1, c);
  out.push_back('"');
}

void append_csv(std::string& out, const std::vector<std::string>& cells) {
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (i > 0) out.push_back(',');
    append_csv_cell(out, cells[i]);
  }
  // A blank line would be skipped when it is read.
  if (cells.size() == 1 && cells.front().empty()) out.append(R"("")");
  out.push_back('\n');
}

bool is_plain_number(std::string_view text) {
  skip_one_of(text, "+-");
  const bool has_whole = skip_digits(text);
  const bool has_fraction = skip_one_of(text, ".") && skip_digits(text);
  return (has_whole || has_fraction) && is_exponent_or_empty(text);
}

bool has_decimal_comma(std::string_view text) {
  skip_one_of(text, "+-");
  return skip_digits(text) && skip_one_of(text, ",") && skip_digits(text) &&
         is_exponent_or_empty(text);
}

std::string escape_formula(std::string cell) {
  // East Asian spreadsheets also accept the full-width signs.
  constexpr std::array<std::string_view, 8> kSigns{"=",      "+",      "-",      "@",
                                                   "\uFF1D", "\uFF0B", "\uFF0D", "\uFF20"};
  if (is_plain_number(trim(cell)) || is_non_finite_number(trim(cell))) return cell;
  // Spreadsheets may drop spaces and control characters before they look for a sign.
  const auto visible = std::ranges::find_if(cell, [](unsigned char c) { return c > ' '; });
  const std::string_view before(cell.begin(), visible);
  const std::string_view rest(visible, cell.end());
  const bool is_formula =
      before.find_first_of("\t\r") != std::string_view::npos ||
      std::ranges::any_of(kSigns, [rest](std::string_view sign) { return rest.starts_with(sign); });
  if (is_formula) cell.insert(0, 1, '\'');
  return cell;
}

}  // namespace vcp::cli

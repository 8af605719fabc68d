// SPDX-License-Identifier: Apache-2.0
#include "cli/csv.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <optional>

#include "vcp/base/encoding.hpp"
#include "vcp/base/text.hpp"

namespace vcp::cli {

namespace {

using Cells = std::vector<std::string>;

constexpr std::string_view kBlanks = " \t";
constexpr std::string_view kDigits = "0123456789";

std::unexpected<Error> wrong(std::size_t line, const std::string& detail) {
  return fail(Code::invalid, "line " + std::to_string(line) + ": " + detail);
}

std::string_view trimmed(std::string_view text) {
  const std::size_t first = text.find_first_not_of(kBlanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(kBlanks) + 1 - first);
}

/// Whether all of it is digits with one comma between them, after a sign perhaps.
bool has_decimal_comma(std::string_view cell) {
  if (cell.starts_with('-') || cell.starts_with('+')) cell.remove_prefix(1);
  const std::size_t comma = cell.find(',');
  return comma != std::string_view::npos && comma > 0 && comma + 1 < cell.size() &&
         cell.substr(0, comma).find_first_not_of(kDigits) == std::string_view::npos &&
         cell.substr(comma + 1).find_first_not_of(kDigits) == std::string_view::npos;
}

/// What separates the cells of a row: the most frequent of these outside quotes, if there is any.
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

/// The character that separates cells, by the first row that has several.
char separator_of(std::string_view text) {
  bool quoted = false;
  std::size_t start = 0;
  for (std::size_t at = 0; at <= text.size(); ++at) {
    if (at < text.size() && text[at] == '"') quoted = !quoted;
    if (at < text.size() && (quoted || text[at] != '\n')) continue;
    std::string_view row = text.substr(start, at - start);
    if (row.ends_with('\r')) row.remove_suffix(1);
    // Below the name of a single column the comma is part of the number.
    if (start > 0 && has_decimal_comma(trimmed(row))) return ';';
    if (const auto separator = separator_in(row)) return *separator;
    start = at + 1;
  }
  return ',';
}

/// Takes the line away by which a file tells Excel its separator, as in "sep=;".
std::optional<char> take_directive(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  const bool ends = line.size() == 5 || (line.size() == 6 && line.ends_with('\r'));
  if (!ends || (!line.starts_with("sep=") && !line.starts_with("SEP="))) return std::nullopt;
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line[4];
}

/// Cuts a text into rows. After an error there are no more.
class Rows {
 public:
  Rows(std::string_view text, char separator, std::size_t first_line)
      : text_(text), separator_(separator), next_line_(first_line) {}

  [[nodiscard]] bool done() const { return text_.empty(); }
  [[nodiscard]] std::size_t line() const { return line_; }  ///< where the last row began

  Result<Cells> next() {
    line_ = next_line_;
    Cells cells;
    do {
      Result<std::string> cell = text_.starts_with('"') ? quoted() : plain();
      if (!cell) return std::unexpected(cell.error());
      cells.push_back(std::move(*cell));
    } while (take(separator_));
    take('\r');
    if (take('\n')) ++next_line_;
    return cells;
  }

 private:
  bool take(char c) {
    if (!text_.starts_with(c)) return false;
    text_.remove_prefix(1);
    return true;
  }

  Result<std::string> plain() {
    std::size_t end = 0;
    while (end < text_.size() && text_[end] != separator_ && text_[end] != '\n') ++end;
    std::string_view cell = text_.substr(0, end);
    text_.remove_prefix(end);
    if (cell.ends_with('\r') && (text_.empty() || text_.front() == '\n')) cell.remove_suffix(1);
    return std::string(trimmed(cell));
  }

  Result<std::string> quoted() {
    take('"');
    std::string cell;
    while (true) {
      const std::size_t end = text_.find('"');
      if (end == std::string_view::npos) return wrong(line_, "a quote is not closed");
      cell.append(text_.substr(0, end));
      text_.remove_prefix(end + 1);
      if (!take('"')) break;
      cell.push_back('"');
    }
    next_line_ += static_cast<std::size_t>(std::ranges::count(cell, '\n'));
    const bool ends = text_.empty() || text_.front() == separator_ || text_.front() == '\n' ||
                      text_.front() == '\r';
    if (!ends) return wrong(line_, "there is text behind a closing quote");
    return cell;
  }

  std::string_view text_;
  const char separator_;
  std::size_t line_ = 1;
  std::size_t next_line_;
};

/// A number as programs read it, without what spreadsheets show people in it: the typographic minus
/// sign, and blanks between thousands that are no ordinary ones. Other text as it is.
std::string plain_number(const std::string& cell) {
  constexpr std::string_view kMinus = "\u2212";
  constexpr std::array<std::string_view, 3> kThinBlanks{"\u00A0", "\u2009", "\u202F"};
  std::string number;
  std::string_view rest = cell;
  if (rest.starts_with(kMinus)) {
    number = "-";
    rest.remove_prefix(kMinus.size());
  }
  while (!rest.empty()) {
    const auto blank = std::ranges::find_if(
        kThinBlanks, [rest](std::string_view each) { return rest.starts_with(each); });
    if (blank != kThinBlanks.end()) {
      rest.remove_prefix(blank->size());
      const std::size_t digits = std::min(rest.find_first_not_of(kDigits), rest.size());
      if (number.empty() || !kDigits.contains(number.back()) || digits != 3) return cell;
    }
    if (!kDigits.contains(rest.front()) && !std::string_view("+-.,eE").contains(rest.front())) {
      return cell;
    }
    number.push_back(rest.front());
    rest.remove_prefix(1);
  }
  return number.find_first_of(kDigits) == std::string::npos ? cell : number;
}

/// Such as 12,000 or 1,234.5: commas between thousands, as far as can be seen.
bool is_grouped(std::string_view cell) {
  if (cell.starts_with('-') || cell.starts_with('+')) cell.remove_prefix(1);
  cell = cell.substr(0, cell.find('.'));
  std::size_t digits = cell.find(',');
  if (digits == std::string_view::npos || digits == 0 || digits > 3 || cell.front() == '0') {
    return false;
  }
  for (; !cell.empty(); digits = 3) {
    if (cell.substr(0, digits).find_first_not_of(kDigits) != std::string_view::npos) return false;
    cell.remove_prefix(std::min(digits, cell.size()));
    if (cell.empty()) return true;
    if (cell.front() != ',' || cell.size() < 4) return false;
    cell.remove_prefix(1);
  }
  return false;
}

/// Such as 1.234,5: whether the point means anything cannot be known.
bool has_both_marks(std::string_view cell) {
  return cell.contains('.') && cell.contains(',') &&
         cell.find_first_not_of("0123456789.,+-") == std::string_view::npos;
}

/// Gives a row as many cells as there are columns.
Result<> fit(Cells& cells, const Csv& csv, std::size_t line) {
  while (cells.size() > csv.names.size() && cells.back().empty()) cells.pop_back();
  if (cells.size() == csv.names.size()) return {};
  return wrong(line, "has " + std::to_string(cells.size()) + " cells, and the first row has " +
                         std::to_string(csv.names.size()) +
                         (csv.rows.empty() ? ": it must have the names of the columns" : ""));
}

/// Whether these can be the names of columns, below a row that has a single cell: a title.
bool are_names(const Cells& cells) {
  return cells.size() > 1 && std::ranges::all_of(cells, [](const std::string& cell) {
           return !cell.empty() && std::isalpha(static_cast<unsigned char>(cell.front())) != 0;
         });
}

Result<> check_names(const Cells& names, std::size_t line) {
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (names[i].empty()) return wrong(line, "column " + std::to_string(i + 1) + " has no name");
    if (std::ranges::count(names, names[i]) > 1) {
      return wrong(line, "several columns are called '" + names[i] + "'");
    }
  }
  return {};
}

/// Makes numbers of what spreadsheets show as such, where that is clear.
Result<> read_numbers(Cells& cells, Csv& csv, std::size_t line, char separator) {
  for (std::size_t i = 0; i < cells.size(); ++i) {
    std::string& cell = cells[i];
    cell = plain_number(cell);
    const bool grouped = is_grouped(cell);
    if (has_both_marks(cell) && (grouped || separator != ',')) {
      return wrong(line, csv.names[i] + ": write '" + cell + "' without separators of thousands");
    }
    // Which of them a tab comes with depends on the country.
    if (separator == '\t' && grouped) {
      return wrong(line, csv.names[i] + ": '" + cell +
                             "' may have a decimal comma or a separator of thousands: write the "
                             "number with a point, or without the comma");
    }
    if (separator == ',' && grouped && csv.doubt.empty()) {
      csv.doubt = "line " + std::to_string(line) + ": " + csv.names[i] + " is passed on as '" +
                  cell + "'; if that is one number, write it without the comma";
    }
    if (separator != ',' && has_decimal_comma(cell)) std::ranges::replace(cell, ',', '.');
  }
  return {};
}

bool is_empty(const Cells& cells) {
  return std::ranges::all_of(cells, [](const std::string& cell) { return cell.empty(); });
}

}  // namespace

Result<Csv> read_csv(std::string_view bytes) {
  std::string converted;
  std::string_view text = as_utf8(bytes, converted);
  if (!is_utf8(text)) {
    std::size_t line = 1;
    for (std::string_view rest = text; is_utf8(rest.substr(0, rest.find('\n')));) {
      rest.remove_prefix(std::min(rest.find('\n'), rest.size() - 1) + 1);
      ++line;
    }
    return wrong(line, "is not UTF-8; save the table as \"CSV UTF-8\"");
  }
  if (text.contains('\0')) return fail(Code::invalid, "is not a text");
  // The ends of lines of old Macs, which Excel still offers.
  if (!text.contains('\n') && text.contains('\r')) {
    converted = std::string(text);
    std::ranges::replace(converted, '\r', '\n');
    text = converted;
  }
  const std::optional<char> told = take_directive(text);
  const char separator = told ? *told : separator_of(text);
  Csv csv;
  for (Rows rows(text, separator, told ? 2 : 1); !rows.done();) {
    Result<Cells> cells = rows.next();
    if (!cells) return std::unexpected(cells.error());
    if (is_empty(*cells)) continue;
    const bool below_title = csv.names.size() == 1 && csv.rows.empty() && are_names(*cells);
    if (csv.names.empty() || below_title) {
      while (cells->back().empty()) cells->pop_back();
      if (const Result<> good = check_names(*cells, rows.line()); !good) {
        return std::unexpected(good.error());
      }
      csv.names = std::move(*cells);
      continue;
    }
    Result<> good = fit(*cells, csv, rows.line());
    if (good) good = read_numbers(*cells, csv, rows.line(), separator);
    if (!good) return std::unexpected(good.error());
    csv.rows.push_back(std::move(*cells));
  }
  if (csv.rows.empty()) return fail(Code::invalid, "has no rows below the names of the columns");
  return csv;
}

void append_csv(std::string& out, const std::vector<std::string>& cells) {
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (i > 0) out.push_back(',');
    const bool plain = cells[i].find_first_of(",;\t\"\r\n") == std::string::npos;
    if (plain && trimmed(cells[i]) == cells[i]) {
      out.append(cells[i]);
      continue;
    }
    out.push_back('"');
    for (const char c : cells[i]) out.append(c == '"' ? 2 : 1, c);
    out.push_back('"');
  }
  out.push_back('\n');
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include "vcp/terminal/table.hpp"

#include <unistd.h>

#include <algorithm>
#include <ranges>

#include "vcp/terminal/terminal.hpp"

namespace vcp::terminal {

void Table::add(std::vector<std::string> cells) {
  for (std::string& cell : cells) cell = strip_controls(std::move(cell));
  rows_.push_back(std::move(cells));
}

std::string Table::render(std::size_t width, bool colours) const {
  std::vector<std::size_t> widths(rows_.front().size());
  for (const auto& row : rows_) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], width_of(row[i]));
  }
  std::string text;
  for (const auto& row : rows_) {
    std::string line;
    std::vector<std::size_t> begins;
    for (std::size_t i = 0; i < row.size(); ++i) {
      begins.push_back(line.size());
      line += row[i];
      if (i + 1 == row.size()) break;
      // Cap the padding, so that one huge cell does not inflate rows that are truncated anyway.
      const std::size_t padding = widths[i] - width_of(row[i]) + 2;
      line.append(width == 0 ? padding : std::min(padding, width), ' ');
    }
    line.erase(line.find_last_not_of(' ') + 1);
    line = cut(line, width);
    if (colours && text.empty()) {
      line = std::string(kBold).append(line).append(kPlain);
    } else if (colours) {
      for (std::size_t i = row.size(); i-- > 0;) {  // Right to left, so offsets stay valid.
        const std::string_view colour = colour_of(row[i]);
        if (colour.empty() ||
            !std::string_view(line).substr(std::min(begins[i], line.size())).starts_with(row[i]))
          continue;
        line.insert(begins[i] + row[i].size(), kPlain).insert(begins[i], colour);
      }
    }
    text += line + "\n";
  }
  return text;
}

std::string Table::render() const { return render(terminal_width(), has_colours(STDOUT_FILENO)); }

}  // namespace vcp::terminal

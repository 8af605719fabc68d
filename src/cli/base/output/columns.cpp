// SPDX-License-Identifier: Apache-2.0
#include "columns.hpp"

#include <array>
#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>

#include "vcp/base/time.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/table.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

std::string as_text(const Json& value) {
  if (value.is_null()) return {};
  return value.is_string() ? value.get<std::string>() : to_text(value);
}

std::string as_rounded(const Json& value) {
  if (!value.is_number()) return "-";
  const std::string text = std::to_string(std::round(value.get<double>() * 10) / 10);
  return text.substr(0, text.find('.') + 2);
}

std::string as_age(const Json& value) { return terminal::age(as_text(value), SystemClock().now()); }

std::string as_short_hash(const Json& value) { return terminal::short_hash(as_text(value)); }

std::string as_pairs(const Json& value) {
  std::string text;
  for (const auto& member : value.items()) {
    text += (text.empty() ? "" : ", ") + member.key() + "=" + as_text(member.value());
  }
  return text;
}

std::string cell(const Json& item, std::string_view pointer, CellFormat format) {
  const Json::json_pointer path{std::string(pointer)};
  return item.contains(path) ? format(item.at(path)) : format(nullptr);
}

Columns node_columns() {
  constexpr CellFormat kFreeSlots = [](const Json& node) {
    return cell(node, "/slots_free") + "/" + cell(node, "/slots");
  };
  static constexpr auto kNodeColumns = std::to_array<Column>({
      {"NODE", "/node_id"},
      {"STATUS", "/status"},
      {"HEALTH", "/health_score", as_rounded},
      {"REGION", "/region"},
      {"TYPE", "/node_type"},
      {"FREE", "", kFreeSlots},
      {"CPU %", "/telemetry/cpu_usage_percent", as_rounded},
      {"MEM %", "/telemetry/memory_usage_percent", as_rounded},
      {"°C", "/telemetry/temperature_c", as_rounded},
      {"DONE", "/completed"},
      {"FAILED", "/failed"},
      {"SEEN", "/last_seen", as_age},
      {"RELEASE", "/release"},
  });
  if (terminal::terminal_width() > 0) return kNodeColumns;
  // Scripts select columns by position, so they do not get the release.
  return Columns(kNodeColumns).first(kNodeColumns.size() - 1);
}

Result<std::string> table_of(const std::vector<std::string>& items, Columns columns) {
  std::vector<std::string> row;
  for (const Column& column : columns) row.emplace_back(column.heading);
  terminal::Table table(std::exchange(row, {}));
  for (const std::string& text : items) {
    VCP_TRY_ASSIGN(const Json item, parse_json(text));
    for (const Column& column : columns) row.push_back(cell(item, column.pointer, column.format));
    table.add(std::exchange(row, {}));
  }
  return table.render();
}

}  // namespace vcp::cli

// SPDX-License-Identifier: Apache-2.0
#include "inputs.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/csv/csv.hpp"
#include "base/csv/json_cells.hpp"
#include "base/files/files.hpp"
#include "base/output/warning.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

Result<ModelItems> items_of_folder(const std::string& folder) {
  VCP_TRY_ASSIGN(const auto names, list_input_folder(folder));
  ModelItems items{.kind = "file"};
  for (const std::string& name : names) {
    items.list.push_back({.name = name, .path = (fs::path(folder) / name).string()});
  }
  return items;
}

/// Some programs that write TSV quote cells as in CSV, and others never do.
Result<Csv> read_tsv(std::string_view bytes, const std::string& path) {
  auto csv = read_csv(bytes, CsvCells::texts, '\t');
  if (!csv) {
    auto unquoted = read_csv(bytes, CsvCells::unquoted_texts, '\t');
    if (!unquoted) return csv;
    print_warning(path + ": its quotes do not enclose cells, so they are kept as text");
    return unquoted;
  }
  const auto may_be_rows = [&csv](const std::string& cell) {
    return cell.contains('\n') && (cell.contains('\t') || csv->names.size() == 1);
  };
  for (std::size_t row = 0; row < csv->rows.size(); ++row) {
    if (std::ranges::none_of(csv->rows[row], may_be_rows)) continue;
    print_warning(path + ": line " + std::to_string(csv->lines[row]) +
                  ": quotes join several lines into one cell; if these are rows of their own, "
                  "save the table as CSV or JSON Lines");
    break;
  }
  return csv;
}

Result<ModelItems> items_of_table(const ItemSource& source, bool is_tsv) {
  const auto& [path, column, encoding] = source;
  VCP_TRY_ASSIGN(const std::string bytes, read_table_file(path, kMaxInputBytes, encoding));
  auto csv = is_tsv ? read_tsv(bytes, path) : read_csv(bytes, CsvCells::texts);
  if (!csv) return fail(csv.error().code, path + ": " + csv.error().message);
  const bool is_evident = column.empty() && csv->names.size() == 1;
  const auto found = is_evident ? csv->names.begin() : std::ranges::find(csv->names, column);
  if (!is_evident && (column.empty() || std::ranges::count(csv->names, column) != 1)) {
    const std::string flaw =
        column.empty() ? "needs --column" : "has no column '" + column + "', or several";
    return fail(Code::invalid,
                path + " " + flaw + "; its columns are " + plain_text(list_names(csv->names)));
  }
  if (const std::string name = lower_case(*found); is_evident && name != "text" && name != "path") {
    print_warning(path + ": the first row, '" + *found +
                  "', is taken as the header; --column confirms that");
  }
  const auto index = static_cast<std::size_t>(found - csv->names.begin());
  ModelItems items{.kind = "line"};
  for (std::size_t row = 0; row < csv->rows.size(); ++row) {
    ModelItem& item = items.list.emplace_back(ModelItem{.name = std::to_string(csv->lines[row])});
    if (const auto flaw = csv->flaws.find(csv->lines[row]); flaw != csv->flaws.end()) {
      item.error = "it " + flaw->second;
    } else {
      item.text = std::move(csv->rows[row][index]);
    }
  }
  return items;
}

Result<std::string> text_of_line(const json::Value& line, const std::string& column,
                                 bool takes_objects) {
  const std::string member = column.empty() && !takes_objects ? "text" : column;
  const bool is_whole = member.empty() || (column.empty() && line.is(json::Kind::string));
  const std::optional<json::Value> value = is_whole ? line : line.find(member);
  if (!value) return fail(Code::invalid, "it has no member '" + member + "'; see --column");
  if (takes_objects) return std::string(value->source());
  if (auto text = value->as_string()) return std::move(*text);
  return fail(Code::invalid, "its member '" + member + "' is not a string");
}

Result<ModelItems> items_of_lines(const ItemSource& source, bool takes_objects) {
  ModelItems items{.kind = "line"};
  VCP_TRY(for_each_json_line(
      source, !takes_objects, [&](std::size_t number, const Result<json::Value>& line) {
        ModelItem& item = items.list.emplace_back(ModelItem{.name = std::to_string(number)});
        Result<std::string> text = line ? text_of_line(*line, source.column, takes_objects)
                                        : std::unexpected(line.error());
        if (text) {
          item.text = std::move(*text);
        } else {
          item.error = text.error().message;
        }
      }));
  if (std::ranges::any_of(items.list, [](const ModelItem& item) { return item.error.empty(); })) {
    return items;
  }
  const ModelItem& first = items.list.front();
  return fail(Code::invalid, source.path + ": line " + first.name + ": " + first.error);
}

}  // namespace

Result<ModelItems> read_items(const ItemSource& source, bool takes_objects) {
  const auto& [path, column, encoding] = source;
  std::error_code ignored;
  const bool is_folder = fs::is_directory(path, ignored);
  if (is_folder && !column.empty()) {
    return fail(Code::invalid, "--column: " + path + " is a folder, not a table");
  }
  const std::string extension = is_folder ? "" : lower_case(fs::path(path).extension().string());
  if (extension == ".jsonl" || extension == ".ndjson") return items_of_lines(source, takes_objects);
  if (extension == ".csv" || extension == ".tsv" || !column.empty()) {
    return items_of_table(source, extension == ".tsv");
  }
  if (!encoding.empty()) return fail(Code::invalid, "--encoding: " + path + " is not a table");
  if (is_folder) return items_of_folder(path);
  return ModelItems{.kind = "file",
                    .list = {{.name = fs::path(path).filename().string(), .path = path}}};
}

Result<> treat_as_paths(ModelItems& items, const std::string& table) {
  if (items.kind == "file") return {};
  for (ModelItem& item : items.list) {
    if (!item.error.empty()) continue;
    if (item.text.empty() || item.text.contains('\0')) {
      item.error = "it names no file";
    } else {
      item.path = (fs::path(table).parent_path() / std::exchange(item.text, {})).string();
    }
  }
  std::error_code ignored;
  const auto exists = [&ignored](const ModelItem& item) { return fs::exists(item.path, ignored); };
  if (std::ranges::any_of(items.list, exists)) return {};
  return fail(Code::invalid, table +
                                 " names no file, relative to itself, but the model takes "
                                 "images or recordings; for texts, choose another with --model");
}

std::uint64_t item_size(const ModelItems& items, const ModelItem& item) {
  if (!item.error.empty()) return 0;
  std::error_code error;
  const std::uint64_t size = item.path.empty() ? item.text.size() : fs::file_size(item.path, error);
  return error ? 0 : size + item.options.size() + (items.query ? items.query->size() : 0);
}

Result<std::string> item_content(const ModelItems& items, const ModelItem& item) {
  if (!item.error.empty()) return fail(Code::invalid, item.error);
  std::string content = item.text;
  if (!item.path.empty()) {
    VCP_TRY_ASSIGN(const auto file, MappedFile::open(item.path));
    if (file.bytes().size() > kMaxInputBytes) {
      return fail(Code::too_large,
                  item.path + ": is over " + std::to_string(kMaxInputBytes) + " bytes");
    }
    content = file.bytes();
  }
  if (!items.query) return content;
  if (!is_utf8(content)) return fail(Code::invalid, "the input is not UTF-8 text");
  return R"({"query":)" + json::quote(*items.query) + R"(,"text":)" + json::quote(content) + "}";
}

Result<> for_each_json_line(
    const ItemSource& source, bool ignores_numbers,
    const std::function<void(std::size_t, const Result<json::Value>&)>& visit) {
  const std::string& path = source.path;
  VCP_TRY_ASSIGN(const std::string text, read_table_file(path, kMaxInputBytes, source.encoding));
  if (trim<is_white_space>(text).empty()) return fail(Code::invalid, path + ": it has no lines");
  json::Document document;
  std::size_t number = 0;
  for (std::string_view rest = text; !rest.empty();) {
    std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    ++number;
    if (line.starts_with("\xEF\xBB\xBF"))
      line.remove_prefix(3);  // Joined files have several marks.
    if (trim<is_white_space>(line).empty()) continue;
    Result<json::Value> value = document.parse(line);
    const std::string finite = !value && ignores_numbers ? with_finite_numbers(line) : "";
    if (!finite.empty()) value = document.parse(finite);
    if (!value && !is_utf8(line)) value.error().message += "; see --encoding";
    if (!value) value.error().message.insert(0, "it is not JSON: ");
    visit(number, value);
  }
  return {};
}

}  // namespace vcp::cli

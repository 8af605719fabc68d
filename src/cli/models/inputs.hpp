// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

/// The items that a model is run on.
namespace vcp::cli {

/// Where the items of a job are.
struct ItemSource {
  std::string path = {};
  std::string column = {};
  std::string encoding = {};  ///< see read_table_file()
};

struct ModelItem {
  std::string name = {};
  std::string text = {};
  std::string path = {};     ///< if not empty, this file replaces `text`
  std::string options = {};  ///< see append_frame()
  std::string error = {};    ///< why it cannot be read, if it cannot
};

struct ModelItems {
  std::string kind = {};  ///< what the names are: "file" or "line"
  std::vector<ModelItem> list = {};
  std::optional<std::string> query = {};  ///< if set, each item is sent as a pair with this
};

/// Lists the files of a folder, the cells of a CSV column, the values of JSON Lines, or one file.
/// From a line with an object, it takes the member `column`; by default that is "text", or with
/// `takes_objects` the whole object.
[[nodiscard]] Result<ModelItems> read_items(const ItemSource& source, bool takes_objects);

/// Takes the texts of a table as the paths of files, relative to the table. Fails if none is one.
[[nodiscard]] Result<> treat_as_paths(ModelItems& items, const std::string& table);

/// Returns about how many bytes an item has, without reading it.
[[nodiscard]] std::uint64_t item_size(const ModelItems& items, const ModelItem& item);

/// Returns what the program gets for an item.
[[nodiscard]] Result<std::string> item_content(const ModelItems& items, const ModelItem& item);

/// Calls `visit` with the number and the value of each line of a JSON Lines file that is not blank.
/// With `ignores_numbers`, a line may have NaN and Infinity, as Python writes them.
[[nodiscard]] Result<> for_each_json_line(
    const ItemSource& source, bool ignores_numbers,
    const std::function<void(std::size_t, const Result<json::Value>&)>& visit);

}  // namespace vcp::cli

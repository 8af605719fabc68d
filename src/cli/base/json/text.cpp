// SPDX-License-Identifier: Apache-2.0
#include "text.hpp"

#include <algorithm>
#include <cstddef>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

static_assert(kMaxJsonDepth == 2 * json::Document::kMaxDepth);

namespace {

/// Builds a value from the parser's events. Json::parse() would accept any depth, although copying
/// a value is recursive, and would search an object for each new member, which is quadratic.
class JsonBuilder final : public nlohmann::json_sax<Json> {
 public:
  [[nodiscard]] Json take() { return std::move(levels_.front().values.front()); }

  bool null() override { return add(nullptr); }
  bool boolean(bool value) override { return add(value); }
  bool number_integer(number_integer_t value) override { return add(value); }
  bool number_unsigned(number_unsigned_t value) override { return add(value); }
  bool number_float(double value, const std::string& /*text*/) override { return add(value); }
  bool string(std::string& value) override { return add(std::move(value)); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool start_array(std::size_t /*size*/) override { return open(); }
  bool end_array() override { return add(close().values); }
  bool start_object(std::size_t /*size*/) override { return open(); }

  bool key(std::string& name) override {
    levels_.back().names.push_back(std::move(name));
    return true;
  }

  bool end_object() override {
    Level level = close();
    Json::object_t members;
    members.reserve(level.names.size());
    for (std::size_t i = 0; i < level.names.size(); ++i) {
      members.emplace_back(std::move(level.names[i]), std::move(level.values[i]));
    }
    return add(std::move(members));
  }

  bool parse_error(std::size_t /*offset*/, const std::string& /*token*/,
                   const Json::exception& /*error*/) override {
    return false;
  }

 private:
  /// An array or object whose end has not been reached.
  struct Level {
    std::vector<std::string> names;
    Json::array_t values;
  };

  bool add(Json value) {
    levels_.back().values.push_back(std::move(value));
    return true;
  }

  bool open() {
    levels_.emplace_back();
    return std::cmp_less_equal(levels_.size() - 1, kMaxJsonDepth);
  }

  Level close() {
    Level level = std::move(levels_.back());
    levels_.pop_back();
    return level;
  }

  std::vector<Level> levels_ = std::vector<Level>(1);  ///< the first level receives the root
};

/// Overwrites the numbers that do not fit a double with null, in a copy of the parsed text.
void blank_huge_numbers(const json::Value& value, std::string_view parsed, std::string& copy) {
  for (const json::Item& item : value) blank_huge_numbers(item.value, parsed, copy);
  if (!value.is(json::Kind::number) || value.as_double()) return;
  std::string blank = "null";
  blank.resize(value.source().size(), ' ');
  copy.replace(static_cast<std::size_t>(value.source().data() - parsed.data()), blank.size(),
               blank);
}

bool has_raw_json(const Json& value) {
  return value.is_structured() ? std::any_of(value.begin(), value.end(), has_raw_json)
                               : value.is_binary();
}

}  // namespace

Result<Json> parse_json(std::string_view text) {
  if (JsonBuilder builder; Json::sax_parse(text, &builder)) return builder.take();
  // nlohmann/json refuses numbers such as 1e400, which the server echoes if a user sent them. Our
  // own parser accepts those, and describes any real error.
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value root, document.parse(text, kMaxJsonDepth));
  std::string copy(text);
  blank_huge_numbers(root, text, copy);
  if (JsonBuilder builder; Json::sax_parse(std::string_view(copy), &builder)) return builder.take();
  return fail(Code::malformed, "the JSON text cannot be read");
}

// JSON text has no binary values, so that type is free to hold raw text.
Json raw_json(std::string_view text) {
  return Json::binary(Json::binary_t::container_type(text.begin(), text.end()));
}

std::string to_text(const Json& value) {
  if (!has_raw_json(value)) return value.dump(-1, ' ', false, Json::error_handler_t::replace);
  if (value.is_binary()) return {value.get_binary().begin(), value.get_binary().end()};
  std::string text;
  for (auto item = value.begin(); item != value.end(); ++item) {
    if (item != value.begin()) text += ',';
    if (value.is_object()) text += json::quote(item.key()) + ':';
    text += to_text(*item);
  }
  return value.is_object() ? '{' + text + '}' : '[' + text + ']';
}

}  // namespace vcp::cli

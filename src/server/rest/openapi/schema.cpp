// SPDX-License-Identifier: Apache-2.0
#include "schema.hpp"

#include <cmath>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

namespace vcp::rest {

using Json = nlohmann::ordered_json;

namespace {

Json of_type(std::string_view type) { return Json::object({{"type", type}}); }

/// Returns the end of the keywords that bound the size of a schema's type, such as "Length" in
/// `minLength`. Returns an empty string for numbers.
std::string size_suffix(const Json& schema) {
  const Json& type = schema.at("type");
  if (type == "string") return "Length";
  if (type == "array") return "Items";
  return type == "object" ? "Properties" : "";
}

}  // namespace

Schema Schema::any() { return Schema(Json::object()); }
Schema Schema::boolean() { return Schema(of_type("boolean")); }
Schema Schema::integer() { return Schema(of_type("integer")); }
Schema Schema::number() { return Schema(of_type("number")); }
Schema Schema::string() { return Schema(of_type("string")); }
Schema Schema::array(const Schema& items) { return Schema(of_type("array")).with("items", items); }
Schema Schema::object() { return Schema(of_type("object")); }
Schema Schema::any_object() { return object().other_members(true); }

Schema Schema::choice(std::span<const std::string_view> names) {
  Json schema = of_type("string");
  for (const std::string_view name : names) schema["enum"].push_back(name);
  return Schema(std::move(schema));
}

Schema Schema::named(std::string_view name) {
  return Schema(Json::object({{"$ref", "#/components/schemas/" + std::string(name)}}));
}

Schema::Schema(Json value) : json_(std::make_unique<Json>(std::move(value))) {}
Schema::Schema(const Schema& other) : Schema(other.json()) {}
Schema::Schema(Schema&& other) noexcept = default;
Schema::~Schema() = default;

Schema& Schema::operator=(Schema other) noexcept {
  json_ = std::move(other.json_);
  return *this;
}

Schema& Schema::with(std::string_view keyword, std::string_view value) {
  (*json_)[std::string(keyword)] = value;
  return *this;
}

Schema& Schema::with(std::string_view keyword, double value) {
  // Generators reject a bound such as 1e15 or 9.0 on an integer, so whole numbers stay integers.
  const bool is_whole = value == std::trunc(value) && std::abs(value) < 0x1p63;
  (*json_)[std::string(keyword)] = is_whole ? Json(static_cast<std::int64_t>(value)) : Json(value);
  return *this;
}

Schema& Schema::with(std::string_view keyword, const Schema& value) {
  (*json_)[std::string(keyword)] = value.json();
  return *this;
}

Schema& Schema::help(std::string_view text) {
  if (text.empty()) return *this;
  // Some generators do not support keywords next to `$ref`.
  if (json_->contains("$ref")) *json_ = Json::object({{"allOf", Json::array({*json_})}});
  return with("description", text);
}

Schema& Schema::example(std::string_view json_text) {
  (*json_)["examples"].push_back(Json::parse(json_text));
  return *this;
}

Schema& Schema::at_least(double bound) {
  const std::string suffix = size_suffix(*json_);
  return with(suffix.empty() ? "minimum" : "min" + suffix, bound);
}

Schema& Schema::at_most(double bound) {
  const std::string suffix = size_suffix(*json_);
  return with(suffix.empty() ? "maximum" : "max" + suffix, bound);
}

Schema& Schema::or_null() {
  Json& schema = *json_;
  if (schema.contains("$ref")) {
    schema = Json::object({{"anyOf", Json::array({schema, of_type("null")})}});
  }
  if (schema.contains("type")) schema["type"] = Json::array({schema["type"], "null"});
  if (schema.contains("enum")) schema["enum"].push_back(nullptr);
  return *this;
}

Schema& Schema::one_of(const Schema& alternative) {
  (*json_)["oneOf"].push_back(alternative.json());
  return *this;
}

Schema& Schema::any_of(const Schema& alternative) {
  (*json_)["anyOf"].push_back(alternative.json());
  return *this;
}

Schema& Schema::required(std::string_view name, const Schema& member) {
  (*json_)["required"].push_back(name);
  return optional(name, member);
}

Schema& Schema::optional(std::string_view name, const Schema& member) {
  (*json_)["properties"][std::string(name)] = member.json();
  return *this;
}

Schema& Schema::other_members(bool allowed) {
  (*json_)["additionalProperties"] = allowed;
  return *this;
}

}  // namespace vcp::rest

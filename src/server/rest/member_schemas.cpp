// SPDX-License-Identifier: Apache-2.0
#include "member_schemas.hpp"

#include <fmt/format.h>

namespace vcp::rest {

namespace {

constexpr std::string_view kReferences = "#/components/schemas/";

/// Returns the regular expression that a string must match, or an empty string if there is none.
std::string_view pattern_of(Text text) {
  if (text == Text::no_nul) return R"(^[^\u0000]*$)";
  return text == Text::one_line ? R"(^[^\u0000-\u001f\u007f]*$)" : "";
}

std::string_view key_pattern_of(Text text) {
  if (text == Text::no_nul) return R"(^[^=\u0000]+$)";
  return text == Text::one_line ? R"(^[^=\u0000-\u001f\u007f]+$)" : "";
}

void write_bound(json::Writer& writer, std::string_view name, double bound) {
  if (bound != FieldSpec::kAny) writer.key(name).raw(fmt::format("{}", bound));
}

void write_reference(json::Writer& writer, std::string_view schema) {
  writer.member("$ref", std::string(kReferences).append(schema));
}

}  // namespace

void MemberSchemas::write_object_to(json::Writer& writer, bool or_null) const {
  writer.key("type").raw(or_null ? R"(["object","null"])" : R"("object")");
  if (!required_.empty()) {
    writer.key("required").begin_array();
    for (const std::string_view name : required_) writer.string(name);
    writer.end_array();
  }
  if (numbers_) {
    writer.key("additionalProperties").raw(R"({"type":"number"})");
  } else if (of_ == Of::request) {
    writer.member("additionalProperties", false);  // responses stay open for new members
  }
  writer.key("properties").raw("{" + properties_ + "}");
}

FieldSpec MemberSchemas::element(const FieldSpec& about) {
  return {.name = about.name,
          .least = about.least,
          .greatest = about.greatest,
          .text = about.text,
          .names = about.names,
          .required = true,
          .schema = about.schema};
}

void MemberSchemas::write_type(std::string_view type) {
  writer_.key("type");
  if (!std::exchange(null_, false)) {
    writer_.string(type);
  } else {
    writer_.begin_array().string(type).string("null").end_array();
  }
}

void MemberSchemas::write_format(std::string_view format, const FieldSpec& about) {
  write_type("string");
  writer_.member("format", format);
  write_help(about);
}

/// Writes the schema of a time. Requests may use any RFC 3339 form; responses always use the same
/// one.
void MemberSchemas::write_time(const FieldSpec& about) {
  of_ == Of::request ? write_format("date-time", about) : write_named("Time", about);
}

/// Writes a reference. If it needs sibling keywords it is wrapped, because some client generators
/// do not support those next to `$ref`.
void MemberSchemas::write_named(std::string_view schema, const FieldSpec& about) {
  const bool or_null = std::exchange(null_, false);
  if (about.help.empty() && !or_null) return write_reference(writer_, schema);
  writer_.key(std::string_view(or_null ? "anyOf" : "allOf")).begin_array().begin_object();
  write_reference(writer_, schema);
  writer_.end_object();
  if (or_null) writer_.begin_object().member("type", "null").end_object();
  writer_.end_array();
  write_help(about);
}

void MemberSchemas::write_names(std::span<const std::string_view> names, const FieldSpec& about) {
  if (about.greatest != FieldSpec::kAny) {
    names = names.first(static_cast<std::size_t>(about.greatest) + 1);
  }
  const bool or_null = null_;
  write_type("string");
  writer_.key("enum").begin_array();
  for (const std::string_view name : names) writer_.string(name);
  if (or_null) writer_.null();
  writer_.end_array();
  write_help(about);
}

void MemberSchemas::write_number(std::string_view type, double default_value, bool may_be_negative,
                                 const FieldSpec& about) {
  write_type(type);
  if (!may_be_negative) {
    write_bound(writer_, about.above ? "exclusiveMinimum" : "minimum", about.least);
  }
  write_bound(writer_, about.below ? "exclusiveMaximum" : "maximum", about.greatest);
  // A default below the minimum is a placeholder for one that depends on other members.
  write_help(about, default_value >= about.least ? fmt::format("{}", default_value) : "");
}

void MemberSchemas::write_text(const FieldSpec& about) {
  if (!about.schema.empty()) return write_named(about.schema, about);
  if (!about.names.empty()) return write_names(about.names, about);
  if (about.text == Text::base64) return write_named("Base64", about);
  if (about.text == Text::json_array) {
    write_type("array");
    writer_.key("items").begin_object().end_object();
    if (about.count != FieldSpec::kAnyCount) writer_.member("maxItems", about.count);
  } else if (about.text != Text::json) {
    write_type("string");
    if (about.least > 0) write_bound(writer_, "minLength", about.least);
    write_bound(writer_, "maxLength", about.greatest);
    if (const auto pattern = pattern_of(about.text); !pattern.empty()) {
      writer_.member("pattern", pattern);
    }
  }
  write_help(about);
}

/// Writes the schema of an object with arbitrary keys.
void MemberSchemas::write_map(const FieldSpec& about) {
  write_type("object");
  if (about.count != FieldSpec::kAnyCount) writer_.member("maxProperties", about.count);
  writer_.key("propertyNames").begin_object().member("minLength", 1);
  if (about.key != FieldSpec::kAnyCount) writer_.member("maxLength", about.key);
  if (const auto pattern = key_pattern_of(about.text); !pattern.empty()) {
    writer_.member("pattern", pattern);
  }
  writer_.end_object();
}

/// Writes the description, which also states the default: some generators treat a member with
/// `default` as required.
void MemberSchemas::write_help(const FieldSpec& about, std::string_view default_value) {
  std::string help(about.help);
  if (!default_value.empty() && of_ == Of::request && !about.required && !optional_) {
    help.append(help.empty() ? "Default: " : " Default: ").append(default_value).append(".");
  }
  if (!help.empty()) writer_.member("description", help);
  if (!about.example.empty()) writer_.key("examples").begin_array().raw(about.example).end_array();
}

std::string object_schema(std::string_view description, const MemberSchemas& members) {
  std::string schema;
  json::Writer writer(schema);
  writer.begin_object();
  if (!description.empty()) writer.member("description", description);
  members.write_object_to(writer);
  writer.end_object();
  return schema;
}

std::string list_schema(std::string_view items, std::string_view description) {
  std::string schema;
  json::Writer writer(schema);
  writer.begin_object().member("type", "object");
  if (!description.empty()) writer.member("description", description);
  writer.key("required").raw(R"(["items","next_cursor"])").key("properties").begin_object();
  writer.key("items").begin_object().member("type", "array").key("items").begin_object();
  write_reference(writer, items);
  writer.end_object().end_object().key("next_cursor").begin_object();
  write_reference(writer, "NextCursor");
  writer.end_object().end_object().end_object();
  return schema;
}

std::string names_schema(std::span<const std::string_view> names) {
  std::string schema;
  json::Writer writer(schema);
  writer.begin_object().member("type", "string").key("enum").begin_array();
  for (const std::string_view name : names) writer.string(name);
  writer.end_array().end_object();
  return schema;
}

}  // namespace vcp::rest

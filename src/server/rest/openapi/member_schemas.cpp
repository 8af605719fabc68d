// SPDX-License-Identifier: Apache-2.0
#include "member_schemas.hpp"

#include <fmt/format.h>

namespace vcp::rest {

MemberSchemas::MemberSchemas(Of of, Empty default_empty) : of_(of), default_empty_(default_empty) {
  if (of == Of::request) object_.other_members(false);
}

void MemberSchemas::add(const FieldSpec& about, Schema member, std::string_view default_value,
                        bool always) {
  // The help states the default, because some generators treat a member with `default` as required
  // and others always send it.
  std::string help(about.help);
  if (!default_value.empty() && of_ == Of::request && !about.required) {
    help.append(help.empty() ? "Default: " : " Default: ").append(default_value).append(".");
  }
  member.help(help);
  if (!about.example.empty()) member.example(about.example);
  if (always && about.when && of_ != Of::shown && !in_optional_part_) {
    object_.required(about.name.text(), member);
  } else {
    object_.optional(about.name.text(), member);
  }
}

FieldSpec MemberSchemas::element(const FieldSpec& about) {
  return {.name = about.name,
          .least = about.least,
          .greatest = about.greatest,
          .text = about.text,
          .names = about.names,
          .schema = about.schema};
}

std::string MemberSchemas::number_text(double default_value, const FieldSpec& about) {
  // A default below the minimum is a placeholder for one that depends on other members.
  return default_value >= about.least ? fmt::format("{}", default_value) : "";
}

Schema MemberSchemas::bounded(Schema number, bool may_be_negative, const FieldSpec& about) {
  if (!may_be_negative) number.with(about.above ? "exclusiveMinimum" : "minimum", about.least);
  if (about.greatest != FieldSpec::kAny) {
    number.with(about.below ? "exclusiveMaximum" : "maximum", about.greatest);
  }
  return number;
}

Schema MemberSchemas::choice_of(std::span<const std::string_view> names, const FieldSpec& about) {
  if (about.greatest == FieldSpec::kAny) return Schema::choice(names);
  return Schema::choice(names.first(static_cast<std::size_t>(about.greatest) + 1));
}

Schema MemberSchemas::text_of(const FieldSpec& about) {
  if (!about.schema.empty()) return Schema::named(about.schema);
  if (!about.names.empty()) return choice_of(about.names, about);
  if (about.text == Text::base64) return Schema::named("Base64");
  if (about.text == Text::json) return Schema::any();
  if (about.text == Text::json_array) return array_of(Schema::any(), about);
  Schema text = Schema::string();
  if (about.least > 0) text.at_least(about.least);
  if (about.greatest != FieldSpec::kAny) text.at_most(about.greatest);
  if (about.text == Text::no_nul) text.pattern(R"(^[^\u0000]*$)");
  if (about.text == Text::one_line) text.pattern(R"(^[^\u0000-\u001f\u007f]*$)");
  return text;
}

Schema MemberSchemas::array_of(const Schema& item, const FieldSpec& about) {
  Schema array = Schema::array(item);
  if (about.count != FieldSpec::kAnyCount) array.at_most(about.count);
  return array;
}

Schema MemberSchemas::map_of(const Schema& value, const FieldSpec& about) {
  Schema key = Schema::any().with("minLength", 1);
  if (about.key != FieldSpec::kAnyCount) key.with("maxLength", about.key);
  if (about.text == Text::no_nul) key.pattern(R"(^[^=\u0000]+$)");
  if (about.text == Text::one_line) key.pattern(R"(^[^=\u0000-\u001f\u007f]+$)");
  Schema map = Schema::object().with("propertyNames", key).with("additionalProperties", value);
  if (about.count != FieldSpec::kAnyCount) map.at_most(about.count);
  return map;
}

}  // namespace vcp::rest

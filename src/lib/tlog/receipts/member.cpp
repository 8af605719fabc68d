// SPDX-License-Identifier: Apache-2.0
#include "member.hpp"

#include <utility>

#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"
#include "vcp/log/canonical_json.hpp"

namespace vcp::log {

Member Member::operator[](std::string_view name) const {
  return Member(value_ ? value_->find(name) : std::nullopt);
}

std::optional<std::string> Member::text() const {
  return value_ ? value_->as_string() : std::nullopt;
}

std::optional<std::int64_t> Member::integer() const {
  return value_ ? value_->as_int64() : std::nullopt;
}

std::optional<double> Member::number() const {
  const std::string digits = text().value_or(std::string(source()));
  json::Document document;
  const Result<json::Value> value = document.parse(digits);
  return value ? value->as_double() : std::nullopt;
}

std::optional<std::int64_t> Member::count() const {
  const std::optional<std::string> digits = text();
  if (!digits) return integer();
  const auto value = parse_number<std::int64_t>(*digits).value_or(-1);
  if (value < 0 || std::to_string(value) != *digits) return std::nullopt;
  return value;
}

std::vector<Member> Member::elements() const {
  std::vector<Member> all;
  if (!is(json::Kind::array)) return all;
  for (const json::Item item : *value_) all.emplace_back(item.value);
  return all;
}

std::vector<std::string> Member::names() const {
  std::vector<std::string> all;
  if (!is(json::Kind::object)) return all;
  for (const json::Item item : *value_) all.emplace_back(item.name);
  return all;
}

bool Member::operator==(const Member& other) const {
  if (!value_ || !other.value_) return !value_ && !other.value_;
  const Result<std::string> own = canonical_json(*value_);
  const Result<std::string> others = canonical_json(*other.value_);
  return own && others && *own == *others;
}

bool is_same_count(Member one, Member other) {
  return one == other || (one.count() && one.count() == other.count());
}

Result<std::shared_ptr<const OwnedObject>> OwnedObject::parse(std::string text) {
  auto object = std::make_shared<OwnedObject>();
  object->text_ = std::move(text);
  VCP_TRY_ASSIGN(const json::Value value, object->document_.parse(object->text_));
  if (!value.is(json::Kind::object)) return fail(Code::malformed, "expected a JSON object");
  object->root_ = Member(value);
  return object;
}

std::unexpected<Error> fail_step(std::string_view name, std::string detail) {
  Error error{.code = Code::invalid, .message = std::string(name) + ": " + detail};
  error.fields.push_back({.pointer = json::pointer("", name), .detail = std::move(detail)});
  return std::unexpected(std::move(error));
}

}  // namespace vcp::log

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/fields.hpp"

namespace vcp::protocol {

/// Fills in a record from a JSON object, following the record's `describe` function. An invalid
/// member is recorded as an error and leaves its field unchanged. Call `Fields::finish` afterwards
/// to report unknown members.
class MemberReader {
 public:
  explicit MemberReader(Fields& fields) : fields_(fields) {}

  template <class... Members>
  void operator()(Members&... /*stored only*/) {}

  template <class Member>
  [[gnu::always_inline]] void operator()(Member& member, const FieldSpec& about) {
    if (!about.when) return;
    if (about.name.text().empty()) return;
    // Passing a copy lets the compiler build the FieldSpec only for members that are present.
    if (fields_.may_have(about.name.text()) && read(member, FieldSpec(about))) return;
    if (about.required) missing<Member>(about.name.text());
  }

  /// Skips a list of ids, which only stored records have.
  template <class Tag>
  void operator()(std::vector<Uuid<Tag>>& /*stored only*/, const FieldSpec& /*about*/) {}

  /// Reads an optional record whose members are flattened into this object.
  template <class Part>
  void operator()(Part& part, const Flat& about) {
    if (!about.when) return;
    std::remove_cvref_t<decltype(*part)> given;
    describe(*this, given);
    part = std::move(given);
  }

  /// Reads all remaining members as numbers.
  template <class Compare>
  void operator()(std::map<std::string, double, Compare>& numbers, const Flat& /*about*/) {
    constexpr double kMax = std::numeric_limits<double>::max();
    for (const std::string_view name : fields_.unread()) {
      const auto number = fields_.number(name, {-kMax, kMax});
      if (number) numbers.emplace(name, *number);
    }
  }

  /// Returns false if a required enum, which may determine the valid members, could not be read.
  [[nodiscard]] bool members_are_known() const { return members_are_known_; }

 private:
  template <class Member>
  void missing(std::string_view name) {
    if (!fields_.has(name)) fields_.fail(name, "missing");
    if (Named<Member>) members_are_known_ = false;
  }

  // Each overload returns whether the member is present and valid.

  template <class T>
  bool read(T& value, const FieldSpec& about) {
    if constexpr (requires { *value; }) {
      std::remove_cvref_t<decltype(*value)> given{};
      if (!read(given, about)) return false;
      value = std::move(given);
      return true;
    } else if constexpr (Named<T>) {
      const auto number = choice(names_of(T{}), about);
      if (number) value = static_cast<T>(*number);
      return number.has_value();
    } else if constexpr (std::is_enum_v<T>) {
      std::underlying_type_t<T> number{};
      const bool good = read(number, about);
      if (good) value = T{number};
      return good;
    } else if constexpr (std::unsigned_integral<T>) {
      const auto number = integer(std::numeric_limits<T>::max(), about);
      if (number) value = static_cast<T>(*number);
      return number.has_value();
    } else {
      auto inner = fields_.object(about.name.text());
      if (!inner) return false;
      MemberReader members(*inner);
      describe(members, value);
      if (members.members_are_known()) inner->finish();
      return true;
    }
  }
  template <class Rep, class Period>
  bool read(std::chrono::duration<Rep, Period>& value, const FieldSpec& about) {
    const auto number = integer(static_cast<std::uint64_t>(std::numeric_limits<Rep>::max()), about);
    if (number) value = std::chrono::duration<Rep, Period>(*number);
    return number.has_value();
  }
  template <class Tag>
  bool read(Uuid<Tag>& value, const FieldSpec& about) {
    const auto id = fields_.choice(about.name.text(), Uuid<Tag>::parse, "is not a valid id");
    if (id) value = *id;
    return id.has_value();
  }
  template <class Record>
  bool read(std::vector<Record>& records, const FieldSpec& about) {
    const auto array = elements(about);
    if (!array) return false;
    std::size_t index = 0;
    for (const json::Item& item : *array) {
      Fields fields(item.value, fields_, about.name.text(), index++);
      MemberReader members(fields);
      if (item.value.is(json::Kind::object)) describe(members, records.emplace_back());
      fields.finish();
    }
    return true;
  }
  bool read(bool& value, const FieldSpec& about);
  bool read(std::int32_t& value, const FieldSpec& about);
  bool read(double& value, const FieldSpec& about);
  bool read(Digest& value, const FieldSpec& about);
  bool read(Time& value, const FieldSpec& about);
  bool read(std::string& value, const FieldSpec& about);
  bool read(std::vector<std::uint32_t>& values, const FieldSpec& about);
  bool read(std::vector<std::string>& values, const FieldSpec& about);
  bool read(std::map<std::string, std::string>& values, const FieldSpec& about);
  bool read(std::vector<std::pair<std::string, std::string>>& values, const FieldSpec& about);
  bool read(std::vector<std::pair<std::string, std::optional<std::string>>>& values,
            const FieldSpec& about);

  [[nodiscard]] std::optional<json::Value> elements(const FieldSpec& about);
  std::optional<std::uint64_t> integer(std::uint64_t greatest, const FieldSpec& about);
  std::optional<std::size_t> choice(std::span<const std::string_view> names,
                                    const FieldSpec& about);

  Fields& fields_;
  bool members_are_known_ = true;
};

/// Fills in several records from the members of a single object.
template <class... Records>
void read_members(Fields& fields, Records&... records) {
  MemberReader members(fields);
  (describe(members, records), ...);
}

/// Calls `read` to read the members of an object. Fails with `invalid`, listing every member that
/// is invalid or that `read` did not consume.
template <class Read>
[[nodiscard]] Result<> visit_object(json::Value value, Read read,
                                    Strictness strictness = Strictness::strict) {
  FieldErrors errors;
  Fields fields(value, errors, strictness);
  if (value.is(json::Kind::object)) read(fields);
  fields.finish();
  return errors.result();
}

/// Works like `visit_object`, but returns the value that `read` produces.
template <class Read, class Message = std::invoke_result_t<Read, Fields&>>
[[nodiscard]] Result<Message> read_object(json::Value value, Read read,
                                          Strictness strictness = Strictness::strict) {
  std::optional<Message> message;
  VCP_TRY(visit_object(value, [&](Fields& fields) { message.emplace(read(fields)); }, strictness));
  return std::move(*message);
}

/// Reads a message that needs no validation beyond its `describe` function.
template <class Message>
[[nodiscard]] Result<Message> read_message(json::Value value,
                                           Strictness strictness = Strictness::strict) {
  const auto read = [](Fields& fields) {
    Message message;
    read_members(fields, message);
    return message;
  };
  return read_object(value, read, strictness);
}

}  // namespace vcp::protocol

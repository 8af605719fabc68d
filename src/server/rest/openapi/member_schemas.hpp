// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "schema.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rest {

/// A visitor that derives the schema of an object from the descriptions of records. The visited
/// record supplies the defaults. Members that do not apply to it are never marked as required.
class MemberSchemas {
 public:
  enum class Of : std::uint8_t {
    request,
    response,
    shown,  ///< the members that protocol::ShownMembers writes
  };

  /// `default_empty` must match the argument of the protocol::MemberWriter that renders the
  /// response.
  explicit MemberSchemas(Of of, Empty default_empty = Empty::left_out);

  template <class... Members>
  void operator()(const Members&... /*stored only*/) {}

  template <class Member>
  void operator()(const Member& default_value, const FieldSpec& about) {
    if (about.name.text().empty() || (of_ == Of::shown && !about.shown)) return;
    const Empty empty = about.empty.value_or(default_empty_);
    const bool is_response = of_ == Of::response;
    const bool always =
        about.required ||
        (is_response && (!protocol::MayBeEmpty<Member> || empty != Empty::left_out));
    Schema member = schema_of(default_value, about);
    if (always && is_response && (protocol::Optional<Member> || empty == Empty::null)) {
      member.or_null();
    }
    add(about, std::move(member), default_text(default_value, about), always);
  }

  template <class Part>
  void operator()(const Part& part, const Flat& /*about*/) {
    if constexpr (requires { part.begin()->first; }) {
      // These members are numbers. TypeScript applies their type to the listed members too.
      object_.with("additionalProperties",
                   Schema::any().any_of(Schema::number()).any_of(Schema::string()));
    } else {
      const std::remove_cvref_t<decltype(*part)> default_value{};
      const bool outer = std::exchange(in_optional_part_, true);
      describe(*this, default_value);
      in_optional_part_ = outer;
    }
  }

  template <class Record>
  void operator()(const Record& default_value, protocol::Shown /*about*/) {
    const Of of = std::exchange(of_, Of::shown);
    describe(*this, default_value);
    of_ = of;
  }

  /// Returns the schema of an object with the visited members.
  [[nodiscard]] Schema object(std::string_view help = {}) && {
    return std::move(object_.help(help));
  }

 private:
  template <class T>
  [[nodiscard]] Schema schema_of(const T& default_value, const FieldSpec& about) const {
    if constexpr (protocol::Optional<T> || protocol::Defaulted<T>) {
      return schema_of(std::remove_cvref_t<decltype(*default_value)>{}, about);
    } else if constexpr (requires { default_value.begin()->first; }) {
      using Mapped = std::remove_cvref_t<decltype(default_value.begin()->second)>;
      const Schema value = schema_of(Mapped{}, element(about));
      if (!protocol::Optional<Mapped>) return map_of(value, about);
      return map_of(Schema::any().any_of(value).any_of(Schema::boolean()), about);
    } else if constexpr (std::convertible_to<const T&, std::string_view>) {
      return text_of(about);
    } else if constexpr (requires { default_value.begin(); }) {
      return array_of(schema_of(std::ranges::range_value_t<T>{}, element(about)), about);
    } else {
      return about.schema.empty() ? plain_of(default_value, about) : Schema::named(about.schema);
    }
  }

  template <class T>
  [[nodiscard]] Schema plain_of(const T& default_value, const FieldSpec& about) const {
    if constexpr (Named<T>) {
      return choice_of(about.names.empty() ? names_of(default_value) : about.names, about);
    } else if constexpr (std::is_enum_v<T>) {
      return Schema::named("Epoch");
    } else if constexpr (std::same_as<T, bool>) {
      return Schema::boolean();
    } else if constexpr (std::floating_point<T>) {
      return bounded(Schema::number(), of_ == Of::response, about);
    } else if constexpr (std::integral<T> || requires { default_value.count(); }) {
      return bounded(Schema::integer(), std::signed_integral<T>, about);
    } else if constexpr (std::same_as<T, Digest>) {
      return Schema::named("Digest");
    } else if constexpr (std::same_as<T, NodeId>) {
      return Schema::named("NodeId");
    } else if constexpr (std::same_as<T, Time>) {
      // Requests may use any form of RFC 3339, but responses always use the same one.
      if (of_ == Of::request) return Schema::string().format("date-time");
      return Schema::named("Time");
    } else if constexpr (requires { default_value.to_string(); }) {
      return Schema::string().format("uuid");
    } else {
      MemberSchemas members(of_, default_empty_);
      describe(members, default_value);
      return std::move(members).object();
    }
  }

  /// Returns the default of a flag, a number or a duration, and an empty string for other types.
  template <class T>
  [[nodiscard]] static std::string default_text([[maybe_unused]] const T& default_value,
                                                [[maybe_unused]] const FieldSpec& about) {
    if constexpr (std::same_as<T, bool>) {
      return default_value ? "true" : "false";
    } else if constexpr (std::is_arithmetic_v<T>) {
      return number_text(static_cast<double>(default_value), about);
    } else if constexpr (requires { default_value.count(); }) {
      return number_text(static_cast<double>(default_value.count()), about);
    } else {
      return {};
    }
  }

  void add(const FieldSpec& about, Schema member, std::string_view default_value, bool always);

  /// Returns the field specification for the elements of a list or map.
  [[nodiscard]] static FieldSpec element(const FieldSpec& about);
  [[nodiscard]] static std::string number_text(double default_value, const FieldSpec& about);
  [[nodiscard]] static Schema bounded(Schema number, bool may_be_negative, const FieldSpec& about);
  [[nodiscard]] static Schema choice_of(std::span<const std::string_view> names,
                                        const FieldSpec& about);
  [[nodiscard]] static Schema text_of(const FieldSpec& about);
  [[nodiscard]] static Schema array_of(const Schema& item, const FieldSpec& about);
  [[nodiscard]] static Schema map_of(const Schema& value, const FieldSpec& about);

  Of of_;
  Empty default_empty_;
  Schema object_ = Schema::object();
  bool in_optional_part_ = false;  // the part may be absent, so nothing in it is required
};

/// Returns the schema of a request that combines the members of these records.
template <class... Records>
[[nodiscard]] Schema request_schema(std::string_view help, const Records&... default_value) {
  MemberSchemas members(MemberSchemas::Of::request);
  (describe(members, default_value), ...);
  return std::move(members).object(help);
}

/// Returns the schema of the JSON that protocol::to_json produces for the record.
template <class Record>
[[nodiscard]] Schema response_schema(std::string_view help, const Record& default_value,
                                     Empty default_empty = Empty::written) {
  MemberSchemas members(MemberSchemas::Of::response, default_empty);
  describe(members, default_value);
  return std::move(members).object(help);
}

}  // namespace vcp::rest

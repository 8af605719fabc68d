// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/json.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rest {

/// A visitor that writes the JSON Schema of each named member in a record's description. The
/// visited record supplies the defaults. Members that do not apply to it are never marked as
/// required.
class MemberSchemas {
 public:
  enum class Of : std::uint8_t {
    request,
    response,
    shown,  ///< the members that protocol::ShownMembers writes
  };

  /// `default_empty` must match the argument of the protocol::MemberWriter that renders the
  /// response.
  explicit MemberSchemas(Of of, Empty default_empty = Empty::left_out)
      : of_(of), default_empty_(default_empty) {}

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
    if (always && about.when && of_ != Of::shown) required_.push_back(about.name.text());
    null_ = always && is_response && (protocol::Optional<Member> || empty == Empty::null);
    writer_.key(about.name).begin_object();
    write(default_value, about);
    writer_.end_object();
  }

  template <class Part>
  void operator()(const Part& part, const Flat& /*about*/) {
    if constexpr (requires { part.begin()->first; }) {
      numbers_ = true;
    } else {
      const std::remove_cvref_t<decltype(*part)> default_value{};
      const std::size_t required = required_.size();
      describe(*this, default_value);
      required_.resize(required);  // an optional part may be absent, so nothing in it is required
    }
  }

  template <class Record>
  void operator()(const Record& default_value, protocol::Shown /*about*/) {
    const Of of = std::exchange(of_, Of::shown);
    describe(*this, default_value);
    of_ = of;
  }

  /// Writes the `type`, `required` and `properties` of an object schema.
  void write_object_to(json::Writer& writer, bool or_null = false) const;

 private:
  template <class T>
  void write(const T& default_value, const FieldSpec& about) {
    if constexpr (protocol::Optional<T> || protocol::Defaulted<T>) {
      optional_ = true;
      write(std::remove_cvref_t<decltype(*default_value)>{}, about);
      optional_ = false;
    } else if constexpr (requires { default_value.begin()->first; }) {
      write_map(about);
      writer_.key("additionalProperties").begin_object();
      write_mapped(std::remove_cvref_t<decltype(default_value.begin()->second)>{}, about);
      writer_.end_object();
      write_help(about);
    } else if constexpr (std::convertible_to<const T&, std::string_view>) {
      write_text(about);
    } else if constexpr (requires { default_value.begin(); }) {
      write_type("array");
      if (about.count != FieldSpec::kAnyCount) writer_.member("maxItems", about.count);
      writer_.key("items").begin_object();
      write(std::ranges::range_value_t<T>{}, element(about));
      writer_.end_object();
      write_help(about);
    } else if (!about.schema.empty()) {
      write_named(about.schema, about);
    } else {
      write_plain(default_value, about);
    }
  }

  template <class T>
  void write_plain(const T& default_value, const FieldSpec& about) {
    if constexpr (Named<T>) {
      write_names(about.names.empty() ? names_of(default_value) : about.names, about);
    } else if constexpr (std::is_enum_v<T>) {
      write_named("Epoch", about);
    } else if constexpr (std::same_as<T, bool>) {
      write_type("boolean");
      write_help(about, default_value ? "true" : "false");
    } else if constexpr (std::is_arithmetic_v<T>) {
      write_number(
          std::floating_point<T> ? "number" : "integer", static_cast<double>(default_value),
          std::signed_integral<T> || (std::floating_point<T> && of_ == Of::response), about);
    } else if constexpr (std::same_as<T, Digest>) {
      write_named("Digest", about);
    } else if constexpr (std::same_as<T, NodeId>) {
      write_named("NodeId", about);
    } else if constexpr (std::same_as<T, Time>) {
      write_time(about);
    } else if constexpr (requires { default_value.to_string(); }) {
      write_format("uuid", about);
    } else if constexpr (requires { default_value.count(); }) {
      write_number("integer", static_cast<double>(default_value.count()), false,
                   about);  // a duration
    } else {
      MemberSchemas members(of_, default_empty_);
      describe(members, default_value);
      members.write_object_to(writer_, std::exchange(null_, false));
      write_help(about);
    }
  }

  template <class T>
  void write_mapped(const T& default_value, const FieldSpec& about) {
    if constexpr (protocol::Optional<T>) {
      writer_.key("anyOf").begin_array().begin_object();
      write(typename T::value_type{}, element(about));
      writer_.end_object().begin_object().member("type", "boolean").end_object().end_array();
    } else {
      write(default_value, element(about));
    }
  }

  /// Returns the field specification for the elements of a list or map.
  [[nodiscard]] static FieldSpec element(const FieldSpec& about);

  void write_type(std::string_view type);
  void write_format(std::string_view format, const FieldSpec& about);
  void write_time(const FieldSpec& about);
  void write_named(std::string_view schema, const FieldSpec& about);
  void write_names(std::span<const std::string_view> names, const FieldSpec& about);
  void write_number(std::string_view type, double default_value, bool may_be_negative,
                    const FieldSpec& about);
  void write_text(const FieldSpec& about);
  void write_map(const FieldSpec& about);
  void write_help(const FieldSpec& about, std::string_view default_value = "");

  Of of_;
  Empty default_empty_;
  std::string properties_;
  json::Writer writer_{properties_};
  std::vector<std::string_view> required_;
  bool numbers_ = false;   // the object may have additional numeric members
  bool optional_ = false;  // the current member has no default
  bool null_ = false;      // the current member may be null
};

/// Returns the schema of an object with these members.
[[nodiscard]] std::string object_schema(std::string_view description, const MemberSchemas& members);

/// Returns the schema of a request that combines the members of these records.
template <class... Records>
[[nodiscard]] std::string request_schema(std::string_view description,
                                         const Records&... default_value) {
  MemberSchemas members(MemberSchemas::Of::request);
  (describe(members, default_value), ...);
  return object_schema(description, members);
}

/// Returns the schema of the JSON that protocol::to_json produces for the record.
template <class Record>
[[nodiscard]] std::string response_schema(std::string_view description, const Record& default_value,
                                          Empty default_empty = Empty::written) {
  MemberSchemas members(MemberSchemas::Of::response, default_empty);
  describe(members, default_value);
  return object_schema(description, members);
}

/// Returns the schema of one page of a list. `items` names the schema of its items.
[[nodiscard]] std::string list_schema(std::string_view items, std::string_view description = "");

/// Returns the schema of a string that must be one of `names`.
[[nodiscard]] std::string names_schema(std::span<const std::string_view> names);

}  // namespace vcp::rest

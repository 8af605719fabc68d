// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "vcp/base/description.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/time.hpp"

namespace vcp::protocol {

/// A type that may hold no value, such as std::optional, BoxedOptional or a pointer.
template <class T>
concept Optional = requires(const T& value) {
  static_cast<bool>(value);
  *value;
};

/// A value that rarely differs from its default. See vcp::BoxedDefault.
template <class T>
concept Defaulted = requires(const T& value) { value.is_default(); };

template <class T>
concept MayBeEmpty = std::same_as<T, bool> || Optional<T> || Defaulted<T> ||
                     requires(const T& value) { value.empty(); };

template <class T>
[[nodiscard]] bool has_content(const T& value) {
  if constexpr (!MayBeEmpty<T>) {
    return true;
  } else if constexpr (std::same_as<T, bool> || Optional<T>) {
    return static_cast<bool>(value);
  } else if constexpr (Defaulted<T>) {
    return !value.is_default();
  } else {
    return !value.empty();
  }
}

void write_text(json::Writer& writer, std::string_view text, Text kind);

/// Writes a member's value, encoding strings as `text` specifies. `empty_default` applies to nested
/// members; see MemberWriter.
template <class T>
void write_value(json::Writer& writer, const T& value, Text text,
                 Empty empty_default = Empty::left_out);

/// Writes the members of a record that are marked as `shown` into an open object. Empty members are
/// omitted, so adding a member does not change the responses for records that do not use it.
class ShownMembers {
 public:
  explicit ShownMembers(json::Writer& writer) : writer_(writer) {}

  template <class... Members>
  void operator()(const Members&... /*stored only*/) {}

  template <class Member>
  [[gnu::always_inline]] void operator()(const Member& member, const FieldSpec& about) {
    if (!about.shown || !has_content(member)) return;
    writer_.key(about.name);
    write_value(writer_, member, about.text);
  }

  template <class Part>
  void operator()(const Part& /*never shown*/, const Flat& /*about*/) {}

 private:
  json::Writer& writer_;
};

/// A tag used in place of a FieldSpec. It inlines the record's `shown` members into this object.
struct Shown {};

/// Writes the members of a message into an open object, following its `describe` function.
/// `empty_default` controls how empty members are written unless their FieldSpec overrides it.
/// Node messages omit them, whereas responses to users always contain every member.
class MemberWriter {
 public:
  explicit MemberWriter(json::Writer& writer, Empty empty_default = Empty::left_out)
      : writer_(writer), empty_default_(empty_default) {}

  template <class... Members>
  void operator()(const Members&... /*stored only*/) {}

  template <class Member>
  [[gnu::always_inline]] void operator()(const Member& member, const FieldSpec& about) {
    if (!about.when || about.name.text().empty()) return;
    const bool is_empty = !has_content(member);
    const Empty empty = about.required ? Empty::written : about.empty.value_or(empty_default_);
    if (is_empty && empty == Empty::left_out) return;
    writer_.key(about.name);
    if (is_empty && empty == Empty::null) {
      writer_.null();
    } else {
      write_value(writer_, member, about.text, empty_default_);
    }
  }

  template <class Part>
  void operator()(const Part& part, const Flat& about) {
    if constexpr (requires { part.begin()->first; }) {
      for (const auto& [name, number] : part) writer_.member(name, number);
    } else {
      if (about.when && has_content(part)) describe(*this, *part);
    }
  }

  template <class Record>
  void operator()(const Record& record, Shown /*about*/) {
    ShownMembers members(writer_);
    describe(members, record);
  }

 private:
  json::Writer& writer_;
  Empty empty_default_;
};

template <class T>
void write_value(json::Writer& writer, const T& value, Text text, Empty empty_default) {
  if constexpr (std::is_arithmetic_v<T>) {
    writer.value(value);
  } else if constexpr (Named<T>) {
    writer.verbatim(names_of(value)[static_cast<std::size_t>(value)]);
  } else if constexpr (std::is_enum_v<T>) {
    writer.value(std::to_underlying(value));
  } else if constexpr (Optional<T> || Defaulted<T>) {
    if (has_content(value)) {
      write_value(writer, *value, text, empty_default);
    } else {
      writer.null();
    }
  } else if constexpr (std::convertible_to<const T&, std::string_view>) {
    write_text(writer, value, text);
  } else if constexpr (std::same_as<T, NodeId>) {
    writer.string(value.value);
  } else if constexpr (std::same_as<T, Time>) {
    writer.string(rfc3339_text(value));
  } else if constexpr (requires { value.text(); }) {
    writer.string(value.text());  // A digest or an id.
  } else if constexpr (requires { value.count(); }) {
    writer.value(value.count());  // A duration.
  } else if constexpr (requires { value.begin()->first; }) {
    writer.begin_object();
    for (const auto& [name, each] : value) {
      if constexpr (Optional<std::remove_cvref_t<decltype(each)>>) {
        each ? writer.member(name, *each) : writer.member(name, true);
      } else {
        writer.member(name, each);
      }
    }
    writer.end_object();
  } else if constexpr (requires { value.begin(); }) {
    writer.begin_array();
    for (const auto& each : value) write_value(writer, each, text, empty_default);
    writer.end_array();
  } else {
    writer.begin_object();
    MemberWriter members(writer, empty_default);
    describe(members, value);
    writer.end_object();
  }
}

inline constexpr std::size_t kTypicalMessageBytes = 1'024;  ///< Large enough for most messages.

/// Serializes a message as JSON.
template <class Message>
[[nodiscard]] std::string to_json(const Message& message, Empty empty_default = Empty::left_out) {
  std::string text;
  text.reserve(kTypicalMessageBytes);
  json::Writer writer(text);
  write_value(writer, message, Text::any, empty_default);
  return text;
}

}  // namespace vcp::protocol

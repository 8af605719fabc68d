// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string_view>
#include <type_traits>

#include "vcp/base/json.hpp"

/// A record lists its members once, in a function next to its struct:
///
///   template <class Visitor>
///   void describe(Visitor& visit, Is<Limits> auto& r) {
///     visit(r.gas, {.name = "gas", .help = "About one per instruction.", .greatest = 1e15});
///     visit(r.output_bytes);
///   }
///
/// Code that needs every member is written as a visitor: the storage codec, the request parser, the
/// schema generator, and random records for tests. Types and defaults come from the struct.
/// Visitors inline their call operator, so the constants in a description cost nothing at run time.
namespace vcp {

/// `T` or `const T`: some visitors fill in the record, while others only read it.
template <class T, class U>
concept Is = std::same_as<std::remove_const_t<T>, U>;

/// An enumeration with consecutive values from 0, whose names `names_of(E)` lists in order.
template <class E>
concept Named = std::is_enum_v<E> && requires(E value) {
  { names_of(value) } -> std::same_as<std::span<const std::string_view>>;
};

/// The content allowed in a string member.
enum class Text : std::uint8_t {
  any,
  no_nul,      ///< will be used as a C string
  one_line,    ///< printable characters only; see plain_text
  base64,      ///< arbitrary bytes, encoded in base64
  json,        ///< any JSON value, kept exactly as it was sent
  json_array,  ///< a JSON array, kept exactly as it was sent
};

/// How an empty member (an empty string or list, an absent value, or false) appears in a message.
/// An absent value that is written becomes null.
enum class Empty : std::uint8_t { left_out, written, null };

/// The specification of one member of a record. Bounds are inclusive.
struct FieldSpec {
  static constexpr double kAny = std::numeric_limits<double>::max();
  static constexpr std::uint32_t kAnyCount = std::numeric_limits<std::uint32_t>::max();

  json::Name name = "";             ///< JSON name; if empty, the member is only stored
  std::string_view help = {};       ///< API reference text; the default is appended to it
  double least = 0;                 ///< minimum of a number, or of each string's size in bytes
  double greatest = kAny;           ///< the corresponding maximum
  std::uint32_t count = kAnyCount;  ///< maximum number of elements in a list
  std::uint32_t key = kAnyCount;    ///< maximum size of a map key, in bytes
  Text text = Text::any;            ///< allowed content of a string, or of each one in a list
  std::span<const std::string_view> names = {};  ///< allowed values of a string or enumeration
  std::uint8_t since = 1;           ///< first stored-record version that has the member
  bool required = false;            ///< whether requests must include the member
  std::optional<Empty> empty = {};  ///< overrides the message's default; ignored if required
  bool stored = true;
  bool shown = false;             ///< whether responses include the member when it is not empty
  bool above = false;             ///< makes `least` an exclusive bound
  bool below = false;             ///< makes `greatest` an exclusive bound
  bool when = true;               ///< whether the member applies, given the earlier members
  std::string_view schema = {};   ///< schema name of the member's type, or of its elements
  std::string_view example = {};  ///< an example value, as JSON
};

/// Used instead of a FieldSpec to flatten a nested record, or a map from names to numbers: in JSON,
/// its members appear directly in the enclosing object.
struct Flat {
  bool when = true;  ///< see FieldSpec::when
};

}  // namespace vcp

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"

namespace vcp::protocol {

/// Collects the validation errors of a request, each with the JSON pointer of its field.
class FieldErrors {
 public:
  void add(std::string pointer, std::string detail);

  /// Gives the result a cause, which `cause_entry` has made. A field must have been added first.
  void add_cause(FieldError entry);

  /// Returns an `invalid` error that lists the collected errors, or success if there are none.
  [[nodiscard]] Result<> result() const;
  [[nodiscard]] bool empty() const { return errors_.empty(); }

 private:
  static constexpr std::size_t kMaxKept = 2'000;  // More than fit in a response.

  std::vector<FieldError> errors_;
  std::size_t count_ = 0;
};

template <class T>
struct Range {
  T least;
  T greatest;
};

/// How strictly a message is validated.
enum class Strictness : std::uint8_t {
  strict,
  nullable,  ///< Null members are treated as absent.
  lenient,   ///< Like `nullable`, and unknown members are ignored.
};

/// Reads the members of a JSON object one at a time. The getters return nullopt if a member is
/// absent or invalid, and record an error if it is invalid. `finish` reports unknown members.
class Fields {
 public:
  /// Reads `value`, the whole request. Records an error if it is not an object.
  Fields(json::Value value, FieldErrors& errors, Strictness strictness = Strictness::strict);

  /// Reads `value`, which is the member `name` of `outer` or the element `index` of that member.
  /// `outer` must outlive this object.
  Fields(json::Value value, const Fields& outer, std::string_view name,
         std::optional<std::size_t> index = {});

  [[nodiscard, gnu::always_inline]] bool has(std::string_view name) const {
    return may_have(name) && position(name) < members_.size();
  }

  /// Returns false only if the member is absent. Very cheap if `name` is a compile-time constant.
  [[nodiscard, gnu::always_inline]] bool may_have(std::string_view name) const {
    return (names_ & json::name_bit(name)) != 0;
  }

  /// Returns the raw value of a member, if present, and marks the member as read.
  std::optional<json::Value> value(std::string_view name);

  // Optional members.
  std::optional<std::string> text(std::string_view name, Range<std::size_t> length);
  std::optional<bool> boolean(std::string_view name);
  std::optional<std::uint64_t> integer(std::string_view name, Range<std::uint64_t> range);
  std::optional<double> number(std::string_view name, Range<double> range);
  std::optional<Digest> digest(std::string_view name);
  std::optional<std::string> base64(std::string_view name);
  std::optional<Time> time(std::string_view name);
  std::optional<Fields> object(std::string_view name);

  /// Returns the names of the unread members. An object with more than 256 members is an error.
  [[nodiscard]] std::vector<std::string_view> unread() const;

  /// Returns the index in `names` of the member's string value.
  std::optional<std::size_t> choice(std::string_view name, std::span<const std::string_view> names);

  /// Parses a string member with `parse`. If that returns nullopt, records the error `otherwise`.
  template <class Parse>
  auto choice(std::string_view name, Parse parse, std::string_view otherwise = {})
      -> decltype(parse(std::string_view{})) {
    std::string resolved;
    const auto text = view(name, {0, kMaxName}, resolved);
    if (!text) return std::nullopt;
    auto chosen = parse(*text);
    if (!chosen) {
      fail(name, otherwise.empty() ? "the value " + json::quote(*text) + " is not valid"
                                   : std::string(otherwise));
    }
    return chosen;
  }

  /// Records an error for a member.
  void fail(std::string_view name, std::string detail);

  [[nodiscard]] std::string pointer(std::string_view name) const;
  [[nodiscard]] FieldErrors& errors() { return errors_; }
  [[nodiscard]] Strictness strictness() const { return strictness_; }

  /// Records an error for each member that was not read, unless validation is lenient.
  void finish();

 private:
  static constexpr std::size_t kMaxName = 128;

  struct Member {
    std::string_view name;
    json::Value value;
    bool read;
  };

  void list_members(json::Value value);
  [[nodiscard]] std::string own_pointer() const;

  /// Returns the index of a member, or the number of members if it is absent.
  [[nodiscard]] std::size_t position(std::string_view name) const;
  Member* find(std::string_view name);

  /// Returns a view of a string member. A string with escapes is first decoded into `resolved`.
  std::optional<std::string_view> view(std::string_view name, Range<std::size_t> length,
                                       std::string& resolved);

  // The object's location in the request. Its JSON pointer is only built when there is an error.
  const Fields* outer_ = nullptr;
  std::string_view name_;
  std::optional<std::size_t> index_;

  FieldErrors& errors_;
  Strictness strictness_;
  std::vector<Member> members_;
  std::uint64_t names_ = 0;  // The union of json::name_bit over all members.
};

/// Returns whether `text` contains only ASCII letters, digits and characters from `others`.
[[nodiscard]] bool consists_of_name_characters(std::string_view text, std::string_view others);

}  // namespace vcp::protocol

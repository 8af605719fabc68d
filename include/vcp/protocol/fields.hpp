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

/// What is wrong with a request, field by field.
class FieldErrors {
 public:
  void add(std::string pointer, std::string detail);

  /// `invalid` with all of them; nothing if there are none.
  [[nodiscard]] Result<> result() const;
  [[nodiscard]] bool empty() const { return errors_.empty(); }

 private:
  static constexpr std::size_t kMaxKept = 2'000;  // more than an answer has room for

  std::vector<FieldError> errors_;
  std::size_t count_ = 0;
};

template <class T>
struct Range {
  T least;
  T greatest;
};

/// How strictly a sender is taken at its word.
enum class Reading : std::uint8_t {
  strict,
  nullable,  ///< a member that is null is not there
  lenient,   ///< likewise, and nobody minds members that are unknown here
};

/// Reads the members of a JSON object one by one. A member that is missing, of the wrong type or
/// out of range is noted and stands at its default; `finish` notes those that nobody asked for.
class Fields {
 public:
  /// `value` is the whole request; anything but an object is an error.
  Fields(json::Value value, FieldErrors& errors, Reading reading = Reading::strict);

  /// `value` is the member `name` of `outer`, which must outlive this, or an element of it.
  Fields(json::Value value, const Fields& outer, std::string_view name,
         std::optional<std::size_t> index = {});

  [[nodiscard, gnu::always_inline]] bool has(std::string_view name) const {
    return may_have(name) && position(name) < members_.size();
  }

  /// False only if it is not there; costs next to nothing for a name known to the compiler.
  [[nodiscard, gnu::always_inline]] bool may_have(std::string_view name) const {
    return (names_ & json::name_bit(name)) != 0;
  }

  /// The member as it is, if there; asked for by whoever reads it in another way.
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

  /// Returns the names of members that nobody has asked for yet. More than 256 are an error.
  [[nodiscard]] std::vector<std::string_view> unread() const;

  /// The position of the text among `names`.
  std::optional<std::size_t> choice(std::string_view name, std::span<const std::string_view> names);

  /// One of a set of names; `parse` gives nothing for a name that is none, which `otherwise` says.
  template <class Parse>
  auto choice(std::string_view name, Parse parse, std::string_view otherwise = {})
      -> decltype(parse(std::string_view{})) {
    std::string resolved;
    const auto text = view(name, {0, kMaxName}, resolved);
    if (!text) return std::nullopt;
    auto chosen = parse(*text);
    if (!chosen) {
      fail(name, otherwise.empty() ? "there is no " + json::quote(*text) + " here"
                                   : std::string(otherwise));
    }
    return chosen;
  }

  /// Notes an error at a member.
  void fail(std::string_view name, std::string detail);

  [[nodiscard]] std::string pointer(std::string_view name) const;
  [[nodiscard]] FieldErrors& errors() { return errors_; }
  [[nodiscard]] Reading reading() const { return reading_; }

  /// Notes every member that was not read.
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

  /// Where the member is; the number of members if there is none.
  [[nodiscard]] std::size_t position(std::string_view name) const;
  Member* find(std::string_view name);

  /// A text as it is; one that holds escapes is put into `resolved`.
  std::optional<std::string_view> view(std::string_view name, Range<std::size_t> length,
                                       std::string& resolved);

  // Where the object is. Its pointer is spelled out only for an error.
  const Fields* outer_ = nullptr;
  std::string_view name_;
  std::optional<std::size_t> index_;

  FieldErrors& errors_;
  Reading reading_;
  std::vector<Member> members_;
  std::uint64_t names_ = 0;  // the bits of the members' names
};

/// Whether all of `text` is made of letters, digits and the characters of `others`.
[[nodiscard]] bool consists_of_name_characters(std::string_view text, std::string_view others);

}  // namespace vcp::protocol

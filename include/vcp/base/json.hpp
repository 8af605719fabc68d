// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "vcp/base/result.hpp"

/// A strict RFC 8259 parser and a small writer.
///
/// We use our own because no packaged library combines access to the original bytes, exact
/// integers, rejection of duplicate members, and no allocation per value. See
/// docs/internals/dependencies.md.
namespace vcp::json {

enum class Kind : std::uint8_t { null, boolean, number, string, array, object };

class Document;

/// A value in a Document. The document must outlive the value. Cheap to copy.
class Value {
 public:
  [[nodiscard]] Kind kind() const;
  [[nodiscard]] bool is(Kind kind) const { return this->kind() == kind; }

  /// Returns the original bytes of the value.
  [[nodiscard]] std::string_view source() const;

  /// These accessors return nullopt if the value has a different kind or does not fit exactly: 1.0
  /// and 1e2 are integers, but 1.5 is not.
  [[nodiscard]] std::optional<bool> as_bool() const;
  [[nodiscard]] std::optional<std::int64_t> as_int64() const;
  [[nodiscard]] std::optional<std::uint64_t> as_uint64() const;

  /// Returns the nearest double, or nullopt if the value is not a number or is out of range.
  [[nodiscard]] std::optional<double> as_double() const;

  /// Returns the string with its escapes resolved.
  [[nodiscard]] std::optional<std::string> as_string() const;

  /// Returns the string without copying it, or nullopt if it contains escapes.
  [[nodiscard]] std::optional<std::string_view> as_plain_string() const;

  /// Returns the number of members or elements, or 0 for other kinds.
  [[nodiscard]] std::size_t size() const;

  /// Returns the member called `name`, or nullopt if it is missing or this is not an object.
  [[nodiscard]] std::optional<Value> find(std::string_view name) const;

  /// Returns the member called `name`, or "" if it is missing or is not a string.
  [[nodiscard]] std::string string_at(std::string_view name) const;

  /// Iterates over elements or members in source order.
  class Iterator;
  [[nodiscard]] Iterator begin() const;
  [[nodiscard]] Iterator end() const;

 private:
  friend class Document;
  Value(const Document* document, std::uint32_t node) : document_(document), node_(node) {}

  const Document* document_;
  std::uint32_t node_;
};

/// A parsed JSON text. The document keeps views into the text, which must outlive it. Reusing a
/// document reuses its memory.
class Document {
 public:
  Document();
  ~Document();
  Document(Document&&) noexcept;
  Document& operator=(Document&&) noexcept;

  /// The default limit on nesting depth.
  static constexpr int kMaxDepth = 32;

  /// Parses `text`. Besides syntax errors, rejects malformed UTF-8, lone surrogates, duplicate
  /// members, nesting deeper than `max_depth`, and texts of 4 GiB or more. Fails with `malformed`
  /// and the byte offset.
  [[nodiscard]] Result<Value> parse(std::string_view text, int max_depth = kMaxDepth);

 private:
  friend class Value;
  struct Node;
  class Parser;

  std::string_view text_;
  std::vector<Node> nodes_;
  std::string resolved_names_;  // member names that contain escapes, resolved and concatenated
};

/// An array element or an object member.
struct Item {
  std::string_view name;  ///< a member's name, with escapes resolved; empty for an element
  Value value;
};

class Value::Iterator {
 public:
  using difference_type = std::ptrdiff_t;
  using value_type = Item;

  Iterator() = default;
  [[nodiscard]] Item operator*() const;
  Iterator& operator++();
  void operator++(int) { ++*this; }
  friend bool operator==(const Iterator& a, const Iterator& b) { return a.node_ == b.node_; }

 private:
  friend class Value;
  const Document* document_ = nullptr;
  std::uint32_t node_ = 0;
  bool members_ = false;
};

/// Hashes a name to one of 64 bits. Names with different bits are different, so the combined bits
/// of a set of names can rule out most other names in a single test.
[[nodiscard, gnu::always_inline]] constexpr std::uint64_t name_bit(std::string_view name) {
  const std::size_t sum = name.empty() ? 0
                                       : name.size() + 5 * static_cast<std::uint8_t>(name.front()) +
                                             11 * static_cast<std::uint8_t>(name.back());
  return std::uint64_t{1} << (sum % 64);
}

/// A member name given as a literal. A name that would need escaping fails to compile.
class Name {
 public:
  template <std::size_t size>
  explicit(false) consteval Name(const char (&text)[size]) : text_(text, size - 1) {
    for (const char c : text_) {
      if (c < ' ' || c > '~' || c == '"' || c == '\\') throw "this name needs escapes";
    }
  }

  [[nodiscard]] constexpr std::string_view text() const { return text_; }

 private:
  std::string_view text_;
};

/// Any string type except a literal.
template <class T>
concept Text = std::convertible_to<const T&, std::string_view> && !std::is_array_v<T>;

/// Appends compact JSON to a string. Adds commas, but leaves correct nesting to the caller.
class Writer {
 public:
  explicit Writer(std::string& out) : out_(out) {}

  Writer& begin_object();
  Writer& end_object();
  Writer& begin_array();
  Writer& end_array();
  Writer& key(Name name);
  template <Text T>
  Writer& key(const T& name) {
    return escaped_key(name);
  }

  Writer& string(std::string_view text);  ///< malformed UTF-8 becomes U+FFFD
  template <std::size_t size>             ///< for ids, digests and times, which need no escaping
  Writer& string(const std::array<char, size>& text) {
    return verbatim({text.data(), size});
  }
  Writer& verbatim(std::string_view text);  ///< writes a string that needs no escaping
  Writer& number(std::int64_t value);
  Writer& number(std::uint64_t value);
  Writer& number(double value);  ///< shortest text that round-trips; null if not finite
  Writer& boolean(bool value);
  Writer& null();
  Writer& base64(std::string_view bytes);  ///< writes the bytes as a base64 string
  Writer& raw(std::string_view json);      ///< writes a value that is already JSON

  /// Calls one of the functions above, chosen by type. An empty optional is written as null.
  template <class T>
  Writer& value(const T& value);

  /// Writes a key and its value: `member("size", 3)`.
  template <class T>
  Writer& member(Name name, const T& value) {
    return key(name).template value<T>(value);
  }
  template <Text Key, class T>
  Writer& member(const Key& name, const T& value) {
    return key(name).template value<T>(value);
  }

 private:
  template <class... Parts>
  Writer& put(bool comma_follows, Parts... parts);
  template <class... Parts>
  Writer& grow_and_put(bool comma_follows, Parts... parts);
  Writer& escaped_key(std::string_view name);

  std::string& out_;
  bool comma_ = false;
};

/// Returns the text as a JSON string, including the quotes.
[[nodiscard]] std::string quote(std::string_view text);

/// Appends a reference token to a JSON pointer: `pointer("/a", "b/c")` is "/a/b~1c".
[[nodiscard]] std::string pointer(std::string_view base, std::string_view token);
[[nodiscard]] std::string pointer(std::string_view base, std::size_t index);

/// A value or a member name. Nodes are stored in source order: an array is followed by its
/// elements, an object by alternating names and values, and each of those by its own descendants.
struct Document::Node {
  std::uint32_t begin = 0;  ///< byte offset in the source
  std::uint32_t end = 0;
  std::uint32_t size = 0;  ///< number of children; for an escaped name, its resolved length
  std::uint32_t next = 0;  ///< index of the node after this one's descendants; for an escaped
  ///< name, its offset in resolved_names_
  Kind kind = Kind::null;
  bool escaped = false;  ///< whether this is a string that contains an escape

  [[nodiscard]] std::string_view source(std::string_view text) const {
    return {text.data() + begin, end - begin};
  }
  /// Returns the text between the quotes of a string.
  [[nodiscard]] std::string_view content(std::string_view text) const {
    return {text.data() + begin + 1, end - begin - 2};
  }
  [[nodiscard]] std::string_view name(const Document& document) const {
    if (!escaped) return content(document.text_);
    return {document.resolved_names_.data() + next, size};
  }
};

inline Kind Value::kind() const { return document_->nodes_[node_].kind; }

inline std::string_view Value::source() const {
  return document_->nodes_[node_].source(document_->text_);
}

inline std::size_t Value::size() const { return document_->nodes_[node_].size; }

inline std::optional<bool> Value::as_bool() const {
  if (!is(Kind::boolean)) return std::nullopt;
  return source().front() == 't';
}

inline std::optional<std::string_view> Value::as_plain_string() const {
  const Document::Node& node = document_->nodes_[node_];
  if (node.kind != Kind::string || node.escaped) return std::nullopt;
  return node.content(document_->text_);
}

inline Value::Iterator Value::begin() const {
  Iterator iterator;
  iterator.document_ = document_;
  iterator.node_ = node_ + 1;
  iterator.members_ = is(Kind::object);
  return iterator;
}

inline Value::Iterator Value::end() const {
  Iterator iterator;
  iterator.document_ = document_;
  iterator.node_ = document_->nodes_[node_].next;
  return iterator;
}

inline Item Value::Iterator::operator*() const {
  if (!members_) return {.name = {}, .value = Value(document_, node_)};
  return {.name = document_->nodes_[node_].name(*document_), .value = Value(document_, node_ + 1)};
}

inline Value::Iterator& Value::Iterator::operator++() {
  node_ = document_->nodes_[members_ ? node_ + 1 : node_].next;
  return *this;
}

template <class T>
Writer& Writer::value(const T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    return boolean(value);
  } else if constexpr (std::is_floating_point_v<T>) {
    return number(static_cast<double>(value));
  } else if constexpr (std::is_unsigned_v<T>) {
    return number(static_cast<std::uint64_t>(value));
  } else if constexpr (std::is_integral_v<T>) {
    return number(static_cast<std::int64_t>(value));
  } else if constexpr (std::is_null_pointer_v<T>) {
    return null();
  } else if constexpr (requires { value.has_value(); }) {
    return value.has_value() ? this->value(*value) : null();
  } else {
    return string(value);
  }
}

}  // namespace vcp::json

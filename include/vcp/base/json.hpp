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
/// We have our own because no packaged library combines access to the
/// original bytes, exact integers, rejection of duplicate members,
/// and no allocation per value. docs/json.md has the details.
namespace vcp::json {

enum class Kind : std::uint8_t { null, boolean, number, string, array, object };

class Document;

/// A value in a Document, which must outlive it. Cheap to copy.
class Value {
 public:
  [[nodiscard]] Kind kind() const;
  [[nodiscard]] bool is(Kind kind) const { return this->kind() == kind; }

  /// The original bytes of the value.
  [[nodiscard]] std::string_view source() const;

  /// These return nothing if the value is of another kind or
  /// does not fit exactly: 1.0 and 1e2 are integers, 1.5 is not.
  [[nodiscard]] std::optional<bool> as_bool() const;
  [[nodiscard]] std::optional<std::int64_t> as_int64() const;
  [[nodiscard]] std::optional<std::uint64_t> as_uint64() const;

  /// The nearest double. Nothing if this is not a number, or out of range.
  [[nodiscard]] std::optional<double> as_double() const;

  /// The string, with escapes resolved.
  [[nodiscard]] std::optional<std::string> as_string() const;

  /// The string without copying it, if it contains no escapes.
  [[nodiscard]] std::optional<std::string_view> as_plain_string() const;

  /// The number of members or elements; 0 for other kinds.
  [[nodiscard]] std::size_t size() const;

  /// The member with this name. Nothing if there is none, or if this is not an object.
  [[nodiscard]] std::optional<Value> find(std::string_view name) const;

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

/// A parsed text, which must outlive the document, because the
/// document keeps views into it. Reusing a document reuses its memory.
class Document {
 public:
  Document();
  ~Document();
  Document(Document&&) noexcept;
  Document& operator=(Document&&) noexcept;

  /// The default limit on nesting.
  static constexpr int kMaxDepth = 32;

  /// Also rejects malformed UTF-8, lone surrogates, duplicate members, nesting deeper than
  /// `max_depth`, and texts of 4 GiB or more. Fails with `malformed` and the byte offset.
  [[nodiscard]] Result<Value> parse(std::string_view text, int max_depth = kMaxDepth);

 private:
  friend class Value;
  struct Node;
  class Parser;

  std::string_view text_;
  std::vector<Node> nodes_;
  std::string resolved_names_;  // of members whose names are spelled with escapes, end to end
};

/// An element or a member.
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

/// One of 64 bits, chosen by the name. If the bits of two names differ, so
/// do the names, which lets a set of names rule out most others at once.
[[nodiscard, gnu::always_inline]] constexpr std::uint64_t name_bit(std::string_view name) {
  const std::size_t sum = name.empty() ? 0
                                       : name.size() + 5 * static_cast<std::uint8_t>(name.front()) +
                                             11 * static_cast<std::uint8_t>(name.back());
  return std::uint64_t{1} << (sum % 64);
}

/// A member name that is a literal. It needs no escapes; otherwise it does not compile.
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

/// Any text except a literal.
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
  template <std::size_t size>             ///< an id, a digest, a time: nothing to escape
  Writer& string(const std::array<char, size>& text) {
    return verbatim({text.data(), size});
  }
  Writer& verbatim(std::string_view text);  ///< as a string; it has nothing to escape
  Writer& number(std::int64_t value);
  Writer& number(std::uint64_t value);
  Writer& number(double value);  ///< shortest text that reads back equal; null if not finite
  Writer& boolean(bool value);
  Writer& null();
  Writer& base64(std::string_view bytes);  ///< as a string
  Writer& raw(std::string_view json);      ///< a value that is already JSON

  /// Writes any of the above, chosen by type. An empty optional is null.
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

/// The text as a JSON string, including the quotes.
[[nodiscard]] std::string quote(std::string_view text);

/// Appends a reference token to a JSON pointer: `pointer("/a", "b/c")` is "/a/b~1c".
[[nodiscard]] std::string pointer(std::string_view base, std::string_view token);
[[nodiscard]] std::string pointer(std::string_view base, std::size_t index);

/// One value or one member's name. The nodes of a text stand in its order: after an array its
/// elements, after an object a name and its value in turn, each followed by what it contains.
struct Document::Node {
  std::uint32_t begin = 0;  ///< of the source
  std::uint32_t end = 0;
  std::uint32_t size = 0;  ///< elements or members; of a name with escapes, its resolved length
  std::uint32_t next = 0;  ///< the node after all that this one contains; of a name with escapes,
                           ///< where it stands in resolved_names_
  Kind kind = Kind::null;
  bool escaped = false;  ///< a string that holds an escape

  [[nodiscard]] std::string_view source(std::string_view text) const {
    return {text.data() + begin, end - begin};
  }
  /// What is between the quotes of a string.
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

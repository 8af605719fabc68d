// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <limits>
#include <utility>

#include "escape.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/text/utf8.hpp"

namespace vcp::json {
namespace {

/// Objects with up to this many members are checked for duplicates as each name is read, which
/// takes quadratic time. Larger objects are checked once at the end, by sorting their names.
constexpr std::uint32_t kSmallObject = 16;

/// The upper limit for `max_depth`, which keeps recursion well within any thread's stack.
constexpr int kDepthCeiling = 1000;

/// Initial capacity: most texts have at most 64 nodes, and at most one node per 8 bytes.
constexpr std::size_t kTypicalNodes = 64;
constexpr std::size_t kTypicalBytesPerNode = 8;

bool is_space(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

}  // namespace

/// A recursive-descent parser for RFC 8259. Each function parses one production starting at `at`
/// and returns its end, or null after calling fail(). The position is a parameter rather than a
/// member so that it stays in a register. All but the rare cases are inlined into array() and
/// object().
class Document::Parser {
 public:
  Parser(Document& document, std::string_view text)
      : document_(document), begin_(text.data()), end_(text.data() + text.size()) {}

  bool text(int max_depth) {
    const char* at = value(begin_, max_depth);
    if (!at) return false;
    next(at);
    if (at != end_) fail(at, "unexpected data after the value");
    return at == end_;
  }

  [[nodiscard]] Error error() const {
    std::string message = "malformed JSON at byte " + std::to_string(failed_at_) + ": " + problem_;
    if (const std::string_view found = foreign_encoding({begin_, end_}); !found.empty()) {
      message = "malformed JSON: the text " + std::string(found) + "; save it as plain UTF-8";
    }
    return {.code = Code::malformed, .message = std::move(message)};
  }

 private:
  /// Returns the character at `at`. At the end of the text, returns NUL, which is never valid.
  [[nodiscard]] char peek(const char* at) const { return at != end_ ? *at : '\0'; }

  [[nodiscard]] std::uint32_t offset(const char* at) const {
    return static_cast<std::uint32_t>(at - begin_);
  }

  const char* fail(const char* at, const char* problem) {
    failed_at_ = offset(at);
    problem_ = problem;
    return nullptr;
  }

  /// Advances `at` past white space, and returns the next character without consuming it.
  char next(const char*& at) const {
    for (; at != end_; ++at) {
      if (*at > ' ') return *at;
      if (!is_space(*at)) return *at;
    }
    return '\0';
  }

  const char* add(Kind kind, const char* begin, const char* end, bool escaped = false) {
    std::vector<Node>& nodes = document_.nodes_;
    if (nodes.size() == nodes.capacity()) grow();
    if (nodes.size() == nodes.capacity()) std::unreachable();
    // Construct in place: copying a temporary would stall until its fields had been stored.
    Node& node = nodes.emplace_back();
    node.begin = offset(begin);
    node.end = offset(end);
    node.next = ++count_;
    node.kind = kind;
    node.escaped = escaped;
    return end;
  }

  [[gnu::noinline]] void grow() { document_.nodes_.reserve(2 * std::size_t{count_} + 1); }

  /// Completes the array or object at `index`, which has `size` children and ends at `end`.
  const char* close(std::uint32_t index, std::uint32_t size, const char* end) {
    Node& node = document_.nodes_[index];
    node.end = offset(end);
    node.size = size;
    node.next = count_;
    return end;
  }

  const char* value(const char* at, int depth_left) {
    const char first = next(at);
    if (first == '"') return string(at);
    switch (first) {
      case '{':
      case '[':
        if (depth_left == 0) return fail(at, "nested too deeply");
        return *at == '{' ? object(at, depth_left - 1) : array(at, depth_left - 1);
      case 't':
        return literal(at, "true", Kind::boolean);
      case 'f':
        return literal(at, "false", Kind::boolean);
      case 'n':
        return literal(at, "null", Kind::null);
      default:
        return number(at);
    }
  }

  [[gnu::flatten, gnu::noinline]] const char* array(const char* at, int depth_left) {
    const std::uint32_t index = count_;
    at = add(Kind::array, at, at + 1);
    if (next(at) == ']') return close(index, 0, at + 1);
    for (std::uint32_t size = 1;; ++size) {
      at = value(at, depth_left);
      if (!at) return nullptr;
      const char after = next(at);
      if (after == ']') return close(index, size, at + 1);
      if (after != ',') return fail(at, "expected , or ]");
      ++at;
    }
  }

  [[gnu::flatten, gnu::noinline]] const char* object(const char* at, int depth_left) {
    const std::uint32_t index = count_;
    at = add(Kind::object, at, at + 1);
    if (next(at) == '}') return close(index, 0, at + 1);
    std::uint64_t names = 0;  // the union of name_bit() over the names so far
    std::uint32_t size = 1;
    for (;; ++size) {
      if (next(at) != '"') return fail(at, "expected a member name");
      at = string(at);
      if (!at) return nullptr;
      Node& name = document_.nodes_.back();
      if (name.escaped) resolve(name);
      const std::uint64_t bit = name_bit(name.name(document_));
      if ((names & bit) != 0 && size <= kSmallObject && is_repeated(index, count_ - 1)) {
        return fail(at, "duplicate member");
      }
      names |= bit;

      if (next(at) != ':') return fail(at, "expected :");
      at = value(at + 1, depth_left);
      if (!at) return nullptr;
      if (next(at) != ',') break;
      ++at;
    }
    if (peek(at) != '}') return fail(at, "expected , or }");
    at = close(index, size, at + 1);
    if (size > kSmallObject && has_repeated_name(index)) {
      return fail(at, "the preceding object has a duplicate member");
    }
    return at;
  }

  /// Stores the resolved form of an escaped name, so that it can be compared and returned as a
  /// view.
  [[gnu::noinline]] void resolve(Node& name) {
    std::string& names = document_.resolved_names_;
    name.next = static_cast<std::uint32_t>(names.size());
    append_resolved(names, name.content(document_.text_));
    name.size = static_cast<std::uint32_t>(names.size()) - name.next;
  }

  /// Returns whether the name in node `last` duplicates an earlier name in the object.
  [[nodiscard]] bool is_repeated(std::uint32_t object, std::uint32_t last) const {
    const std::vector<Node>& nodes = document_.nodes_;
    const std::string_view name = nodes[last].name(document_);
    for (std::uint32_t i = object + 1; i != last; i = nodes[i + 1].next) {
      if (nodes[i].name(document_) == name) return true;
    }
    return false;
  }

  [[gnu::noinline]] bool has_repeated_name(std::uint32_t object) {
    const std::vector<Node>& nodes = document_.nodes_;
    names_.clear();
    for (std::uint32_t i = object + 1; i != nodes[object].next; i = nodes[i + 1].next) {
      names_.push_back(nodes[i].name(document_));
    }
    std::ranges::sort(names_);
    return std::ranges::adjacent_find(names_) != names_.end();
  }

  const char* literal(const char* at, std::string_view word, Kind kind) {
    if (!std::string_view(at, end_).starts_with(word)) return fail(at, "expected a value");
    return add(kind, at, at + word.size());
  }

  const char* number(const char* const begin) {
    const bool negative = peek(begin) == '-';
    if (!negative && !is_digit(peek(begin))) return fail(begin, "expected a value");
    const char* at = negative ? begin + 1 : begin;
    at = peek(at) == '0' ? at + 1 : digits(at);
    if (at && peek(at) == '.') at = digits(at + 1);
    if (at && (peek(at) == 'e' || peek(at) == 'E')) {
      const bool has_sign = peek(at + 1) == '+' || peek(at + 1) == '-';
      at = digits(at + (has_sign ? 2 : 1));
    }
    return at ? add(Kind::number, begin, at) : nullptr;
  }

  const char* digits(const char* at) {
    if (!is_digit(peek(at))) return fail(at, "expected a digit");
    while (is_digit(peek(at))) ++at;
    return at;
  }

  const char* string(const char* const begin) {
    const char* const at = skip_plain(begin + 1, end_);
    return peek(at) == '"' ? add(Kind::string, begin, at + 1) : rest_of_string(begin, at);
  }

  /// Parses the rest of a string, starting at its first escape or non-ASCII character.
  [[gnu::noinline]] const char* rest_of_string(const char* const begin, const char* at) {
    bool escaped = false;
    while (peek(at) != '"') {
      if (at == end_) return fail(at, "unterminated string");
      const auto c = static_cast<std::uint8_t>(*at);
      const std::string_view rest(at, end_);
      const std::size_t length = c == '\\' ? escape_length(rest)
                                 : c < ' ' ? 0
                                           : utf8_sequence(rest);
      if (length == 0) return fail(at, string_problem(c));
      escaped |= c == '\\';
      at = skip_plain(at + length, end_);
    }
    return add(Kind::string, begin, at + 1, escaped);
  }

  static const char* string_problem(std::uint8_t c) {
    if (c == '\\') return "invalid escape or unpaired surrogate";
    return c < ' ' ? "control character in a string" : "invalid UTF-8";
  }

  Document& document_;
  const char* const begin_;
  const char* const end_;
  std::uint32_t count_ = 0;  // number of nodes
  std::uint32_t failed_at_ = 0;
  const char* problem_ = "";
  std::vector<std::string_view> names_;  // scratch space for has_repeated_name()
};

Document::Document() = default;
Document::~Document() = default;
Document::Document(Document&&) noexcept = default;
Document& Document::operator=(Document&&) noexcept = default;

Result<Value> Document::parse(std::string_view text, int max_depth) {
  VCP_CHECK(max_depth <= kDepthCeiling);
  text_ = text;
  nodes_.clear();
  nodes_.reserve(std::min(text.size() / kTypicalBytesPerNode, kTypicalNodes));
  resolved_names_.clear();
  if (text.size() > std::numeric_limits<std::uint32_t>::max()) {
    return fail(Code::malformed, "the JSON text is 4 GiB or larger");
  }
  Parser parser(*this, text);
  if (!parser.text(max_depth)) return std::unexpected(parser.error());
  return Value(this, 0);
}

}  // namespace vcp::json

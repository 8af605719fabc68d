// SPDX-License-Identifier: Apache-2.0
#include "inputs.hpp"

#include <algorithm>
#include <optional>

#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::circom {
namespace {

using json::Kind;
using zk::Fr;

constexpr std::int64_t kMaxExact = std::int64_t{1} << 53;
constexpr std::size_t kMaxDigits = 1024;

/// Limit on one member name. A signal's full name repeats the names of all enclosing buses.
constexpr std::size_t kMaxNameBytes = 1024;

/// Memory per value: its JSON node and its field element, both in vectors that grow by doubling.
constexpr std::uint64_t kValueBytes = 136;

/// Memory per input byte: strings with escapes are copied, into a buffer up to twice their size.
constexpr std::uint64_t kCopies = 3;

/// Parses digits in a base up to 16, modulo r. Returns nullopt if empty, too long or invalid.
std::optional<Fr> digits(std::string_view text, unsigned base) {
  if (text.empty() || text.size() > kMaxDigits) return std::nullopt;
  const Fr factor(base);
  Fr value;
  for (const char c : text) {
    unsigned digit = 16;
    if (c >= '0' && c <= '9') digit = static_cast<unsigned>(c - '0');
    if (c >= 'a' && c <= 'f') digit = static_cast<unsigned>(c - 'a') + 10;
    if (c >= 'A' && c <= 'F') digit = static_cast<unsigned>(c - 'A') + 10;
    if (digit >= base) return std::nullopt;
    value = value * factor + Fr(digit);
  }
  return value;
}

std::optional<Fr> number(std::string_view text) {
  if (text.starts_with("0x")) return digits(text.substr(2), 16);
  if (!text.starts_with('-')) return digits(text, 10);
  const auto size = digits(text.substr(1), 10);
  return size ? std::optional(-*size) : std::nullopt;
}

class InputReader {
 public:
  InputReader(const SignalSink& sink, const std::stop_token& stop) : sink_(sink), stop_(stop) {}

  /// Reads the signal or bus called `name`, which is at `pointer` in the JSON.
  Result<> read(const json::Value& value, const std::string& name, const std::string& pointer) {
    if (value.is(Kind::object)) return read_bus(value, name, pointer);
    if (value.is(Kind::array) && begins_with_object(value)) {
      std::size_t index = 0;
      for (const json::Item& item : value) {
        const std::string at = json::pointer(pointer, index);
        const std::string element = name + "[" + std::to_string(index++) + "]";
        VCP_TRY(read(item.value, element, at));
      }
      return {};
    }
    InputSignal signal{.name = name, .pointer = pointer, .values = {}};
    VCP_TRY(append(value, pointer, signal.values));
    return sink_(signal);
  }

  Result<> read_bus(const json::Value& value, const std::string& name, const std::string& pointer) {
    for (const json::Item& item : value) {
      if (item.name.size() > kMaxNameBytes) {
        return fail_field(pointer, "has a member whose name is too long for a signal");
      }
      const std::string member(item.name);
      const std::string at = json::pointer(pointer, member);
      VCP_TRY(read(item.value, name.empty() ? member : name + "." + member, at));
    }
    return {};
  }

 private:
  static bool begins_with_object(const json::Value& array) {
    for (const json::Item& item : array) {
      if (item.value.is(Kind::object)) return true;
      return item.value.is(Kind::array) && begins_with_object(item.value);
    }
    return false;
  }

  /// Appends a single value, or all values of a possibly nested array.
  Result<> append(const json::Value& value, const std::string& pointer, std::vector<Fr>& values) {
    if (stop_.stop_requested()) return fail(Code::unavailable, "cancelled while reading inputs");
    if (value.is(Kind::array)) {
      std::size_t index = 0;
      for (const json::Item& item : value) {
        const std::string at = json::pointer(pointer, index++);
        VCP_TRY(append(item.value, at, values));
      }
      return {};
    }
    const auto read = one(value);
    if (!read) {
      return fail_field(pointer, "must be an integer; beyond 2^53, use a string of decimal digits");
    }
    values.push_back(*read);
    return {};
  }

  static std::optional<Fr> one(const json::Value& value) {
    if (const auto text = value.as_string()) return number(*text);
    if (const auto truth = value.as_bool()) return Fr(*truth ? 1 : 0);
    const auto integer = value.as_int64();
    if (!integer || *integer > kMaxExact || *integer < -kMaxExact) return std::nullopt;
    return *integer < 0 ? -Fr(static_cast<std::uint64_t>(-*integer))
                        : Fr(static_cast<std::uint64_t>(*integer));
  }

  const SignalSink& sink_;
  const std::stop_token& stop_;
};

}  // namespace

/// Counts separators, because one precedes every name and every value except the root.
std::uint64_t max_parse_bytes(std::string_view json) {
  const auto begins_value = [](char c) { return c == ',' || c == ':' || c == '[' || c == '{'; };
  const auto values = static_cast<std::uint64_t>(std::ranges::count_if(json, begins_value)) + 1;
  return kCopies * json.size() + kValueBytes * values;
}

Result<> read_inputs(std::string_view json, const SignalSink& sink, const std::stop_token& stop) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto root, document.parse(json));
  if (!root.is(Kind::object)) return fail_field("", "must be an object of input signals");
  return InputReader(sink, stop).read_bus(root, "", "");
}

}  // namespace vcp::circom

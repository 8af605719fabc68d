// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

namespace vcp::log {

/// A JSON value that may be missing or of any kind. A valid signature does not guarantee that a
/// receipt is well-formed, so every accessor is safe to call on any value.
class Member {
 public:
  Member() = default;
  explicit Member(std::optional<json::Value> value) : value_(value) {}

  [[nodiscard]] Member operator[](std::string_view name) const;

  [[nodiscard]] bool exists() const { return value_.has_value(); }
  [[nodiscard]] bool is(json::Kind kind) const { return value_ && value_->is(kind); }
  [[nodiscard]] bool is_null() const { return is(json::Kind::null); }
  [[nodiscard]] bool is_true() const { return value_ && value_->as_bool() == true; }
  [[nodiscard]] bool is_text(std::string_view expected) const { return text() == expected; }

  [[nodiscard]] std::optional<std::string> text() const;
  [[nodiscard]] std::optional<std::int64_t> integer() const;

  /// Returns the number, even if it is written as a string, as fractions in receipts are.
  [[nodiscard]] std::optional<double> number() const;

  /// Returns the integer, even if it is written as a string, as gas that may pass 2^53 is.
  [[nodiscard]] std::optional<std::int64_t> count() const;

  /// Returns the elements of an array, or the member names of an object. Empty for other kinds.
  [[nodiscard]] std::vector<Member> elements() const;
  [[nodiscard]] std::vector<std::string> names() const;

  /// Returns the JSON text, which is empty if the value is missing.
  [[nodiscard]] std::string_view source() const { return value_ ? value_->source() : ""; }

  /// Compares the canonical forms. A missing value equals only another missing one.
  [[nodiscard]] bool operator==(const Member& other) const;

 private:
  std::optional<json::Value> value_;
};

/// Returns whether two values are equal, or are the same count in different forms.
[[nodiscard]] bool is_same_count(Member one, Member other);

/// A JSON object together with its text, which its members refer to.
class OwnedObject {
 public:
  /// Parses `text`. Fails with `malformed` if it is not a JSON object.
  [[nodiscard]] static Result<std::shared_ptr<const OwnedObject>> parse(std::string text);

  [[nodiscard]] Member root() const { return root_; }

 private:
  std::string text_;
  json::Document document_;
  Member root_;
};

/// Returns the error for a check that failed in step `name`.
[[nodiscard]] std::unexpected<Error> fail_step(std::string_view name, std::string detail);

}  // namespace vcp::log

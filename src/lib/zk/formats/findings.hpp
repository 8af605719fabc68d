// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

namespace vcp::zk {

/// Collects the problems found in untrusted JSON. The API distinguishes two kinds: a shape error
/// makes the request invalid, whereas a flaw (a well-formed value that no valid proof can contain)
/// only makes the proof invalid.
class Findings {
 public:
  /// Records a shape error: a value that is missing, unknown, or of the wrong type or length.
  void shape(std::string pointer, std::string detail);
  /// Records a flaw. Only the first one is kept.
  void flaw(std::string pointer, std::string detail);
  /// Records a flaw if the number of public signals is not that of the circuit.
  void expect_signals(std::string pointer, std::size_t found, std::size_t expected);

  [[nodiscard]] bool empty() const { return errors_.empty() && flaw_.empty(); }
  [[nodiscard]] const std::string& first_flaw() const { return flaw_; }

  /// Fails with `invalid` and lists all shape errors, if there are any.
  [[nodiscard]] Result<> shapes() const;

 private:
  static constexpr std::size_t kMaxKept = 200;

  std::vector<FieldError> errors_;
  std::string flaw_;
};

/// Reads the members of a JSON object and records shape errors, including one if the value is not
/// an object.
class Members {
 public:
  Members(const json::Value& object, std::string pointer, Findings& findings);

  /// Returns the member, or records an error if it is missing.
  [[nodiscard]] std::optional<json::Value> required(std::string_view name);
  /// Returns a required string member, or records an error.
  [[nodiscard]] std::optional<std::string> text(std::string_view name);
  /// Decodes a key, proof or seal from base64 or hexadecimal. The 0x prefix is optional for long
  /// values, because base64 of that length also contains characters other than hexadecimal digits.
  [[nodiscard]] std::optional<std::string> bytes(std::string_view name);
  [[nodiscard]] std::optional<json::Value> optional(std::string_view name);

  /// Records an error for every member that has not been read.
  void reject_unknown();

  [[nodiscard]] std::string pointer(std::string_view name) const;

 private:
  json::Value object_;
  std::string pointer_;
  Findings& findings_;
  std::vector<std::string_view> asked_;
};

}  // namespace vcp::zk

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string_view>

namespace vcp::rest {

/// A JSON Schema (draft 2020-12). A static function creates one, and chained calls refine it:
///
///   Schema::object()
///       .required("index", Schema::integer().at_least(0))
///       .optional("reason", Schema::string().help("Why the proof is not valid."))
///
/// Use only constructs that client generators understand, and state dependencies between members
/// in the help. Request schemas are closed. Response schemas stay open, because responses may gain
/// members.
class Schema {
 public:
  [[nodiscard, gnu::cold]] static Schema any();
  [[nodiscard, gnu::cold]] static Schema boolean();
  [[nodiscard, gnu::cold]] static Schema integer();
  [[nodiscard, gnu::cold]] static Schema number();
  [[nodiscard, gnu::cold]] static Schema string();
  [[nodiscard, gnu::cold]] static Schema array(const Schema& items);
  [[nodiscard, gnu::cold]] static Schema object();

  /// Returns the schema of an object with any members. Generators take an `object` that lists no
  /// members for one that must be empty.
  [[nodiscard, gnu::cold]] static Schema any_object();

  /// Returns the schema of a string that must be one of `names`.
  [[nodiscard, gnu::cold]] static Schema choice(std::span<const std::string_view> names);

  /// Returns a reference to the schema that Endpoints::define registered as `name`.
  [[nodiscard, gnu::cold]] static Schema named(std::string_view name);

  Schema(const Schema& other);
  Schema(Schema&& other) noexcept;
  Schema& operator=(Schema other) noexcept;
  ~Schema();

  /// Sets a keyword that has no function of its own.
  Schema& with(std::string_view keyword, std::string_view value);
  Schema& with(std::string_view keyword, double value);
  Schema& with(std::string_view keyword, const Schema& value);

  /// Sets the description, unless `text` is empty.
  Schema& help(std::string_view text);
  Schema& example(std::string_view json_text);
  Schema& format(std::string_view name) { return with("format", name); }
  Schema& pattern(std::string_view expression) { return with("pattern", expression); }

  /// Sets an inclusive bound on a number, or on the size of a string, an array or an object.
  /// Schemas count the characters of a string and parsers its bytes, which is the same for ASCII.
  Schema& at_least(double bound);
  Schema& at_most(double bound);

  /// Allows null as well.
  Schema& or_null();

  /// Adds an alternative to `oneOf` or `anyOf`.
  Schema& one_of(const Schema& alternative);
  Schema& any_of(const Schema& alternative);

  /// Adds a member to an object.
  Schema& required(std::string_view name, const Schema& member);
  Schema& optional(std::string_view name, const Schema& member);

  /// States whether an object may have members other than the listed ones.
  Schema& other_members(bool allowed);

  [[nodiscard]] const nlohmann::ordered_json& json() const { return *json_; }

 private:
  explicit Schema(nlohmann::ordered_json value);

  std::unique_ptr<nlohmann::ordered_json> json_;
};

}  // namespace vcp::rest

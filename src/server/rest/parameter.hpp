// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "rest/openapi/schema.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/base/try.hpp"
#include "vcp/http/message.hpp"

namespace vcp::rest {

/// A parsed parameter, or what is wrong with its text, such as "must not be empty".
template <class T>
using Parsed = std::expected<T, std::string>;

/// A parameter in the path or the query. Both its parsing and its documentation follow from this
/// one declaration:
///
///   constexpr Parameter kMax{"max", param::Integer{.least = 1, .greatest = 4096, .fallback = 1},
///                            "The maximum number of leases to return."};
///
/// `Type` has `Parsed<Value> parse(std::string_view)` and `Schema schema()`. It may also have a
/// `fallback`, which is the value of an absent parameter, or declare `kRepeatable`.
template <class Type>
struct Parameter {
  using Value = decltype(std::declval<const Type&>().parse(std::string_view()))::value_type;

  constexpr Parameter(std::string_view its_name, Type its_type, std::string_view its_help)
      : name(its_name), type(its_type), help(its_help) {}

  /// Parses `text`. Fails with `invalid` and the pointer "?name".
  [[nodiscard]] Result<Value> parse(std::string_view text) const {
    Parsed<Value> value = type.parse(text);
    if (!value) return fail_field("?" + std::string(name), std::move(value.error()));
    return std::move(*value);
  }

  /// Returns the value in the request's path, or nothing if it is malformed and so names nothing.
  [[nodiscard]] std::optional<Value> in_path(const http::Request& request) const {
    Parsed<Value> value = type.parse(request.param(name));
    if (!value) return std::nullopt;
    return std::move(*value);
  }

  std::string_view name;
  Type type;
  std::string_view help;
};

/// The common types of parameters. A type that only one endpoint needs is defined next to it.
namespace param {

inline constexpr std::string_view kNotAValue = "is not a valid value";

/// `true` or `false`.
struct Flag {
  std::string_view complaint = "must be true or false";
  bool fallback = false;

  [[nodiscard]] Parsed<bool> parse(std::string_view text) const;
  [[nodiscard]] Schema schema() const;
};

/// An integer within inclusive bounds. A `fallback` below `least` stands for "not given".
struct Integer {
  std::uint64_t least = 0;
  std::uint64_t greatest = UINT64_MAX;
  std::uint64_t fallback = 0;
  bool has_default = fallback >= least;  ///< whether the schema states `fallback`

  [[nodiscard]] Parsed<std::uint64_t> parse(std::string_view text) const;
  [[nodiscard]] Schema schema() const;
};

/// A number of seconds, which may have decimals.
struct Seconds {
  std::uint32_t greatest = 0;
  static constexpr Duration fallback{};  // NOLINT(readability-identifier-naming): as in Integer

  [[nodiscard]] Parsed<Duration> parse(std::string_view text) const;
  [[nodiscard]] Schema schema() const;
};

/// A time in the format of RFC 3339.
struct Timestamp {
  [[nodiscard]] static Parsed<Time> parse(std::string_view text);
  [[nodiscard]] static Schema schema();
};

/// Any text. The value points into the request or its Query.
struct String {
  std::string_view named_schema = {};
  bool may_be_empty = true;

  [[nodiscard]] Parsed<std::string_view> parse(std::string_view text) const;
  [[nodiscard]] Schema schema() const;
};

/// A UUID or a digest.
template <class T>
struct Id {
  std::string_view named_schema = {};  ///< may be left empty for a UUID

  [[nodiscard]] Parsed<T> parse(std::string_view text) const {
    if (const std::optional<T> id = T::parse(text)) return *id;
    return std::unexpected(std::string(kNotAValue));
  }

  [[nodiscard]] Schema schema() const {
    if (named_schema.empty()) return Schema::string().format("uuid");
    return Schema::named(named_schema);
  }
};

/// The name of a value of a Named enumeration.
template <class Enum>
struct Choice {
  std::string_view named_schema = {};  ///< if empty, the schema lists the names
  std::string_view complaint = kNotAValue;

  [[nodiscard]] Parsed<Enum> parse(std::string_view text) const {
    const std::span<const std::string_view> names = names_of(Enum{});
    const auto found = std::ranges::find(names, text);
    if (found == names.end()) return std::unexpected(std::string(complaint));
    return static_cast<Enum>(found - names.begin());
  }

  [[nodiscard]] Schema schema() const {
    return named_schema.empty() ? Schema::choice(names_of(Enum{})) : Schema::named(named_schema);
  }
};

/// A Choice with a default.
template <class Enum>
struct ChoiceOr {
  Enum fallback;
  std::string_view complaint = kNotAValue;

  [[nodiscard]] Parsed<Enum> parse(std::string_view text) const {
    return Choice<Enum>{.complaint = complaint}.parse(text);
  }

  [[nodiscard]] Schema schema() const {
    return Choice<Enum>{}.schema().with("default",
                                        names_of(fallback)[static_cast<std::size_t>(fallback)]);
  }
};

}  // namespace param

/// The query parameters that an endpoint accepts.
struct QueryRules {
  std::vector<std::string_view> known = {};
  std::string_view repeatable = {};
  /// If not empty, a query that contains none of these texts is ignored.
  std::vector<std::string_view> only_with = {};
};

/// The query of a request. If it is malformed or has an unknown parameter, every `get` fails with
/// that error. The order of a handler's checks therefore decides which error a client sees.
class Query {
 public:
  Query(const http::Request& request, const QueryRules& rules);

  /// Returns a parameter's value: a plain one if its type has a fallback, otherwise an optional.
  template <class Type>
  [[nodiscard]] auto get(const Parameter<Type>& parameter) const {
    if constexpr (requires { parameter.type.fallback; }) {
      return get_or(parameter, parameter.type.fallback);
    } else {
      return get_or(parameter, std::optional<typename Parameter<Type>::Value>());
    }
  }

  /// Returns the value of a parameter that must be given. An absent one is parsed as empty text.
  template <class Type>
  [[nodiscard]] Result<typename Parameter<Type>::Value> require(
      const Parameter<Type>& parameter) const {
    VCP_TRY(given_);
    return parameter.parse(find(parameter.name).value_or(""));
  }

  /// Returns all values of a repeatable parameter.
  template <class Type>
  [[nodiscard]] auto all(const Parameter<Type>& parameter) const
      -> Result<std::vector<typename Parameter<Type>::Value>> {
    VCP_TRY(given_);
    std::vector<typename Parameter<Type>::Value> values;
    for (const auto& [name, text] : *given_) {
      if (name != parameter.name) continue;
      VCP_TRY_ASSIGN(auto value, parameter.parse(text));
      values.push_back(std::move(value));
    }
    return values;
  }

  /// Fails if the query is not valid.
  [[nodiscard]] Result<> check() const;

  /// Returns the text of a parameter, or nothing if it is absent or the query is not valid.
  [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const;

 private:
  template <class Type, class Value>
  [[nodiscard]] Result<Value> get_or(const Parameter<Type>& parameter, Value fallback) const {
    VCP_TRY(given_);
    const std::optional<std::string_view> text = find(parameter.name);
    if (!text) return fallback;
    VCP_TRY_ASSIGN(auto value, parameter.parse(*text));
    return Value(std::move(value));
  }

  Result<std::vector<http::Request::QueryParam>> given_;
};

}  // namespace vcp::rest

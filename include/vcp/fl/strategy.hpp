// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/result.hpp"

namespace vcp::fl {

/// The name of an aggregation rule and its named parameters. See docs/internals/aggregation.md for
/// the formulas.
struct Strategy {
  std::string name;
  std::map<std::string, double, std::less<>> parameters = {};

  friend bool operator==(const Strategy&, const Strategy&) = default;
};

/// Returns the names of all rules, in the order in which the API lists them.
[[nodiscard]] std::span<const std::string_view> strategy_names();

template <class Visitor>
void describe(Visitor& visit, Is<Strategy> auto& r) {
  visit(r.name, {.name = "name", .names = strategy_names(), .required = true});
  visit(r.parameters, Flat{});
}

/// The allowed range of a parameter. An open bound is excluded, and printed as a parenthesis.
struct Interval {
  double low;
  double high;
  bool low_open = false;
  bool high_open = false;

  [[nodiscard]] bool contains(double value) const;
  [[nodiscard]] std::string to_string() const;  ///< "[0, 1)"
};

/// Returns `about` with its value restricted to `interval`.
[[nodiscard]] constexpr FieldSpec within(const Interval& interval, FieldSpec about) {
  about.least = interval.low;
  about.greatest = interval.high;
  about.above = interval.low_open;
  about.below = interval.high_open;
  return about;
}

/// The name and allowed values of a rule's parameter.
struct Parameter {
  std::string_view name;
  Interval interval;
  bool integer = false;
};

/// The properties of a rule that do not depend on its parameter values.
struct StrategyInfo {
  std::string_view name;
  std::vector<Parameter> parameters;
  bool accepts_stale_updates = false;  ///< updates trained from earlier model versions
  bool allows_privacy = true;

  /// Returns whether a sum of the updates is not enough, which also rules out privacy.
  [[nodiscard]] bool needs_single_updates() const { return !allows_privacy; }
};

/// Looks up a rule by name. Fails with `invalid` and lists the known names if there is none.
[[nodiscard]] Result<StrategyInfo> find_strategy(std::string_view name);

/// Validates `strategy` and returns it with defaults for all omitted parameters. Fails with
/// `invalid` and lists all bad fields as JSON pointers relative to the strategy. `min_clients` is
/// the minimum number of updates in a round, and must be at least 1.
[[nodiscard]] Result<Strategy> validate_strategy(Strategy strategy, std::uint64_t min_clients);

}  // namespace vcp::fl

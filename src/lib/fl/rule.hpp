// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/fl/strategy.hpp"

namespace vcp::fl {

/// The properties of an update that a rule can use to weight it.
struct Member {
  std::uint64_t samples;
  std::uint64_t staleness;  ///< how many versions old the client's starting model is
};

/// The squared Euclidean distances between the models of a cohort, as a row-major matrix.
struct Distances {
  std::size_t size;
  std::vector<double> squares;

  [[nodiscard]] double operator()(std::size_t i, std::size_t j) const {
    return squares[i * size + j];
  }
};

/// The updates of a round, sorted by client id.
struct Cohort {
  std::span<const Member> members;
  std::function<Result<Distances>()> distances;  ///< reads every update; call only if needed
};

/// The weights in w̄ = w + Σ coefficients[k] · Δ_k / divisor. No intermediate value overflows
/// unless w̄ itself does.
struct Weighting {
  std::vector<double> coefficients;
  double divisor;
};

/// A value that a rule keeps for each parameter between rounds, in double precision.
struct Slot {
  std::string_view name;
  double initial;
};

/// One range of parameters from every client's model. `row(k)` belongs to client k.
struct Rows {
  std::span<double> values;
  std::size_t width;

  [[nodiscard]] std::size_t size() const { return values.size() / width; }
  [[nodiscard]] std::span<double> row(std::size_t k) const {
    return values.subspan(k * width, width);
  }
};

/// An aggregation rule, which defines how a cohort is combined into one model w̄ and how the server
/// moves from w towards it. The base class implements FedAvg. Thread-safe.
class Rule {
 public:
  virtual ~Rule() = default;

  /// Returns the weight of each update, by default its sample count. Not called if
  /// combines_by_coordinate() is true.
  [[nodiscard]] virtual Result<Weighting> weigh(const Cohort& cohort) const;

  /// Returns true if w̄ is a coordinate-wise statistic computed by combine(), not a weighted mean.
  [[nodiscard]] virtual bool combines_by_coordinate() const { return false; }

  /// Computes w̄. May overwrite `rows`.
  virtual void combine(Rows rows, std::span<double> center) const;

  /// Returns the rule's slots sorted by name, which is their order in the state file.
  [[nodiscard]] virtual std::vector<Slot> slots() const { return {}; }

  /// Replaces w̄ in `next` with the new model, and updates the slots.
  virtual void step(std::span<const double> model, std::span<double> next,
                    std::span<const std::span<double>> slots) const;
};

/// A validated strategy's parameters.
class Parameters {
 public:
  explicit Parameters(const Strategy& strategy) : strategy_(strategy) {}
  [[nodiscard]] double operator[](std::string_view name) const;

 private:
  const Strategy& strategy_;
};

/// An entry in the table of rules: a rule's public description, defaults, checks and factory.
struct RuleType {
  StrategyInfo info;

  /// Returns the defaults, in the order of `info.parameters`, for rounds of at least `min_clients`.
  std::function<std::vector<double>(const Strategy& given, std::uint64_t min_clients)> defaults;

  /// Checks constraints that involve several parameters, and returns the violations.
  std::function<std::vector<FieldError>(const Parameters&, std::uint64_t min_clients)> check =
      [](const Parameters&, std::uint64_t) { return std::vector<FieldError>(); };

  std::function<std::unique_ptr<Rule>(const Parameters&)> make;
};

/// Creates the rule for a validated strategy.
[[nodiscard]] std::unique_ptr<Rule> make_rule(const Strategy& strategy);

// The built-in rules. Each must also be listed in `kRules`.
[[nodiscard]] RuleType fedavg();
[[nodiscard]] RuleType fedprox();
[[nodiscard]] RuleType fedavgm();
[[nodiscard]] RuleType fedadagrad();
[[nodiscard]] RuleType fedyogi();
[[nodiscard]] RuleType fedadam();
[[nodiscard]] RuleType median();
[[nodiscard]] RuleType trimmed_mean();
[[nodiscard]] RuleType krum();
[[nodiscard]] RuleType multi_krum();
[[nodiscard]] RuleType fedbuff();

}  // namespace vcp::fl

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "vcp/base/description.hpp"
#include "vcp/base/result.hpp"
#include "vcp/fl/strategy.hpp"

/// Client-level differential privacy with a trusted server: a job's settings and the noise derived
/// from them. Neighbouring cohorts differ by adding or removing one client.
namespace vcp::fl {

enum class Mechanism : std::uint8_t {
  gaussian,  ///< clips by the L2 norm; (ε, δ)
  laplace,   ///< clips by the L1 norm; pure ε
};

[[nodiscard]] std::span<const std::string_view> names_of(Mechanism);

// The allowed ranges of a job's settings. With a much smaller clipping norm, the squares of values
// would underflow, and so would the norm being clipped.
inline constexpr Interval kClip = {1e-9, 1e9};
inline constexpr Interval kMultiplier = {1e-6, 1e6};
inline constexpr Interval kEpsilon = {0, 1e6, true};
inline constexpr Interval kProbability = {0, 1, true, true};
inline constexpr Interval kLearningRate = {0, 10, true};
inline constexpr Interval kStddev = {0, 1e9, true};

/// Settings that make the clipping norm track a quantile of the update norms (Andrew et al. 2021,
/// arXiv 1905.03871).
struct AdaptiveClipping {
  double target_quantile = 0.5;  ///< γ
  double learning_rate = 0.2;
  double count_stddev = 0;  ///< σ_b, for the noise added to the count of unclipped updates
};

template <class Visitor>
void describe(Visitor& visit, Is<AdaptiveClipping> auto& r) {
  visit(r.target_quantile, within(kProbability, {.name = "target_quantile", .required = true}));
  visit(r.learning_rate, within(kLearningRate, {.name = "learning_rate"}));
  visit(r.count_stddev, within(kStddev, {.name = "count_stddev", .required = true}));
}

/// The privacy settings of a job.
struct Privacy {
  Mechanism mechanism = Mechanism::gaussian;
  double clip = 0;                              ///< clipping norm; the initial one if adaptive
  std::optional<double> noise_multiplier = {};  ///< z: noise scale divided by clipping norm
  std::optional<double> epsilon = {};           ///< the budget; determines z if z is not given
  std::optional<double> delta = {};             ///< required for gaussian
  std::optional<AdaptiveClipping> adaptive = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Privacy> auto& r) {
  visit(r.mechanism, {.name = "mechanism", .required = true});
  visit(r.clip, within(kClip, {.name = "clip", .required = true}));
  visit(r.noise_multiplier, within(kMultiplier, {.name = "noise_multiplier"}));
  visit(r.epsilon, within(kEpsilon, {.name = "epsilon"}));
  visit(r.delta, within(kProbability, {.name = "delta"}));
  visit(r.adaptive, {.name = "adaptive"});
}

/// The privacy parameters of one round. All of them are public.
struct PrivateRound {
  Mechanism mechanism;
  double clip;
  double sum_multiplier;  ///< noise scale of the sum, divided by `clip`
  std::uint64_t cohort;   ///< m: the divisor of the sum, however many clients report
  std::optional<AdaptiveClipping> adaptive;
};

/// Who adds the noise. In a secure job the clients do, and theirs is a discrete Gaussian.
enum class NoiseSource : std::uint8_t { coordinator, clients };

/// Validated privacy settings and the noise multiplier that they require.
class PrivacyPlan {
 public:
  /// Validates `privacy` for a job of `rounds` rounds (at least 1). Fails with `invalid` and lists
  /// all bad fields as JSON pointers relative to `privacy`. The pointer is "" if the strategy does
  /// not support privacy.
  [[nodiscard]] static Result<PrivacyPlan> make(const Privacy& privacy, const Strategy& strategy,
                                                std::uint64_t rounds,
                                                NoiseSource source = NoiseSource::coordinator);

  [[nodiscard]] double noise_multiplier() const { return noise_multiplier_; }
  [[nodiscard]] double first_clip() const { return privacy_.clip; }
  [[nodiscard]] std::optional<double> budget() const { return privacy_.epsilon; }

  /// Returns how many of the planned rounds fit in the budget, or all if there is no budget.
  [[nodiscard]] std::uint64_t affordable_rounds() const { return affordable_rounds_; }

  /// Returns the ε spent after `rounds` rounds, at the job's δ.
  [[nodiscard]] double epsilon_after(std::uint64_t rounds) const;

  /// Fails with `conflict` if another round would exceed the budget. Call it before each round.
  [[nodiscard]] Result<> admit(std::uint64_t rounds_done) const;

  [[nodiscard]] PrivateRound round(double clip, std::uint64_t cohort) const;

 private:
  PrivacyPlan(Privacy privacy, double noise_multiplier, NoiseSource source)
      : privacy_(std::move(privacy)), noise_multiplier_(noise_multiplier), source_(source) {}

  Privacy privacy_;
  double noise_multiplier_;
  NoiseSource source_;
  std::uint64_t affordable_rounds_ = 0;
};

}  // namespace vcp::fl

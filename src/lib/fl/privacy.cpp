// SPDX-License-Identifier: Apache-2.0
#include "vcp/fl/privacy.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numbers>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/fl/accountant.hpp"

namespace vcp::fl {
namespace {

std::string text_of(double value) {
  std::string text;
  json::Writer(text).number(value);
  return text;
}

class FieldChecks {
 public:
  void add(std::string pointer, std::string detail) {
    errors_.push_back({std::move(pointer), std::move(detail)});
  }

  void range(std::string pointer, std::optional<double> value, const Interval& interval) {
    if (value && !interval.contains(*value)) {
      add(std::move(pointer), "must be a number in " + interval.to_string());
    }
  }

  [[nodiscard]] Result<> result() {
    if (errors_.empty()) return {};
    std::string message = errors_.front().pointer + ": " + errors_.front().detail;
    return std::unexpected(Error{Code::invalid, std::move(message), std::move(errors_)});
  }

 private:
  std::vector<FieldError> errors_;
};

Result<> check(const Privacy& privacy, const Strategy& strategy, NoiseSource source) {
  FieldChecks checks;
  if (source == NoiseSource::clients && privacy.mechanism != Mechanism::gaussian) {
    checks.add("/mechanism", "must be gaussian in a secure job, whose clients each add a part");
  }
  if (source == NoiseSource::clients && privacy.adaptive) {
    checks.add("/adaptive",
               "cannot be used in a secure job, whose charter fixes the clipping norm");
  }
  const auto info = find_strategy(strategy.name);
  if (info && !info->allows_privacy) {
    checks.add("", strategy.name + " cannot be combined with privacy");
  }
  if (!privacy.noise_multiplier && !privacy.epsilon) {
    checks.add("/epsilon", "missing: give epsilon, noise_multiplier or both");
  }
  if (privacy.mechanism == Mechanism::gaussian && !privacy.delta) checks.add("/delta", "missing");
  checks.range("/clip", privacy.clip, kClip);
  checks.range("/noise_multiplier", privacy.noise_multiplier, kMultiplier);
  checks.range("/epsilon", privacy.epsilon, kEpsilon);
  checks.range("/delta", privacy.delta, kProbability);
  if (const auto& adaptive = privacy.adaptive) {
    checks.range("/adaptive/target_quantile", adaptive->target_quantile, kProbability);
    checks.range("/adaptive/learning_rate", adaptive->learning_rate, kLearningRate);
    checks.range("/adaptive/count_stddev", adaptive->count_stddev, kStddev);
  }
  return checks.result();
}

Result<double> choose_multiplier(const Privacy& privacy, std::uint64_t rounds, NoiseSource source) {
  if (privacy.noise_multiplier) return *privacy.noise_multiplier;
  const auto for_gaussian =
      source == NoiseSource::clients ? discrete_gaussian_multiplier : gaussian_multiplier;
  const Result<double> z = privacy.mechanism == Mechanism::gaussian
                               ? for_gaussian(*privacy.epsilon, rounds, *privacy.delta)
                               : laplace_multiplier(*privacy.epsilon, rounds);
  if (z && kMultiplier.contains(*z)) return z;
  return fail_field("/epsilon", "no noise_multiplier in " + kMultiplier.to_string() +
                                    " keeps all rounds within the budget");
}

/// Returns the noise multiplier for the sum, chosen so that the sum and the count together cost as
/// much privacy as one release with multiplier z. The count has sensitivity ½. For Gaussian noise,
/// see Andrew et al. 2021, theorem 1. For Laplace noise, the count's scale is σ_b/√2 and the two
/// pure ε add up to 1/z.
double sum_multiplier(Mechanism mechanism, double z, double count_stddev) {
  if (mechanism == Mechanism::laplace) {
    return 1 / (1 / z - 1 / (std::numbers::sqrt2 * count_stddev));
  }
  return 1 / std::sqrt(1 / (z * z) - 1 / (4 * count_stddev * count_stddev));
}

}  // namespace

std::span<const std::string_view> names_of(Mechanism) {
  static constexpr std::array<std::string_view, 2> kNames{"gaussian", "laplace"};
  return kNames;
}

Result<PrivacyPlan> PrivacyPlan::make(const Privacy& privacy, const Strategy& strategy,
                                      std::uint64_t rounds, NoiseSource source) {
  VCP_TRY(check(privacy, strategy, source));
  VCP_TRY_ASSIGN(const double z, choose_multiplier(privacy, rounds, source));
  if (privacy.adaptive) {
    const double for_sum = sum_multiplier(privacy.mechanism, z, privacy.adaptive->count_stddev);
    if (!kMultiplier.contains(for_sum)) {
      return fail_field(
          "/adaptive/count_stddev",
          "too small: no privacy budget is left for the sum at a noise_multiplier of " +
              text_of(z));
    }
  }
  PrivacyPlan plan(privacy, z, source);
  const auto numbers = std::views::iota(std::uint64_t{1}, rounds + 1);
  const auto first_refused = std::ranges::partition_point(
      numbers, [&](std::uint64_t round) { return plan.admit(round - 1).has_value(); });
  plan.affordable_rounds_ = static_cast<std::uint64_t>(first_refused - numbers.begin());
  return plan;
}

double PrivacyPlan::epsilon_after(std::uint64_t rounds) const {
  if (source_ == NoiseSource::clients) {
    return discrete_gaussian_epsilon(noise_multiplier_, rounds, *privacy_.delta);
  }
  return privacy_.mechanism == Mechanism::gaussian
             ? gaussian_epsilon(noise_multiplier_, rounds, *privacy_.delta)
             : laplace_epsilon(noise_multiplier_, rounds);
}

Result<> PrivacyPlan::admit(std::uint64_t rounds_done) const {
  if (!privacy_.epsilon) return {};
  const double after = epsilon_after(rounds_done + 1);
  if (after <= *privacy_.epsilon) return {};
  return fail(Code::conflict, "another round would bring epsilon to " + text_of(after) +
                                  ", past the budget of " + text_of(*privacy_.epsilon));
}

PrivateRound PrivacyPlan::round(double clip, std::uint64_t cohort) const {
  const double for_sum = privacy_.adaptive ? sum_multiplier(privacy_.mechanism, noise_multiplier_,
                                                            privacy_.adaptive->count_stddev)
                                           : noise_multiplier_;
  return {.mechanism = privacy_.mechanism,
          .clip = clip,
          .sum_multiplier = for_sum,
          .cohort = cohort,
          .adaptive = privacy_.adaptive};
}

}  // namespace vcp::fl

// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cmath>
#include <limits>
#include <numbers>
#include <utility>

#include "center.hpp"
#include "kernels.hpp"
#include "noise.hpp"
#include "vcp/base/try.hpp"

namespace vcp::fl {
namespace {

bool is_scale(double value) { return std::isfinite(value) && value > 0; }

/// Shrinks each update slightly, so that rounding errors cannot push its norm above the clip.
constexpr double kRoundingMargin = 1 - 0x1p-30;

/// A grid with step σ/2^bits, shared by noise of scale σ and by values of at most `sensitivity`.
class Grid {
 public:
  /// Chooses the finest grid on which a sum of `terms` values is still exact in a double.
  Grid(double sensitivity, double sigma, double terms) {
    const double levels = std::log2(0x1p52 / terms * (sigma / sensitivity));
    bits_ = static_cast<int>(std::min<double>(kMaxGridBits, std::floor(levels)));
    step_ = std::ldexp(sigma, -bits_);
  }

  /// Returns false if the grid is so coarse that rounding to it would distort the noise.
  [[nodiscard]] bool is_fine_enough() const { return bits_ >= 10 && is_scale(step_); }
  [[nodiscard]] double step() const { return step_; }

  [[nodiscard]] std::int64_t sample(Mechanism mechanism, KeyStream& stream) const {
    return mechanism == Mechanism::gaussian ? sample_normal(stream, bits_)
                                            : sample_laplace(stream, bits_);
  }

  /// Adds noise to `whole`, which is in grid steps, and returns the sum in the original units.
  [[nodiscard]] double release(double whole, Mechanism mechanism, KeyStream& stream) const {
    const std::int64_t noised = static_cast<std::int64_t>(whole) + sample(mechanism, stream);
    return static_cast<double>(noised) * step_;
  }

 private:
  int bits_;
  double step_;
};

/// The noisy mean of the clipped updates. Each clipped Δ is truncated towards zero onto the grid,
/// which cannot increase its norm. The resulting integers are summed exactly, and then the noise is
/// added. Everything after that is post-processing.
class NoisedSum final : public Center {
 public:
  NoisedSum(const CohortFiles& files, const PrivateRound& round, const Grid& grid,
            std::vector<double> factors, Random& random)
      : files_(files), round_(round), grid_(grid), factors_(std::move(factors)), key_(random) {}

  Result<> compute(const Tile& tile, std::span<const double> w, std::span<double> center,
                   Workspace& workspace) const override {
    std::ranges::fill(center, 0);
    workspace.error.resize(tile.count);
    const std::span<double> delta = workspace.error;
    for (std::size_t k = 0; k < factors_.size(); ++k) {
      if (factors_[k] == 0) continue;
      VCP_TRY(files_.read_delta(files_.clients()[k], tile, w, delta, workspace));
      accumulate_truncated(delta, factors_[k], center);
    }
    KeyStream stream(key_, tile.index);
    const auto m = static_cast<double>(round_.cohort);
    for (std::size_t i = 0; i < center.size(); ++i) {
      center[i] = w[i] + grid_.release(center[i], round_.mechanism, stream) / m;
    }
    return {};
  }

  /// Returns a key stream that no tile uses.
  [[nodiscard]] KeyStream other_stream() const {
    return {key_, std::numeric_limits<std::uint64_t>::max()};
  }

 private:
  const CohortFiles& files_;
  PrivateRound round_;
  Grid grid_;
  std::vector<double> factors_;
  NoiseKey key_;
};

/// Returns the next clipping norm, C·exp(−η(b̃ − γ)), where b̃ = ½ + (Σ(b_k − ½) + noise)/m and b_k
/// = 1 if Δ_k was not clipped (Andrew et al. 2021, algorithm 1, with sensitivity ½).
Result<double> adapt_clip(const PrivateRound& round, std::span<const double> norms,
                          double max_terms, KeyStream& stream) {
  const AdaptiveClipping& adaptive = *round.adaptive;
  const double scale = round.mechanism == Mechanism::gaussian
                           ? adaptive.count_stddev
                           : adaptive.count_stddev / std::numbers::sqrt2;
  const Grid grid(0.5, scale, max_terms);
  if (!is_scale(scale) || !grid.is_fine_enough()) {
    return fail(Code::invalid, "the noise of the count is too small to be safe");
  }
  double sum = 0;
  for (const double norm : norms) {
    const double part = std::trunc(0.5 / grid.step());
    sum += norm <= round.clip ? part : -part;
  }
  const auto m = static_cast<double>(round.cohort);
  const double fraction = 0.5 + grid.release(sum, round.mechanism, stream) / m;
  const double next =
      round.clip * std::exp(-adaptive.learning_rate * (fraction - adaptive.target_quantile));
  return std::clamp(next, kClip.low, kClip.high);
}

Result<> check(const PrivateRound& round) {
  if (kClip.contains(round.clip) && is_scale(round.sum_multiplier) &&
      is_scale(round.clip * round.sum_multiplier) && round.cohort > 0) {
    return {};
  }
  return fail(Code::invalid,
              "a private round needs noise, a cohort and a clip in " + kClip.to_string());
}

}  // namespace

Result<PrivateCenter> make_private_center(const CohortFiles& files, const PrivateRound& round,
                                          Random& random, const ParallelFor& parallel) {
  VCP_TRY(check(round));
  const auto max_terms = static_cast<double>(std::max(round.cohort, files.clients().size()));
  const Grid grid(round.clip, round.clip * round.sum_multiplier, max_terms);
  if (!grid.is_fine_enough()) return fail(Code::invalid, "the noise is too small to be safe");
  VCP_TRY_ASSIGN(const std::vector<Norms> norms, measure_norms(files, parallel));

  PrivateCenter made;
  std::vector<double> factors;
  std::vector<double> kept;
  for (std::size_t k = 0; k < norms.size(); ++k) {
    const Norms& both = norms[k];
    const double norm = round.mechanism == Mechanism::gaussian ? both.l2 : both.l1;
    if (!std::isfinite(norm)) made.discarded.push_back(files.clients()[k].update.client_id);
    if (std::isfinite(norm)) kept.push_back(norm);
    const double clip = norm <= round.clip ? 1 : round.clip / norm;  // unused if discarded
    factors.push_back(std::isfinite(norm) ? clip * kRoundingMargin / grid.step() : 0);
  }
  auto sum = std::make_unique<NoisedSum>(files, round, grid, std::move(factors), random);
  if (round.adaptive) {
    KeyStream stream = sum->other_stream();
    VCP_TRY_ASSIGN(const double next_clip, adapt_clip(round, kept, max_terms, stream));
    made.next_clip = next_clip;
  }
  made.center = std::move(sum);
  return made;
}

}  // namespace vcp::fl

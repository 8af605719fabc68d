// SPDX-License-Identifier: Apache-2.0
#include "vcp/fl/accountant.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <numbers>
#include <numeric>

namespace vcp::fl {
namespace {

constexpr double kInfinity = std::numeric_limits<double>::infinity();

bool positive(double value) { return std::isfinite(value) && value > 0; }

/// Returns ln Φ(t). Below -30, uses the first terms of the asymptotic series.
long double log_normal_cdf(long double t) {
  using std::numbers::pi_v;
  if (t > -30) return std::log(std::erfc(-t / std::sqrt(2.0L)) / 2);
  const long double inverse_square = 1 / (t * t);
  return -t * t / 2 - std::log(-t) - std::log(2 * pi_v<long double>) / 2 +
         std::log1p(-inverse_square + 3 * inverse_square * inverse_square);
}

/// Returns the smallest x, rounded up, for which `excess(x)` is false, or infinity if there is none
/// below 2^1000. `excess` must be true below some threshold and false above it.
double bisect(double start, const std::function<bool(double)>& excess) {
  double low = 0;
  double high = start;
  while (excess(high)) {
    low = high;
    high *= 2;
    if (high > 0x1p1000) return kInfinity;
  }
  for (double middle = std::midpoint(low, high); middle > low && middle < high;
       middle = std::midpoint(low, high)) {
    (excess(middle) ? low : high) = middle;
  }
  return high;
}

Result<double> smallest_multiplier(double (*epsilon_of)(double, std::uint64_t, double),
                                   double epsilon, std::uint64_t releases, double delta) {
  if (!positive(epsilon) || releases == 0 || !(delta > 0 && delta < 1)) {
    return fail(Code::invalid, "epsilon, delta and the number of rounds must be positive");
  }
  const double z = bisect(
      1, [&](double multiplier) { return epsilon_of(multiplier, releases, delta) > epsilon; });
  if (!positive(z)) return fail(Code::invalid, "no amount of noise can achieve this epsilon");
  return z;
}

}  // namespace

double gaussian_delta(double z, double epsilon) {
  if (!positive(z) || !(epsilon >= 0)) return 1;
  const long double half = 1 / (2.0L * z);
  const long double shift = static_cast<long double>(epsilon) * z;
  const long double kept = std::exp(log_normal_cdf(half - shift));
  const long double paid = std::exp(epsilon + log_normal_cdf(-half - shift));
  return static_cast<double>(std::clamp(kept - paid, 0.0L, 1.0L));
}

double gaussian_epsilon(double z, std::uint64_t releases, double delta) {
  if (releases == 0) return 0;
  if (!positive(z) || !(delta > 0 && delta < 1)) return kInfinity;
  const double joint = z / std::sqrt(static_cast<double>(releases));
  const auto excess = [&](double epsilon) { return gaussian_delta(joint, epsilon) > delta; };
  return excess(0) ? bisect(1, excess) : 0;
}

double discrete_gaussian_epsilon(double z, std::uint64_t releases, double delta) {
  if (releases == 0) return 0;
  const double rho = static_cast<double>(releases) / (2 * z * z);
  if (!positive(z) || !positive(rho) || !(delta > 0 && delta < 1)) return kInfinity;
  // The bound holds at every Rényi order 1 + x, and is smallest at this one.
  const double x =
      bisect(1, [&](double y) { return rho * y * y + std::log1p(y) < -std::log(delta); });
  return std::max(0.0, (1 + x) * rho - std::log1p(1 / x) - (std::log(delta) + std::log1p(x)) / x);
}

double laplace_epsilon(double z, std::uint64_t releases) {
  if (releases == 0) return 0;
  return positive(z) ? static_cast<double>(releases) / z : kInfinity;
}

Result<double> gaussian_multiplier(double epsilon, std::uint64_t releases, double delta) {
  return smallest_multiplier(gaussian_epsilon, epsilon, releases, delta);
}

Result<double> discrete_gaussian_multiplier(double epsilon, std::uint64_t releases, double delta) {
  return smallest_multiplier(discrete_gaussian_epsilon, epsilon, releases, delta);
}

Result<double> laplace_multiplier(double epsilon, std::uint64_t releases) {
  if (!positive(epsilon) || releases == 0) {
    return fail(Code::invalid, "epsilon and the number of rounds must be positive");
  }
  double z = static_cast<double>(releases) / epsilon;
  while (positive(z) && laplace_epsilon(z, releases) > epsilon) z = std::nextafter(z, kInfinity);
  if (!positive(z)) return fail(Code::invalid, "no amount of noise can achieve this epsilon");
  return z;
}

}  // namespace vcp::fl

// SPDX-License-Identifier: Apache-2.0
// Compares the rounding of every kernel with a reference that computes in integers of unlimited
// size. The reference uses neither the processor's multiplication nor the C library's fma.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <bit>
#include <boost/multiprecision/cpp_int.hpp>
#include <cmath>
#include <cstdint>
#include <limits>
#include <random>
#include <type_traits>
#include <vector>

#include "matrix/kernels/integer_fma.hpp"
#include "matrix/product.hpp"

namespace vcp::wasm::matrix {
namespace {

template <class T>
class MatrixRounding : public testing::Test {
 protected:
  using Limits = std::numeric_limits<T>;
  using Integer = boost::multiprecision::number<boost::multiprecision::cpp_int_backend<>,
                                                boost::multiprecision::et_off>;

  /// The exponent of the smallest subnormal number.
  static constexpr int kUnit = Limits::min_exponent - Limits::digits;

  /// Returns a finite number as a multiple of the smallest subnormal number.
  static Integer units(T x) {
    int exponent = 0;
    const T digits = std::ldexp(std::frexp(std::fabs(x), &exponent), Limits::digits);
    const Integer magnitude =
        Integer(static_cast<std::int64_t>(digits)) << (exponent - kUnit) >> Limits::digits;
    return x < 0 ? -magnitude : magnitude;
  }

  /// Rounds a positive multiple of the square of the smallest subnormal number.
  static T nearest(const Integer& exact) {
    const int dropped = std::max(static_cast<int>(msb(exact)) + 1 - Limits::digits, -kUnit);
    Integer kept = exact >> dropped;
    const Integer rest = exact - (kept << dropped);
    const Integer half = Integer(1) << (dropped - 1);
    if (rest > half || (rest == half && bit_test(kept, 0))) ++kept;
    return std::ldexp(static_cast<T>(static_cast<std::int64_t>(kept)), dropped + 2 * kUnit);
  }

  static T exact_fma(T a, T b, T c) {
    const bool is_negative = std::signbit(a) != std::signbit(b);
    if (std::isnan(a) || std::isnan(b) || std::isnan(c)) return Limits::quiet_NaN();
    if (std::isinf(a) || std::isinf(b)) {
      const T product = is_negative ? -Limits::infinity() : Limits::infinity();
      return a == 0 || b == 0 || c == -product ? Limits::quiet_NaN() : product;
    }
    if (std::isinf(c)) return c;
    const Integer exact = units(a) * units(b) + (units(c) << -kUnit);
    if (exact == 0) return is_negative && std::signbit(c) ? -T{0} : T{0};
    return exact < 0 ? -nearest(-exact) : nearest(exact);
  }

  static T exact_product(T a, T b) { return exact_fma(a, b, -T{0}); }

  static auto bits_of(T x) {
    return std::bit_cast<std::conditional_t<sizeof(T) == 4, std::uint32_t, std::uint64_t>>(x);
  }

  /// Checks alpha * a * b + beta * c, where `a` and `c` are rows and `b` is stored by rows.
  static void expect_row(T alpha, const std::vector<T>& a, const std::vector<T>& b, T beta,
                         const std::vector<T>& c) {
    std::vector<T> expected;
    for (std::size_t j = 0; j < c.size(); ++j) {
      T sum = 0;
      for (std::size_t p = 0; alpha != 0 && p < a.size(); ++p) {
        sum = exact_fma(a[p], b[p * c.size() + j], sum);
      }
      expected.push_back(exact_fma(alpha, sum, beta == 0 ? -T{0} : exact_product(beta, c[j])));
    }
    const Index k = std::ssize(a);
    const Index n = std::ssize(c);
    for (const InstructionSet* set : supported_instruction_sets()) {
      std::vector<T> actual = c;
      Pacer pacer([] { return false; });
      const Matrix<T> row{actual.data(), 1, n, n, 1};
      multiply(*set, Product<T>{alpha, {a.data(), 1, k, k, 1}, {b.data(), k, n, n, 1}, beta, row},
               pacer);
      for (std::size_t j = 0; j < c.size(); ++j) {
        ASSERT_EQ(bits_of(actual[j]), bits_of(expected[j]))
            << set->name << std::hexfloat << ": alpha " << alpha << ", a " << a.front() << " to "
            << a.back() << ", b " << b[j] << " to " << b[b.size() - c.size() + j] << ", beta "
            << beta << ", c " << c[j];
      }
    }
  }

  /// Checks each a * b[j] + c[j] as a step of the sum, as the last step with alpha, and as Wasmtime
  /// computes `relaxed_madd` without the instruction: by calling the program's fma or fmaf.
  static void expect_multiply_adds(T a, const std::vector<T>& b, const std::vector<T>& c) {
    std::vector<T> both = c;
    both.insert(both.end(), b.begin(), b.end());
    expect_row(1, {1, a}, both, 0, c);
    expect_row(a, {1}, b, 1, c);
    for (std::size_t j = 0; j < b.size(); ++j) {
      const T linked = std::fma(a, b[j], c[j]);
      ASSERT_EQ(bits_of(std::isnan(linked) ? Limits::quiet_NaN() : linked),
                bits_of(exact_fma(a, b[j], c[j])))
          << std::hexfloat << a << " * " << b[j] << " + " << c[j];
    }
  }

  static std::vector<T> edges() {
    const T tiny = std::ldexp(T{1}, kUnit / 2 - 1);  // Its square underflows to zero.
    const T huge = std::ldexp(T{1}, Limits::max_exponent / 2);
    std::vector<T> all;
    for (const T x : {T{0}, Limits::denorm_min(), 3 * Limits::denorm_min(),
                      Limits::min() - Limits::denorm_min(), Limits::min(), tiny, 3 * tiny, T{0.5},
                      1 - Limits::epsilon() / 2, T{1}, 1 + Limits::epsilon(), T{2}, huge,
                      Limits::max(), Limits::infinity(), Limits::signaling_NaN()}) {
      all.insert(all.end(), {x, -x});
    }
    return all;
  }

  int between(int low, int high) { return std::uniform_int_distribution(low, high)(random_); }

  /// Returns a number near 2^exponent. Most have few bits, so that sums lie at or near a tie.
  T near(int exponent) {
    const auto bit = [this] { return std::ldexp(T{1}, -between(0, Limits::digits - 1)); };
    const T digits = between(0, 3) == 0 ? std::uniform_real_distribution<T>(1, 2)(random_)
                                        : 1 + bit() - bit() / 2;
    return std::ldexp(between(0, 1) == 0 ? digits : -digits, exponent);
  }

  /// Returns an addend that cancels a product near 2^exponent, decides its rounding, or hides it.
  T addend_for(T a, T b, int exponent) {
    const int kind = between(0, 3);
    if (kind == 0) return -exact_product(a, b);
    if (kind == 1) return near(between(kUnit, Limits::max_exponent - 1));
    return near(exponent + between(-2 * Limits::digits - 24, Limits::digits + 2));
  }

  /// Calls `check(a, b, c)` with rows whose products have an exponent from `low` to `high`.
  void for_products(int low, int high, const auto& check) {
    for (int round = 0; round < 200; ++round) {
      const int exponent = between(low, high);
      const int of_a = between(std::max(kUnit, exponent - Limits::max_exponent + 1),
                               std::min(Limits::max_exponent - 1, exponent - kUnit));
      const T a = near(of_a);
      std::vector<T> b;
      std::vector<T> c;
      for (int j = 0; j < 37; ++j) {
        b.push_back(near(exponent - of_a));
        c.push_back(addend_for(a, b.back(), exponent));
      }
      check(a, b, c);
    }
  }

  std::mt19937_64 random_{1};
};

using RoundedTypes = testing::Types<float, double>;
TYPED_TEST_SUITE(MatrixRounding, RoundedTypes);

TYPED_TEST(MatrixRounding, IsExactForEveryTripleOfEdgeValues) {
  const auto edges = this->edges();
  for (const TypeParam a : edges) {
    for (const TypeParam c : edges) {
      this->expect_multiply_adds(a, edges, std::vector(edges.size(), c));
    }
  }
}

TYPED_TEST(MatrixRounding, IsExactForEveryAlphaAndBetaOfEdgeValues) {
  const auto edges = this->edges();
  auto c = edges;
  for (const TypeParam alpha : edges) {
    for (const TypeParam beta : edges) {
      std::ranges::shuffle(c, this->random_);
      this->expect_row(alpha, {0.25}, edges, beta, c);  // The sum can underflow to -0.
    }
  }
}

TYPED_TEST(MatrixRounding, IsExactForProductsThatUnderflow) {
  constexpr int kDigits = TestFixture::Limits::digits;
  this->for_products(this->kUnit - kDigits, this->kUnit + 2 * kDigits, this->expect_multiply_adds);
  this->for_products(this->kUnit - 4, this->kUnit + 4, this->expect_multiply_adds);
}

TYPED_TEST(MatrixRounding, IsExactForProductsThatOverflow) {
  constexpr int kTop = TestFixture::Limits::max_exponent;
  this->for_products(kTop - 3, kTop + 1, this->expect_multiply_adds);
}

TYPED_TEST(MatrixRounding, IsExactForProductsOfEverySize) {
  constexpr int kTop = TestFixture::Limits::max_exponent;
  this->for_products(2 * this->kUnit, 2 * kTop - 2, this->expect_multiply_adds);
  this->for_products(this->kUnit, kTop, this->expect_multiply_adds);
}

// The product is just below half of the addend's last place. Rounding the sum to a wider type first
// would turn that into a tie.
TYPED_TEST(MatrixRounding, IsNotRepeatedJustBelowATie) {
  constexpr int kDigits = TestFixture::Limits::digits;
  constexpr int kTop = TestFixture::Limits::max_exponent;
  for (const int last_place : {this->kUnit, this->kUnit + 1, -kDigits, kTop - kDigits}) {
    for (int gap = kDigits / 2; gap < kDigits; ++gap) {
      const TypeParam step = std::ldexp(TypeParam{1}, -gap);
      const TypeParam a = std::ldexp(1 + step, last_place / 2);
      const TypeParam b = std::ldexp(1 - step, last_place - last_place / 2 - 1);
      std::vector<TypeParam> c;
      for (int width = 1; width <= kDigits; ++width) {
        c.push_back(std::ldexp(std::ldexp(TypeParam{1}, width) - 1, last_place));
      }
      this->expect_multiply_adds(a, std::vector(c.size(), b), c);
      this->expect_multiply_adds(-a, std::vector(c.size(), b), c);
    }
  }
}

using MatrixRoundingOfDoubles = MatrixRounding<double>;

TEST_F(MatrixRoundingOfDoubles, IsExactWhereThePortableKernelChangesItsMethod) {
  for_products(-803, -797, expect_multiply_adds);
}

TEST_F(MatrixRoundingOfDoubles, IsExactInIntegersAlsoForOrdinaryNumbers) {
  for_products(-60, 60, [](double a, const auto& b, const auto& c) {
    for (std::size_t j = 0; j < b.size(); ++j) {
      ASSERT_EQ(bits_of(integer_fma(a, b[j], c[j])), bits_of(exact_fma(a, b[j], c[j])))
          << std::hexfloat << a << " * " << b[j] << " + " << c[j];
    }
  });
}

}  // namespace
}  // namespace vcp::wasm::matrix

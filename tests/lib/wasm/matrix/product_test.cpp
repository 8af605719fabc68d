// SPDX-License-Identifier: Apache-2.0
#include "matrix/product.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>

#include "reference.hpp"

namespace vcp::wasm::matrix {
namespace {

enum class Storage { by_rows, by_columns, scattered };
constexpr std::array kStorages{Storage::by_rows, Storage::by_columns, Storage::scattered};

/// A matrix with gaps between its rows or columns, which a product must leave unchanged.
template <class T>
struct Stored {
  std::vector<T> elements;
  Index rows;
  Index columns;
  Storage storage;

  template <class Element>
  Matrix<Element> view() {
    T* const data = elements.data();
    if (storage == Storage::by_rows) return {data, rows, columns, columns + 1, 1};
    if (storage == Storage::by_columns) return {data, rows, columns, 1, rows + 1};
    return {&elements.back(), rows, columns, -2 * columns - 1, -2};
  }
};

template <class T>
class MatrixProduct : public testing::Test {
 protected:
  using Limits = std::numeric_limits<T>;

  template <class Items>
  auto one_of(const Items& items) {
    return items[random_() % items.size()];
  }

  T ordinary() { return std::uniform_real_distribution<T>(-1, 1)(random_); }

  /// Returns a number with few bits set, so that sums often lie at or near a tie in rounding.
  T sparse(int exponent) {
    const auto bit = [this] { return std::ldexp(T{1}, -int(random_() % Limits::digits)); };
    const T magnitude = std::ldexp(1 + bit() - bit() / 2, exponent);
    return random_() % 2 == 0 ? magnitude : -magnitude;
  }

  T extreme() {
    const std::array special{T{0},          Limits::infinity(), Limits::signaling_NaN(),
                             Limits::max(), Limits::min(),      Limits::denorm_min(),
                             T{1}};
    if (random_() % 4 == 0) return random_() % 2 == 0 ? one_of(special) : -one_of(special);
    return sparse(int(random_() % (2 * Limits::max_exponent + 60)) - Limits::max_exponent - 60);
  }

  Stored<T> stored(Index rows, Index columns, Storage storage, auto value) {
    Stored<T> matrix{{}, rows, columns, storage};
    // The size is exact, so that a sanitizer finds reads beyond the last element.
    const Index size = storage == Storage::by_rows      ? rows * (columns + 1) - 1
                       : storage == Storage::by_columns ? columns * (rows + 1) - 1
                                                        : rows * (2 * columns + 1) - 2;
    matrix.elements.resize(std::max<Index>(size, 1));
    std::ranges::generate(matrix.elements, value);
    return matrix;
  }

  /// Checks that every instruction set gives the reference's bits.
  void expect_reference(T alpha, Stored<T> a, Stored<T> b, T beta, const Stored<T>& c) {
    const auto product = [&](Stored<T>& result) {
      return Product<T>{alpha, a.template view<const T>(), b.template view<const T>(), beta,
                        result.template view<T>()};
    };
    Stored<T> expected = c;
    reference::multiply(product(expected));
    for (const InstructionSet* set : supported_instruction_sets()) {
      Stored<T> actual = c;
      Pacer pacer([] { return false; });
      multiply(*set, product(actual), pacer);
      EXPECT_TRUE(std::ranges::equal(std::as_bytes(std::span(actual.elements)),
                                     std::as_bytes(std::span(expected.elements))))
          << set->name << ", " << c.rows << " x " << c.columns << " x " << a.columns;
    }
  }

  void expect_reference(Index m, Index n, Index k, Storage b_storage, auto value) {
    const std::array factors{T{0}, T{1}, T{1}, T{-1}, value(), value()};
    expect_reference(one_of(factors), stored(m, k, one_of(kStorages), value),
                     stored(k, n, b_storage, value), one_of(factors),
                     stored(m, n, one_of(kStorages), value));
  }

  std::mt19937_64 random_{1};
};

using ElementTypes = testing::Types<float, double>;
TYPED_TEST_SUITE(MatrixProduct, ElementTypes);

TYPED_TEST(MatrixProduct, SmallShapesGiveTheReferenceBitsInEveryLayout) {
  for (Index m = 0; m <= 17; ++m) {
    for (const Index n : {0, 1, 7, 16, 33, 70}) {
      for (const Storage storage : kStorages) {
        this->expect_reference(m, n, this->random_() % 20, storage,
                               [&] { return this->ordinary(); });
      }
    }
  }
}

TYPED_TEST(MatrixProduct, SumsContinueAcrossBlocks) {
  const auto value = [this] { return this->ordinary(); };
  for (const auto [m, n, k] : {std::array<Index, 3>{14, 131, 515},
                               {775, 13, 5},
                               {13, 775, 5},
                               {1, 67, 2'051},
                               {9, 33, 2'051},
                               {7, 2'051, 35}}) {
    for (const Storage storage : kStorages) {
      this->expect_reference(value(), this->stored(m, k, storage, value),
                             this->stored(k, n, storage, value), value(),
                             this->stored(m, n, Storage::by_rows, value));
    }
  }
}

TYPED_TEST(MatrixProduct, ExtremeValuesGiveTheReferenceBits) {
  for (int i = 0; i < 60; ++i) {
    this->expect_reference(1 + i % 20, 100, 1 + i % 3, this->one_of(kStorages),
                           [this] { return this->extreme(); });
  }
}

TYPED_TEST(MatrixProduct, EachMultiplyAddIsRoundedOnce) {
  for (const int spread : {1, 30, 60}) {
    const auto value = [&] { return this->sparse(-int(this->random_() % spread)); };
    this->expect_reference(1, this->stored(200, 2, Storage::by_rows, value),
                           this->stored(2, 200, Storage::by_rows, value), 0,
                           this->stored(200, 200, Storage::by_rows, value));
  }
}

TYPED_TEST(MatrixProduct, AStopIsNoticedBeforeMuchIsDoneWhateverTheShape) {
  constexpr Index kHuge = 2'000'000'000;
  constexpr Index kLong = 100'000;
  const TypeParam one = 1;
  for (const InstructionSet* set : supported_instruction_sets()) {
    for (const auto [m, n, k] : {std::array<Index, 3>{1, 1, kHuge},
                                 {1, kLong, kHuge},
                                 {300, 300, kHuge},
                                 {kLong, 1, 0},
                                 {300, 300, 0},
                                 {300, 300, 1}}) {
      std::vector<TypeParam> c(m * n, -1);
      int checks = 0;
      Pacer pacer([&checks] { return ++checks > 0; });
      multiply(*set, Product<TypeParam>{1, {&one, m, k}, {&one, k, n}, 0, {c.data(), m, n, n, 1}},
               pacer);
      EXPECT_EQ(checks, 1);
      EXPECT_LE(m * n - std::ranges::count(c, -1), Pacer::kInterval / Pacer::kMove);
    }
  }
}

}  // namespace
}  // namespace vcp::wasm::matrix

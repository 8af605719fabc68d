// SPDX-License-Identifier: Apache-2.0
// Cuts a product into blocks that fit the caches. Partial sums are kept at full precision between
// blocks, apart from C, and so the blocks cannot change a result.
#include "product.hpp"

#include <algorithm>
#include <array>
#include <memory>

namespace vcp::wasm::matrix {
namespace {

/// A product with at most this many rows uses each element of B too rarely to repay packing it.
constexpr Index kFewRows = 12;

/// The size of a block of C when B is packed. The packed block of B then fits the second-level
/// cache, and a strip of A the first. The rows are a multiple of every strip's.
constexpr Index kBlockRows = 768;
constexpr Index kBlockColumns = 128;

/// When B is read in place, its contiguous side is cut this many times longer than a packed block.
constexpr Index kStretch = 4;

/// The number of contiguous rows of B that are read in place side by side.
constexpr Index kStreams = 8;

template <class T>
struct alignas(64) Workspace {
  static constexpr Index kDepth = kMaxDepthBytes / sizeof(T);
  static_assert(kStretch * kMaxPanelBytes / Index{sizeof(T)} <= kBlockColumns);
  static_assert(kFewRows * kStretch * kDepth <= kBlockRows * kBlockColumns);

  std::array<T, kDepth * kMaxStripRows> strip;
  std::array<T, kDepth * kBlockColumns> panels;
  std::array<T, kBlockRows * kBlockColumns> sums;
};

template <class T>
Workspace<T>& thread_workspace() {
  thread_local const auto kWorkspace = std::make_unique_for_overwrite<Workspace<T>>();
  return *kWorkspace;
}

template <class T>
Matrix<T> transposed(const Matrix<T>& matrix) {
  return {matrix.data, matrix.columns, matrix.rows, matrix.column_stride, matrix.row_stride};
}

/// Returns the block that begins at (row, column), cut off at the edges of the matrix.
template <class T>
Matrix<T> block_of(const Matrix<T>& matrix, Index row, Index column, Index rows, Index columns) {
  return {matrix.data + row * matrix.row_stride + column * matrix.column_stride,
          std::min(rows, matrix.rows - row), std::min(columns, matrix.columns - column),
          matrix.row_stride, matrix.column_stride};
}

/// Fetches contiguous rows into the cache, so that writing them later need not wait for memory.
/// GCC would drop a call to a function that only prefetches, so this must be inlined.
template <class T>
[[gnu::always_inline]] inline void prefetch_rows(const Matrix<T>& matrix) {
  constexpr Index kLine = 64 / sizeof(T);
  if (matrix.column_stride != 1) return;
  for (Index i = 0; i < matrix.rows; ++i) {
    for (Index j = 0; j < matrix.columns; j += kLine) {
      __builtin_prefetch(matrix.data + i * matrix.row_stride + j, 0, 2);
    }
  }
}

/// Returns the product or its transpose, whichever is faster. Both give the same bits.
template <class T>
Product<T> oriented(Product<T> product) {
  auto& [alpha, a, b, beta, c] = product;
  if (alpha == 0 || a.columns == 0) {  // A and B are not read.
    a = {.rows = c.rows};
    b = {.columns = c.columns};
  }
  const bool is_thin = std::min(c.rows, c.columns) <= kFewRows;
  if (is_thin ? c.rows <= c.columns : c.row_stride != 1) return product;
  return {alpha, transposed(b), transposed(a), beta, transposed(c)};
}

/// The size of the blocks, and the way in which B is read.
template <class T>
struct Plan {
  Index columns = 0;
  Index depth = 0;
  void (*multiply_in_place)(const Strip<T>&) = nullptr;  ///< null if B is packed
  Index b_stride = 0;                                    ///< see Strip
};

template <class T>
Plan<T> plan_for(const Product<T>& product, const Kernels<T>& kernels) {
  const Matrix<const T>& b = product.b;
  if (product.c.rows <= kFewRows && b.columns >= kernels.panel_columns) {
    const Index length = kStretch * kernels.depth;
    // Short rows are taken in larger groups, to make up for the cost of starting a block.
    const Index depth = b.columns <= kBlockColumns ? kStretch * kStreams : kStreams;
    if (b.column_stride == 1) return {length, depth, kernels.multiply_rows, b.row_stride};
    if (b.row_stride == 1) {
      return {2 * kernels.panel_columns, length, kernels.multiply_columns, b.column_stride};
    }
  }
  return {.columns = kBlockColumns, .depth = kernels.depth};
}

/// One product in progress. Functions that return bool return false if the pacer has stopped it.
template <class T>
class Multiplication {
 public:
  Multiplication(const Kernels<T>& kernels, const Product<T>& product, Pacer& pacer)
      : kernels_(kernels),
        product_(oriented(product)),
        plan_(plan_for(product_, kernels)),
        pacer_(pacer) {}

  void run() {
    const Matrix<T>& c = product_.c;
    if (c.rows == 0 || c.columns == 0) return;
    for (Index row = 0; row < c.rows; row += kBlockRows) {
      for (Index column = 0; column < c.columns; column += plan_.columns) {
        if (!compute_block(row, column)) return;
      }
    }
  }

 private:
  /// Computes the block of C that begins at (row, column).
  bool compute_block(Index row, Index column) {
    const Matrix<T> c = block_of(product_.c, row, column, kBlockRows, plan_.columns);
    const Index depth = product_.a.columns;
    const Index panels = (c.columns + kernels_.panel_columns - 1) / kernels_.panel_columns;
    panels_in_place_ = plan_.multiply_in_place ? c.columns / kernels_.panel_columns : 0;
    packed_panels_ = panels - panels_in_place_;
    sums_stride_ = panels * kernels_.panel_columns;
    const Index rows = packed_panels_ > 1 ? kernels_.wide_strip_rows : kernels_.strip_rows;
    for (Index p = 0; p == 0 || p < depth; p += plan_.depth) {
      const auto a = block_of(product_.a, row, p, c.rows, plan_.depth);
      const auto b = block_of(product_.b, p, column, plan_.depth, c.columns);
      if (!pack(b)) return false;
      const bool is_last = p + plan_.depth >= depth;
      for (Index i = 0; i < c.rows; i += rows) {
        const Matrix<T> strip = block_of(c, i, 0, rows, c.columns);
        if (is_last && packed_panels_ > 1) prefetch_rows(strip);
        // Sums that are finished in one pass can all use the same, cached memory.
        T* const sums = workspace_.sums.data() + (depth > plan_.depth ? i * sums_stride_ : 0);
        if (!accumulate(block_of(a, i, 0, rows, a.columns), b, sums, p > 0)) return false;
        if (is_last && !finish(sums, strip)) return false;
      }
    }
    return true;
  }

  /// Packs the panels of `b` that are not read in place.
  bool pack(const Matrix<const T>& b) {
    const Index width = kernels_.panel_columns;
    for (Index i = 0; i < packed_panels_; ++i) {
      kernels_.pack(block_of(b, 0, (panels_in_place_ + i) * width, b.rows, width),
                    workspace_.panels.data() + i * b.rows * width);
      if (!pacer_.advance(b.rows * width * Pacer::kMove)) return false;
    }
    return true;
  }

  /// Returns a compact copy of a strip. Far-apart columns would evict each other from the cache.
  Matrix<const T> compacted(const Matrix<const T>& a) {
    T* const copy = workspace_.strip.data();
    for (Index p = 0; p < a.columns; ++p) {
      for (Index i = 0; i < a.rows; ++i) {
        copy[p * a.rows + i] = a.data[i * a.row_stride + p * a.column_stride];
      }
    }
    return {copy, a.rows, a.columns, 1, a.rows};
  }

  /// Adds the product of a strip of A and a block of B to the sums.
  bool accumulate(const Matrix<const T>& a, const Matrix<const T>& b, T* sums, bool resumes) {
    const Index width = kernels_.panel_columns;
    if (panels_in_place_ > 0) {
      plan_.multiply_in_place({.a = a,
                               .b = b.data,
                               .b_stride = plan_.b_stride,
                               .panel_stride = width * b.column_stride,
                               .panels = panels_in_place_,
                               .sums = sums,
                               .sums_stride = sums_stride_,
                               .resumes = resumes});
    }
    if (packed_panels_ > 0) {
      kernels_.multiply_rows({.a = packed_panels_ > 1 && a.column_stride != 1 ? compacted(a) : a,
                              .b = workspace_.panels.data(),
                              .b_stride = width,
                              .panel_stride = width * b.rows,
                              .panels = packed_panels_,
                              .sums = sums + panels_in_place_ * width,
                              .sums_stride = sums_stride_,
                              .resumes = resumes});
    }
    return pacer_.advance(a.rows * a.columns * sums_stride_);
  }

  /// Writes a strip of C.
  bool finish(const T* sums, const Matrix<T>& c) {
    for (Index i = 0; i < c.rows; ++i) {
      kernels_.finish(sums + i * sums_stride_, product_.alpha, product_.beta,
                      block_of(c, i, 0, 1, c.columns));
      if (!pacer_.advance(sums_stride_ * Pacer::kMove)) return false;
    }
    return true;
  }

  const Kernels<T>& kernels_;
  const Product<T> product_;
  const Plan<T> plan_;
  Pacer& pacer_;
  Workspace<T>& workspace_ = thread_workspace<T>();

  // The layout of the current block.
  Index panels_in_place_ = 0;
  Index packed_panels_ = 0;
  Index sums_stride_ = 0;
};

}  // namespace

void multiply(const InstructionSet& set, const Product<float>& product, Pacer& pacer) {
  Multiplication(set.f32, product, pacer).run();
}

void multiply(const InstructionSet& set, const Product<double>& product, Pacer& pacer) {
  Multiplication(set.f64, product, pacer).run();
}

}  // namespace vcp::wasm::matrix

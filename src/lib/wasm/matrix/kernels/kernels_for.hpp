// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "kernels.hpp"
#include "vectors.hpp"

namespace vcp::wasm::matrix {

/// The kernels, written once for all instruction sets. Each lane of a vector holds the sum for a
/// different element of C, and so the width of the vectors cannot change a result.
///
/// `Isa` provides `fma` for vectors of floats and doubles, and the constants kVectorBytes,
/// kStripRows, kPanelVectors and kDepthBytes. It must be in an anonymous namespace, and this code
/// must call no inline function that does not depend on it. Otherwise the linker could give other
/// callers a copy with instructions that their processor lacks.
template <class Isa, class T>
class KernelsFor {
 public:
  static consteval Kernels<T> table() {
    return {.strip_rows = Isa::kStripRows,
            .wide_strip_rows = kPairRows > 0 ? kPairRows : Isa::kStripRows,
            .panel_columns = kColumns,
            .depth = Isa::kDepthBytes / Index{sizeof(T)},
            .multiply_rows = multiply<Contiguous::rows>,
            .multiply_columns = multiply<Contiguous::columns>,
            .pack = pack,
            .finish = finish};
  }

 private:
  using V = Vectors<Isa, T>;
  using Vector = typename V::Vector;

  enum class Contiguous : bool { rows, columns };

  static constexpr Index kLanes = V::kLanes;
  static constexpr Index kGroup = V::kGroup;
  static constexpr Index kColumns = Isa::kPanelVectors * kLanes;

  /// The most rows whose sums for two panels fit into the registers. Such a tile needs fewer
  /// instructions for each multiply-add. Only AVX-512 has room for it.
  static constexpr Index kPairRows = Isa::kVectorBytes == 64 ? 6 : 0;

  static_assert(Isa::kStripRows <= kMaxStripRows && Isa::kDepthBytes <= kMaxDepthBytes &&
                kColumns * Index{sizeof(T)} <= kMaxPanelBytes);

  /// The sums for `Rows` rows and `Width` vectors of columns. All loops over them are unrolled, so
  /// that they stay in registers.
  template <Index Rows, Index Width>
  struct Tile {
    Vector sums[Rows][Width];

    [[gnu::always_inline]] void load(const Strip<T>& strip, Index column) {
#pragma GCC unroll 32
      for (Index i = 0; i < Rows * Width; ++i) {
        sums[i / Width][i % Width] = strip.resumes ? V::load(place(strip, column, i)) : Vector{};
      }
    }

    [[gnu::always_inline]] void store(const Strip<T>& strip, Index column) const {
#pragma GCC unroll 32
      for (Index i = 0; i < Rows * Width; ++i) {
        V::store(place(strip, column, i), sums[i / Width][i % Width]);
      }
    }

    /// Adds the product of a column of A and a row of B.
    [[gnu::always_inline]] void add(const T* a, Index a_stride, const Vector (&b)[Width]) {
#pragma GCC unroll 8
      for (Index i = 0; i < Rows; ++i) {
        const Vector factor = V::broadcast(a[i * a_stride]);
#pragma GCC unroll 4
        for (Index j = 0; j < Width; ++j) sums[i][j] = Isa::fma(factor, b[j], sums[i][j]);
      }
    }

    /// Adds the product of a column of A and the part of a row of B that belongs to vector `j`.
    [[gnu::always_inline]] void add(const T* a, Index a_stride, Vector b, Index j) {
#pragma GCC unroll 8
      for (Index i = 0; i < Rows; ++i) {
        sums[i][j] = Isa::fma(V::broadcast(a[i * a_stride]), b, sums[i][j]);
      }
    }

    static T* place(const Strip<T>& strip, Index column, Index i) {
      return strip.sums + i / Width * strip.sums_stride + column + i % Width * kLanes;
    }
  };

  /// Calls the kernel for the strip's number of rows.
  template <Contiguous Layout, Index Rows = Isa::kStripRows>
  static void multiply(const Strip<T>& strip) {
    if constexpr (Rows > 1) {
      if (strip.a.rows < Rows) return multiply<Layout, Rows - 1>(strip);
    }
    if constexpr (Layout == Contiguous::rows) {
      multiply_rows<Rows>(strip);
    } else {
      multiply_columns<Rows>(strip);
    }
  }

  /// Takes a copy of the strip, which the compiler need not read again after each store.
  template <Index Rows>
  [[gnu::noinline]] static void multiply_rows(const Strip<T> strip) {
    Index panel = 0;
    if constexpr (Rows <= kPairRows) {
      for (; panel + 1 < strip.panels; panel += 2) multiply_panels<Rows, 2>(strip, panel);
    }
    for (; panel < strip.panels; ++panel) multiply_panels<Rows, 1>(strip, panel);
  }

  /// Multiplies by `Panels` panels together, beginning with the panel `first`.
  template <Index Rows, Index Panels>
  [[gnu::always_inline]] static void multiply_panels(const Strip<T>& strip, Index first) {
    constexpr Index kWidth = Panels * Isa::kPanelVectors;
    const T* const b = strip.b + first * strip.panel_stride;
    Tile<Rows, kWidth> tile;
    tile.load(strip, first * kColumns);
    for (Index p = 0; p < strip.a.columns; ++p) {
      Vector row[kWidth];
#pragma GCC unroll 4
      for (Index j = 0; j < kWidth; ++j) {
        const T* const panel = b + j / Isa::kPanelVectors * strip.panel_stride;
        row[j] = V::load(panel + p * strip.b_stride + j % Isa::kPanelVectors * kLanes);
      }
      tile.add(strip.a.data + p * strip.a.column_stride, strip.a.row_stride, row);
    }
    tile.store(strip, first * kColumns);
  }

  /// Transposes B in registers. A wider tile would read more columns side by side than the
  /// first-level cache has ways.
  template <Index Rows>
  [[gnu::noinline]] static void multiply_columns(const Strip<T> strip) {
    constexpr Index kWidth = Isa::kVectorBytes == 16 ? 2 : 1;
    const Matrix<const T>& a = strip.a;
    for (Index column = 0; column < strip.panels * kColumns; column += kWidth * kLanes) {
      const T* const b = strip.b + column * strip.b_stride;
      Tile<Rows, kWidth> tile;
      tile.load(strip, column);
      Index p = 0;
      for (; p + kGroup <= a.columns; p += kGroup) {
        prefetch_next_columns<kWidth * kLanes>(b, strip.b_stride, p);
#pragma GCC unroll 4
        for (Index j = 0; j < kWidth; ++j) {
          Vector rows[kGroup];
          V::load_transposed(b + j * kLanes * strip.b_stride + p, strip.b_stride, rows);
#pragma GCC unroll 4
          for (Index i = 0; i < kGroup; ++i) {
            tile.add(a.data + (p + i) * a.column_stride, a.row_stride, rows[i], j);
          }
        }
      }
      for (; p < a.columns; ++p) {
        Vector row[kWidth];
#pragma GCC unroll 4
        for (Index j = 0; j < kWidth; ++j) {
          row[j] = gather(b + j * kLanes * strip.b_stride + p, strip.b_stride, kLanes);
        }
        tile.add(a.data + p * a.column_stride, a.row_stride, row);
      }
      tile.store(strip, column);
    }
  }

  /// Prefetches row `p` of the `Columns` columns that follow those at `b`. A cache line lasts for
  /// four steps of kGroup rows, so each step takes a quarter of the columns. The processor's own
  /// prefetcher is too slow to start on streams as short as these.
  template <Index Columns>
  [[gnu::always_inline]] static void prefetch_next_columns(const T* b, Index stride, Index p) {
    constexpr Index kQuarter = Columns / 4;
    const Index first = Columns + (p / kGroup & 3) * kQuarter;
#pragma GCC unroll 8
    for (Index j = 0; j < kQuarter; ++j) __builtin_prefetch(b + (first + j) * stride + p);
  }

  /// Loads `count` elements that are `stride` apart. The other lanes are zero.
  static Vector gather(const T* from, Index stride, Index count) {
    Vector vector{};
    for (Index lane = 0; lane < count; ++lane) vector[lane] = from[lane * stride];
    return vector;
  }

  static void pack(const Matrix<const T>& block, T* panel) {
    const Matrix<const T> b = block;
    Index p = 0;
    if (b.columns == kColumns && b.column_stride == 1) {
      for (; p < b.rows; ++p) {
        __builtin_prefetch(b.data + p * b.row_stride + kColumns, 0, 2);
        __builtin_memcpy(panel + p * kColumns, b.data + p * b.row_stride, kColumns * sizeof(T));
      }
    } else if (b.columns == kColumns && b.row_stride == 1) {
      for (; p + kGroup <= b.rows; p += kGroup) {
        prefetch_next_columns<kColumns>(b.data, b.column_stride, p);
        pack_transposed(b.data + p, b.column_stride, panel + p * kColumns);
      }
    }
    for (; p < b.rows; ++p) {
      T* const row = panel + p * kColumns;
      for (Index j = 0; j < kColumns; j += kLanes) V::store(row + j, Vector{});
      for (Index j = 0; j < b.columns; ++j) row[j] = b.data[p * b.row_stride + j * b.column_stride];
    }
  }

  /// Packs kGroup rows of a panel whose columns are contiguous.
  static void pack_transposed(const T* b, Index stride, T* panel) {
#pragma GCC unroll 4
    for (Index j = 0; j < kColumns; j += kLanes) {
      Vector rows[kGroup];
      V::load_transposed(b + j * stride, stride, rows);
#pragma GCC unroll 4
      for (Index i = 0; i < kGroup; ++i) V::store(panel + i * kColumns + j, rows[i]);
    }
  }

  /// Returns the final values of elements of C. Calls `load_c` only if beta is not zero.
  [[gnu::always_inline]] static Vector combine(Vector sums, T alpha, T beta, auto load_c) {
    Vector result = alpha * sums;
    if (beta != 0) result = Isa::fma(V::broadcast(alpha), sums, beta * load_c());
    return result == result ? result : V::broadcast(static_cast<T>(__builtin_nan("")));
  }

  static void finish(const T* sums, T alpha, T beta, const Matrix<T>& row) {
    const Matrix<T> c = row;
    Index j = 0;
    for (; c.column_stride == 1 && j + kLanes <= c.columns; j += kLanes) {
      T* const to = c.data + j;
      V::store(to, combine(V::load(sums + j), alpha, beta, [to] { return V::load(to); }));
    }
    for (; j < c.columns; j += kLanes) {
      T* const to = c.data + j * c.column_stride;
      const Index count = c.columns - j < kLanes ? c.columns - j : kLanes;
      const Vector result = combine(V::load(sums + j), alpha, beta,
                                    [&] { return gather(to, c.column_stride, count); });
      for (Index lane = 0; lane < count; ++lane) to[lane * c.column_stride] = result[lane];
    }
  }
};

template <class Isa>
consteval InstructionSet instruction_set(const char* name) {
  return {.name = name,
          .f32 = KernelsFor<Isa, float>::table(),
          .f64 = KernelsFor<Isa, double>::table()};
}

}  // namespace vcp::wasm::matrix

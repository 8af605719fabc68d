// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <utility>

#include "matrix/matrix.hpp"

namespace vcp::wasm::matrix {

template <class T, std::size_t Bytes>
struct VectorOf {
  using Type [[gnu::vector_size(Bytes)]] = T;
};

/// Operations on the vector registers of the instruction set `Isa`.
template <class Isa, class T>
struct Vectors {
  using Vector = typename VectorOf<T, Isa::kVectorBytes>::Type;

  static constexpr Index kLanes = Isa::kVectorBytes / sizeof(T);

  /// The number of lanes in 128 bits. Shuffles are cheapest within such a group.
  static constexpr Index kGroup = 16 / sizeof(T);

  static Vector load(const T* from) {
    Vector vector;
    __builtin_memcpy(&vector, from, sizeof vector);
    return vector;
  }

  static void store(T* to, Vector vector) { __builtin_memcpy(to, &vector, sizeof vector); }

  /// Returns `value` in every lane. Adding zero instead would lose the sign of -0.
  static Vector broadcast(T value) { return value - Vector{}; }

  /// Loads kGroup rows of kLanes columns, each of which is contiguous. Lane j of `rows[i]` becomes
  /// `from[j * stride + i]`.
  [[gnu::always_inline]] static void load_transposed(const T* from, Index stride,
                                                     Vector (&rows)[kGroup]) {
#pragma GCC unroll 4
    for (Index i = 0; i < kGroup; ++i) {
      rows[i] = load_groups<Isa::kVectorBytes>(from + i * stride, kGroup * stride);
    }
    if constexpr (kGroup == 4) {
      interleave(rows[0], rows[2], kEachLane);
      interleave(rows[1], rows[3], kEachLane);
      interleave(rows[2], rows[3], kEachLane);
    }
    interleave(rows[0], rows[1], kEachLane);
  }

 private:
  static constexpr std::make_index_sequence<kLanes> kEachLane{};

  /// Loads a vector whose groups are `stride` elements apart.
  template <std::size_t Bytes>
  [[gnu::always_inline]] static auto load_groups(const T* from, Index stride) {
    if constexpr (Bytes == 16) {
      typename VectorOf<T, Bytes>::Type group;
      __builtin_memcpy(&group, from, sizeof group);
      return group;
    } else {
      return join(load_groups<Bytes / 2>(from, stride),
                  load_groups<Bytes / 2>(from + Index{Bytes / 32} * stride, stride),
                  std::make_index_sequence<Bytes / sizeof(T)>());
    }
  }

  template <class Half, std::size_t... Lane>
  static auto join(Half low, Half high, std::index_sequence<Lane...>) {
    return __builtin_shufflevector(low, high, Lane...);
  }

  /// Returns the lane of two joined vectors from which interleaving their low halves fills `lane`.
  static consteval Index source(Index lane) {
    return lane / kGroup * kGroup + lane % kGroup / 2 + lane % 2 * kLanes;
  }

  /// Interleaves `x` and `y` within each group. The low halves go to `x`, the high halves to `y`.
  template <std::size_t... Lane>
  static void interleave(Vector& x, Vector& y, std::index_sequence<Lane...>) {
    const Vector low = __builtin_shufflevector(x, y, source(Lane)...);
    y = __builtin_shufflevector(x, y, (source(Lane) + kGroup / 2)...);
    x = low;
  }
};

}  // namespace vcp::wasm::matrix

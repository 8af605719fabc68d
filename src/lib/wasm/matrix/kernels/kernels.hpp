// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "matrix/matrix.hpp"

namespace vcp::wasm::matrix {

/// The maximum width of a panel, which is a group of columns of B that a kernel holds in registers.
inline constexpr Index kMaxPanelBytes = 128;

/// The maximum number of rows in a strip, which is a group of rows of A that share the loads of B.
inline constexpr Index kMaxStripRows = 8;

/// The maximum of Kernels::depth, in bytes.
inline constexpr Index kMaxDepthBytes = 2'048;

/// The product of a strip of A and some panels of B, to be added to running sums.
template <class T>
struct Strip {
  Matrix<const T> a;
  const T* b;
  Index b_stride;      ///< the stride of B that is not 1
  Index panel_stride;  ///< the distance between the first elements of two panels
  Index panels;
  T* sums;
  Index sums_stride;
  bool resumes;  ///< If false, the sums start at +0.
};

/// The inner loops of the product for one instruction set and element type.
template <class T>
struct Kernels {
  Index strip_rows;
  Index wide_strip_rows;  ///< the rows that are fastest with several packed panels
  Index panel_columns;
  Index depth;  ///< the number of rows of B to pack at a time

  /// Multiplies by panels whose rows are contiguous.
  void (*multiply_rows)(const Strip<T>& strip);

  /// Multiplies by panels whose columns are contiguous.
  void (*multiply_columns)(const Strip<T>& strip);

  /// Copies at most one panel into contiguous rows, which are padded with zeros.
  void (*pack)(const Matrix<const T>& b, T* panel);

  /// Stores alpha * sums + beta * c in `c`, which is one row, and makes NaNs canonical. Reads the
  /// sums up to the end of a panel.
  void (*finish)(const T* sums, T alpha, T beta, const Matrix<T>& c);
};

/// The kernels for one instruction set. All instruction sets give the same bits.
struct InstructionSet {
  const char* name;
  Kernels<float> f32;
  Kernels<double> f64;
};

extern const InstructionSet kPortable;
extern const InstructionSet kAvx2;    ///< defined only on x86-64
extern const InstructionSet kAvx512;  ///< defined only on x86-64
extern const InstructionSet kNeon;    ///< defined only on arm64

/// Returns the instruction sets that this processor supports, fastest first.
[[nodiscard]] std::vector<const InstructionSet*> supported_instruction_sets();

}  // namespace vcp::wasm::matrix

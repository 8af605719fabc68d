// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>

namespace vcp::wasm::matrix {

using Index = std::int64_t;

/// A view of a matrix. Element (i, j) is `data[i * row_stride + j * column_stride]`.
template <class T>
struct Matrix {
  T* data = nullptr;
  Index rows = 0;
  Index columns = 0;
  Index row_stride = 0;
  Index column_stride = 0;
};

/// The operands of C = alpha A B + beta C.
template <class T>
struct Product {
  T alpha = 1;
  Matrix<const T> a;
  Matrix<const T> b;
  T beta = 0;
  Matrix<T> c;
};

}  // namespace vcp::wasm::matrix

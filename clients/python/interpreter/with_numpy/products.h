// SPDX-License-Identifier: Apache-2.0
// Real and complex matrix products, computed by the host.
#ifndef VCP_PRODUCTS_H
#define VCP_PRODUCTS_H

#include <stdbool.h>

/// The type of a matrix's elements: the size of a float in bytes, and 2 parts if they are complex.
struct Scalar {
  int bytes, parts;
};

/// A view of a matrix. The strides count elements.
struct Matrix {
  const void* start;
  int row_stride, column_stride;
  bool is_conjugate;
};

/// Returns the view of a BLAS matrix. `layout` and `transpose` are constants of CBLAS.
struct Matrix blas_matrix(int layout, int transpose, const void* start, int leading);

/// Returns a BLAS vector of `size` elements as a matrix with one column.
struct Matrix blas_column(struct Scalar scalar, const void* start, int size, int increment);

struct Matrix transposed(struct Matrix matrix);

/// Returns the view that begins at an element of `matrix`.
struct Matrix submatrix(struct Scalar scalar, struct Matrix matrix, int row, int column);

/// Computes C = alpha A B + beta C, where A is m x k and B is k x n.
void multiply(struct Scalar scalar, int m, int n, int k, double alpha, struct Matrix a,
              struct Matrix b, double beta, struct Matrix c);

#endif

// SPDX-License-Identifier: Apache-2.0
#include "products.h"

#include <vcp_matrix.h>

// The host adds the terms of an element one by one, so in a long sum of floats the small terms
// would be lost. Native libraries also sum in blocks.
enum { TERMS_PER_BLOCK = 2048 };

struct Matrix transposed(struct Matrix matrix) {
  return (struct Matrix){matrix.start, matrix.column_stride, matrix.row_stride,
                         matrix.is_conjugate};
}

struct Matrix blas_matrix(int layout, int transpose, const void* start, int leading) {
  const struct Matrix by_rows = {start, leading, 1, transpose == VCP_CONJ_TRANS};
  return (layout == VCP_ROW_MAJOR) == (transpose == VCP_NO_TRANS) ? by_rows : transposed(by_rows);
}

struct Matrix submatrix(struct Scalar scalar, struct Matrix matrix, int row, int column) {
  const long elements = (long)row * matrix.row_stride + (long)column * matrix.column_stride;
  matrix.start = (const char*)matrix.start + elements * scalar.bytes * scalar.parts;
  return matrix;
}

struct Matrix blas_column(struct Scalar scalar, const void* start, int size, int increment) {
  const struct Matrix column = {start, increment, 1, false};
  // A vector with a negative increment begins at its highest address.
  return increment < 0 ? submatrix(scalar, column, 1 - size, 0) : column;
}

// The host's addresses have 32 bits, unlike the pointers in the declaration of vcp_matrix.h.
__attribute__((import_module("vcp"), import_name("matrix_product"))) void host_product(
    int bits, int m, int n, int k, double alpha, unsigned a, int a_row_stride, int a_column_stride,
    unsigned b, int b_row_stride, int b_column_stride, double beta, unsigned c, int c_row_stride,
    int c_column_stride);

/// Expands to the host's arguments for the real (0) or imaginary (1) part of a matrix.
#define PART(matrix, part)                                                                        \
  (unsigned)(unsigned long)matrix.start + (part) * scalar.bytes, matrix.row_stride *scalar.parts, \
      matrix.column_stride *scalar.parts

static void multiply_block(struct Scalar scalar, int m, int n, int k, double alpha, struct Matrix a,
                           struct Matrix b, double beta, struct Matrix c) {
  for (int i = 0; i < scalar.parts; ++i) {
    for (int j = 0; j < scalar.parts; ++j) {
      const bool is_negative = (i && j) ^ (i && a.is_conjugate) ^ (j && b.is_conjugate);
      host_product(8 * scalar.bytes, m, n, k, is_negative ? -alpha : alpha, PART(a, i), PART(b, j),
                   i == 0 ? beta : 1, PART(c, i ^ j));
    }
  }
}

void multiply(struct Scalar scalar, int m, int n, int k, double alpha, struct Matrix a,
              struct Matrix b, double beta, struct Matrix c) {
  int done = 0;
  do {
    const int terms = k - done < TERMS_PER_BLOCK ? k - done : TERMS_PER_BLOCK;
    multiply_block(scalar, m, n, terms, alpha, submatrix(scalar, a, 0, done),
                   submatrix(scalar, b, done, 0), done == 0 ? beta : 1, c);
    done += terms;
  } while (done < k);
}

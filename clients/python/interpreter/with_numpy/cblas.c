// SPDX-License-Identifier: Apache-2.0
// The part of CBLAS that numpy's dot, matmul and their relatives call. numpy passes 1 for alpha and
// 0 for beta to every product, and so the products here ignore both.
#include <Python.h>
#include <numpy/ndarraytypes.h>
#include <vcp_matrix.h>

#include "float_flags.h"
#include "float_kinds.h"
#include "products.h"

enum { UPPER = 121, ROWS_PER_BLOCK = 128 };

static int type_of(struct Scalar scalar) {
  if (scalar.parts == 2) return scalar.bytes == 4 ? NPY_CFLOAT : NPY_CDOUBLE;
  return scalar.bytes == 4 ? NPY_FLOAT : NPY_DOUBLE;
}

static struct Elements row_of(struct Scalar scalar, struct Matrix matrix, int row, int size) {
  return (struct Elements){type_of(scalar), submatrix(scalar, matrix, row, 0).start,
                           (long)matrix.column_stride * scalar.bytes * scalar.parts, size};
}

/// Returns those of NOT_A_NUMBER and INFINITE that occur in a matrix.
static Kinds special_kinds(struct Scalar scalar, struct Matrix matrix, int rows, int columns) {
  if (rows > 1 && columns == 1) return special_kinds(scalar, transposed(matrix), 1, rows);
  Kinds kinds = 0;
  for (int i = 0; i < rows; ++i) {
    const struct Elements row = row_of(scalar, matrix, i, columns);
    if (!all_finite(row)) kinds |= kinds_among(row) & NOT_FINITE;
  }
  return kinds;
}

/// Computes C = A B, and raises the floating-point flags.
static void product(struct Scalar scalar, int m, int n, int k, struct Matrix a, struct Matrix b,
                    struct Matrix c) {
  multiply(scalar, m, n, k, 1, a, b, 0, c);
  const Kinds result = special_kinds(scalar, c, m, n);
  if (!result) return;
  const Kinds operands = special_kinds(scalar, a, m, k) | special_kinds(scalar, b, k, n);
  if (!operands) float_flags |= FE_OVERFLOW;
  if (result & ~operands & NOT_A_NUMBER) float_flags |= FE_INVALID;
}

static void gemv(struct Scalar scalar, int layout, int transpose, int m, int n, const void* a,
                 int lda, const void* x, int incx, void* y, int incy) {
  const int rows = transpose == VCP_NO_TRANS ? m : n, columns = m + n - rows;
  product(scalar, rows, 1, columns, blas_matrix(layout, transpose, a, lda),
          blas_column(scalar, x, columns, incx), blas_column(scalar, y, rows, incy));
}

/// Computes a triangle of A A^T, and some elements next to it, which numpy overwrites afterwards.
static void syrk(struct Scalar scalar, int triangle, int n, int k, struct Matrix a,
                 struct Matrix c) {
  if (triangle != UPPER) c = transposed(c);
  for (int i = 0; i < n; i += ROWS_PER_BLOCK) {
    const struct Matrix rows = submatrix(scalar, a, i, 0);
    product(scalar, Py_MIN(ROWS_PER_BLOCK, n - i), n - i, k, rows, transposed(rows),
            submatrix(scalar, c, i, i));
  }
}

static void dot(struct Scalar scalar, bool conjugate, int n, const void* x, int incx, const void* y,
                int incy, void* result) {
  struct Matrix row = transposed(blas_column(scalar, x, n, incx));
  row.is_conjugate = conjugate;
  product(scalar, 1, 1, n, row, blas_column(scalar, y, n, incy), blas_column(scalar, result, 1, 1));
}

// `Factor` is the type in which CBLAS passes alpha and beta.
#define PRODUCTS(p, scalar, Factor)                                                               \
  void cblas_##p##gemm(int layout, int transpose_a, int transpose_b, int m, int n, int k,         \
                       Factor alpha, const void* a, int lda, const void* b, int ldb, Factor beta, \
                       void* c, int ldc) {                                                        \
    product(scalar, m, n, k, blas_matrix(layout, transpose_a, a, lda),                            \
            blas_matrix(layout, transpose_b, b, ldb), blas_matrix(layout, VCP_NO_TRANS, c, ldc)); \
  }                                                                                               \
  void cblas_##p##gemv(int layout, int transpose, int m, int n, Factor alpha, const void* a,      \
                       int lda, const void* x, int incx, Factor beta, void* y, int incy) {        \
    gemv(scalar, layout, transpose, m, n, a, lda, x, incx, y, incy);                              \
  }                                                                                               \
  void cblas_##p##syrk(int layout, int triangle, int transpose, int n, int k, Factor alpha,       \
                       const void* a, int lda, Factor beta, void* c, int ldc) {                   \
    syrk(scalar, triangle, n, k, blas_matrix(layout, transpose, a, lda),                          \
         blas_matrix(layout, VCP_NO_TRANS, c, ldc));                                              \
  }

// numpy's increments for axpy are never negative.
#define AXPY(n, alpha, x, incx, y, incy) \
  for (long i = 0; i < (n); ++i) (y)[i * (incy)] += (alpha) * (x)[i * (incx)]

#define REAL(p, Float)                                                                     \
  PRODUCTS(p, ((struct Scalar){sizeof(Float), 1}), Float)                                  \
  Float cblas_##p##dot(int n, const Float* x, int incx, const Float* y, int incy) {        \
    Float result;                                                                          \
    dot((struct Scalar){sizeof(Float), 1}, false, n, x, incx, y, incy, &result);           \
    return result;                                                                         \
  }                                                                                        \
  void cblas_##p##axpy(int n, Float alpha, const Float* x, int incx, Float* y, int incy) { \
    AXPY(n, alpha, x, incx, y, incy);                                                      \
  }

#define COMPLEX(p, Float)                                                                        \
  PRODUCTS(p, ((struct Scalar){sizeof(Float), 2}), const void*)                                  \
  void cblas_##p##dotu_sub(int n, const void* x, int incx, const void* y, int incy, void* out) { \
    dot((struct Scalar){sizeof(Float), 2}, false, n, x, incx, y, incy, out);                     \
  }                                                                                              \
  void cblas_##p##dotc_sub(int n, const void* x, int incx, const void* y, int incy, void* out) { \
    dot((struct Scalar){sizeof(Float), 2}, true, n, x, incx, y, incy, out);                      \
  }                                                                                              \
  void cblas_##p##axpy(int n, const Float _Complex* alpha, const Float _Complex* x, int incx,    \
                       Float _Complex* y, int incy) {                                            \
    AXPY(n, *alpha, x, incx, y, incy);                                                           \
  }

REAL(s, float)
REAL(d, double)
COMPLEX(c, float)
COMPLEX(z, double)

// SPDX-License-Identifier: Apache-2.0
// Moves the large products of the BLAS to the host. Everything else stays with the reference
// routines, including empty matrices and an alpha of 0.
#include "host.h"

#include <vcp_matrix.h>

#include "products.h"
#include "routines.h"

// Below these numbers of multiplications, a call of the host costs more than it saves.
enum { GEMV_WORK = 1024, GEMM_WORK = 512, SYRK_WORK = 4096, HALVING_WORK = 16384 };

// Triangular matrices are halved until they have at most this many rows.
enum { SMALL = 8 };

// The rows and columns of a block that is multiplied into a buffer.
enum { TILE = 48 };

typedef double _Complex Number;

/// Which elements of a square block are written. A Hermitian matrix has a real diagonal.
enum Shape { FULL, UPPER, UPPER_HERMITIAN };

static struct Scalar scalar_of(const char* type) {
  return (struct Scalar){*type == 's' || *type == 'c' ? 4 : 8,
                         *type == 'c' || *type == 'z' ? 2 : 1};
}

static Number load(struct Scalar scalar, const void* from) {
  const float* floats = from;
  const double* doubles = from;
  if (scalar.parts == 1) return scalar.bytes == 4 ? *floats : *doubles;
  return scalar.bytes == 4 ? (Number){floats[0], floats[1]} : (Number){doubles[0], doubles[1]};
}

static void store(struct Scalar scalar, void* to, Number value) {
  for (int i = 0; i < scalar.parts; ++i) {
    const double part = i == 0 ? __real__ value : __imag__ value;
    if (scalar.bytes == 4) {
      ((float*)to)[i] = part;
    } else {
      ((double*)to)[i] = part;
    }
  }
}

static Number load_real(struct Scalar scalar, const void* from) {
  return load((struct Scalar){scalar.bytes, 1}, from);
}

static bool is_real(Number number) { return __imag__ number == 0; }

/// Multiplies without making a NaN of an infinite part if the factor is real.
static Number times(Number factor, Number number) {
  return is_real(factor) ? __real__ factor * number : factor * number;
}

static struct Matrix matrix(const char* transpose, const void* start, const int* leading) {
  const int how = lsame_(transpose, "N")   ? VCP_NO_TRANS
                  : lsame_(transpose, "T") ? VCP_TRANS
                                           : VCP_CONJ_TRANS;
  return blas_matrix(VCP_COL_MAJOR, how, start, *leading);
}

static struct Matrix conjugated(struct Matrix a) {
  a.is_conjugate = !a.is_conjugate;
  return a;
}

static void* at(struct Scalar scalar, struct Matrix a, int row, int column) {
  return (void*)submatrix(scalar, a, row, column).start;
}

/// Computes a part of C = alpha A B + beta C through a buffer, for at most TILE rows and columns.
static void update_tile(struct Scalar scalar, enum Shape shape, int m, int n, int k, Number alpha,
                        struct Matrix a, struct Matrix b, Number beta, struct Matrix c) {
  Number buffer[TILE * TILE];
  multiply(scalar, m, n, k, 1, a, b, 0, matrix("N", buffer, &m));
  const long size = scalar.bytes * scalar.parts;
  for (long j = 0; j < n; ++j) {
    const char* product = (const char*)buffer + j * m * size;
    char* element = at(scalar, c, 0, j);
    for (int i = 0; i < (shape == FULL ? m : j + 1); ++i) {
      Number value = times(alpha, load(scalar, product));
      if (beta != 0) value += times(beta, load(scalar, element));
      store(scalar, element, shape == UPPER_HERMITIAN && i == j ? __real__ value : value);
      product += size;
      element += c.row_stride * size;
    }
  }
}

/// Computes C = alpha A B + beta C. The host itself takes only real factors.
static void update(struct Scalar scalar, int m, int n, int k, Number alpha, struct Matrix a,
                   struct Matrix b, Number beta, struct Matrix c) {
  if (is_real(alpha) && is_real(beta)) {
    multiply(scalar, m, n, k, __real__ alpha, a, b, __real__ beta, c);
    return;
  }
  for (int j = 0; j < n; j += TILE) {
    for (int i = 0; i < m; i += TILE) {
      update_tile(scalar, FULL, min(TILE, m - i), min(TILE, n - j), k, alpha,
                  submatrix(scalar, a, i, 0), submatrix(scalar, b, 0, j), beta,
                  submatrix(scalar, c, i, j));
    }
  }
}

int host_gemv_(char* type, char* transpose, int* m, int* n, void* alpha, void* a, int* lda, void* x,
               int* incx, void* beta, void* y, int* incy) {
  const struct Scalar scalar = scalar_of(type);
  if ((long)*m * *n < GEMV_WORK || load(scalar, alpha) == 0) return 0;
  const int rows = lsame_(transpose, "N") ? *m : *n, columns = *m + *n - rows;
  update(scalar, rows, 1, columns, load(scalar, alpha), matrix(transpose, a, lda),
         blas_column(scalar, x, columns, *incx), load(scalar, beta),
         blas_column(scalar, y, rows, *incy));
  return 1;
}

int host_gemm_(char* type, char* transpose_a, char* transpose_b, int* m, int* n, int* k,
               void* alpha, void* a, int* lda, void* b, int* ldb, void* beta, void* c, int* ldc) {
  const struct Scalar scalar = scalar_of(type);
  if ((double)*m * *n * *k < GEMM_WORK || load(scalar, alpha) == 0) return 0;
  update(scalar, *m, *n, *k, load(scalar, alpha), matrix(transpose_a, a, lda),
         matrix(transpose_b, b, ldb), load(scalar, beta), matrix("N", c, ldc));
  return 1;
}

/// Computes a triangle of C = alpha A B' + beta C, where B' is the transpose of B, or its conjugate
/// transpose if C is Hermitian. With `transpose`, the product is A' B.
static int update_triangle(struct Scalar scalar, enum Shape shape, char* triangle, char* transpose,
                           int n, int k, Number alpha, void* a, int* lda, void* b, int* ldb,
                           Number beta, void* c, int* ldc) {
  if ((double)n * n * k < SYRK_WORK || alpha == 0) return 0;
  struct Matrix left = matrix(transpose, a, lda), right = matrix(transpose, b, ldb);
  struct Matrix upper = matrix("N", c, ldc);
  if (shape == UPPER_HERMITIAN) right = conjugated(right);
  if (!lsame_(triangle, "U")) {
    const struct Matrix first = left;
    left = right, right = first, upper = transposed(upper);
  }
  for (int j = 0; j < n; j += TILE) {
    const int width = min(TILE, n - j);
    const struct Matrix columns = transposed(submatrix(scalar, right, j, 0));
    if (j > 0)
      update(scalar, j, width, k, alpha, left, columns, beta, submatrix(scalar, upper, 0, j));
    update_tile(scalar, shape, width, width, k, alpha, submatrix(scalar, left, j, 0), columns, beta,
                submatrix(scalar, upper, j, j));
  }
  return 1;
}

int host_syrk_(char* type, char* triangle, char* transpose, int* n, int* k, void* alpha, void* a,
               int* lda, void* beta, void* c, int* ldc) {
  const struct Scalar scalar = scalar_of(type);
  return update_triangle(scalar, UPPER, triangle, transpose, *n, *k, load(scalar, alpha), a, lda, a,
                         lda, load(scalar, beta), c, ldc);
}

int host_herk_(char* type, char* triangle, char* transpose, int* n, int* k, void* alpha, void* a,
               int* lda, void* beta, void* c, int* ldc) {
  const struct Scalar scalar = scalar_of(type);
  return update_triangle(scalar, UPPER_HERMITIAN, triangle, transpose, *n, *k,
                         load_real(scalar, alpha), a, lda, a, lda, load_real(scalar, beta), c, ldc);
}

int host_syr2k_(char* type, char* triangle, char* transpose, int* n, int* k, void* alpha, void* a,
                int* lda, void* b, int* ldb, void* beta, void* c, int* ldc) {
  const struct Scalar scalar = scalar_of(type);
  const Number factor = load(scalar, alpha);
  return update_triangle(scalar, UPPER, triangle, transpose, *n, *k, factor, a, lda, b, ldb,
                         load(scalar, beta), c, ldc) &&
         update_triangle(scalar, UPPER, triangle, transpose, *n, *k, factor, b, ldb, a, lda, 1, c,
                         ldc);
}

int host_her2k_(char* type, char* triangle, char* transpose, int* n, int* k, void* alpha, void* a,
                int* lda, void* b, int* ldb, void* beta, void* c, int* ldc) {
  const struct Scalar scalar = scalar_of(type);
  const Number factor = load(scalar, alpha);
  return update_triangle(scalar, UPPER_HERMITIAN, triangle, transpose, *n, *k, factor, a, lda, b,
                         ldb, load_real(scalar, beta), c, ldc) &&
         update_triangle(scalar, UPPER_HERMITIAN, triangle, transpose, *n, *k,
                         __builtin_conj(factor), b, ldb, a, lda, 1, c, ldc);
}

typedef void Triangular(char* side, char* triangle, char* transpose, char* diagonal, int* m, int* n,
                        void* alpha, void* a, int* lda, void* b, int* ldb);

/// Solves A X = alpha B, or computes X = alpha A B, in the place of B. A is triangular, and may be
/// on the right instead. One half of X depends on one half of B only. `routine` does the two
/// triangles on A's diagonal, and the rectangle between them is a product.
static int halve(bool solves, Triangular* routine, struct Scalar scalar, char* side, char* triangle,
                 char* transpose, char* diagonal, int* m, int* n, void* alpha, void* a, int* lda,
                 void* b, int* ldb) {
  const bool is_left = lsame_(side, "L");
  const int size = is_left ? *m : *n, others = is_left ? *n : *m;
  const Number factor = load(scalar, alpha);
  if (size <= SMALL || (double)size * size * others < HALVING_WORK || factor == 0) return 0;
  struct Matrix system = matrix(transpose, a, lda), x = matrix("N", b, ldb);
  // Transposing X A = B brings it into the form A X = B.
  if (!is_left) system = transposed(system), x = transposed(x);
  const bool is_lower = lsame_(triangle, "L") == (lsame_(transpose, "N") == is_left);
  int alone = size / 2, coupled = size - alone;
  const int alone_at = is_lower ? 0 : coupled, coupled_at = is_lower ? alone : 0;
  const struct Matrix rectangle = submatrix(scalar, system, coupled_at, alone_at);
  const struct Matrix from = submatrix(scalar, x, alone_at, 0);
  const struct Matrix to = submatrix(scalar, x, coupled_at, 0);
#define HALF(half, scale)                                                                       \
  routine(side, triangle, transpose, diagonal, is_left ? &half : m, is_left ? n : &half, scale, \
          at(scalar, system, half##_at, half##_at), lda, at(scalar, x, half##_at, 0), ldb)
  if (solves) {
    Number one;
    store(scalar, &one, 1);
    HALF(alone, alpha);
    update(scalar, coupled, others, alone, -1, rectangle, from, factor, to);
    HALF(coupled, &one);
  } else {
    HALF(coupled, alpha);
    update(scalar, coupled, others, alone, factor, rectangle, from, 1, to);
    HALF(alone, alpha);
  }
  return 1;
}

/// Expands to the routine of this name for `type`.
#define ROUTINE(name)                    \
  (*type == 's'   ? (Triangular*)s##name \
   : *type == 'd' ? (Triangular*)d##name \
   : *type == 'c' ? (Triangular*)c##name \
                  : (Triangular*)z##name)

int host_trsm_(char* type, char* side, char* triangle, char* transpose, char* diagonal, int* m,
               int* n, void* alpha, void* a, int* lda, void* b, int* ldb) {
  return halve(true, ROUTINE(trsm_), scalar_of(type), side, triangle, transpose, diagonal, m, n,
               alpha, a, lda, b, ldb);
}

int host_trmm_(char* type, char* side, char* triangle, char* transpose, char* diagonal, int* m,
               int* n, void* alpha, void* a, int* lda, void* b, int* ldb) {
  return halve(false, ROUTINE(trmm_), scalar_of(type), side, triangle, transpose, diagonal, m, n,
               alpha, a, lda, b, ldb);
}

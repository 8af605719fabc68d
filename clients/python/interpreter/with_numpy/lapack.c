// SPDX-License-Identifier: Apache-2.0
// Moves most of the work of numpy.linalg to the host's product. numpy brings LAPACK and a slow BLAS
// translated from Fortran, and always calls them for doubles. The linker sends calls of NAME to
// __wrap_NAME, and calls of __real_NAME to numpy's NAME.
#include <ctype.h>
#include <vcp_matrix.h>

#include "products.h"

static const struct Scalar REAL = {sizeof(double), 1}, COMPLEX = {sizeof(double), 2};

// Recursive routines leave problems of this size to numpy's code.
enum { SMALL = 8 };

static bool is(const char* option, char letter) { return toupper(*option) == letter; }

static struct Matrix matrix(const char* transpose, const double* start, const int* leading) {
  const int how = is(transpose, 'N')   ? VCP_NO_TRANS
                  : is(transpose, 'T') ? VCP_TRANS
                                       : VCP_CONJ_TRANS;
  return blas_matrix(VCP_COL_MAJOR, how, start, *leading);
}

static double* at(struct Matrix a, int row, int column) {
  return (double*)submatrix(REAL, a, row, column).start;
}

typedef int Gemm(char* transpose_a, char* transpose_b, int* m, int* n, int* k, double* alpha,
                 double* a, int* lda, double* b, int* ldb, double* beta, double* c, int* ldc);
typedef int Syrk(char* triangle, char* transpose, int* n, int* k, double* alpha, double* a,
                 int* lda, double* beta, double* c, int* ldc);
typedef int Trsm(char* side, char* triangle, char* transpose, char* diagonal, int* m, int* n,
                 double* alpha, double* a, int* lda, double* b, int* ldb);
Gemm __real_zgemm_;
Syrk __real_dsyrk_;
Trsm __real_dtrsm_;
int dgetf2_(int* m, int* n, double* a, int* lda, int* pivots, int* info);
int dlaswp_(int* n, double* a, int* lda, int* first, int* last, int* pivots, int* increment);

int __wrap_dgemm_(char* transpose_a, char* transpose_b, int* m, int* n, int* k, double* alpha,
                  double* a, int* lda, double* b, int* ldb, double* beta, double* c, int* ldc) {
  multiply(REAL, *m, *n, *k, *alpha, matrix(transpose_a, a, lda), matrix(transpose_b, b, ldb),
           *beta, matrix("N", c, ldc));
  return 0;
}

int __wrap_zgemm_(char* transpose_a, char* transpose_b, int* m, int* n, int* k, double* alpha,
                  double* a, int* lda, double* b, int* ldb, double* beta, double* c, int* ldc) {
  if (alpha[1] != 0 || beta[1] != 0) {
    return __real_zgemm_(transpose_a, transpose_b, m, n, k, alpha, a, lda, b, ldb, beta, c, ldc);
  }
  multiply(COMPLEX, *m, *n, *k, *alpha, matrix(transpose_a, a, lda), matrix(transpose_b, b, ldb),
           *beta, matrix("N", c, ldc));
  return 0;
}

int __wrap_dgemv_(char* transpose, int* m, int* n, double* alpha, double* a, int* lda, double* x,
                  int* incx, double* beta, double* y, int* incy) {
  const int rows = is(transpose, 'N') ? *m : *n, columns = *m + *n - rows;
  if (rows == 0 || columns == 0) return 0;  // BLAS leaves y unchanged.
  multiply(REAL, rows, 1, columns, *alpha, matrix(transpose, a, lda),
           blas_column(REAL, x, columns, *incx), *beta, blas_column(REAL, y, rows, *incy));
  return 0;
}

/// Updates a triangle of C with A A^T: two smaller triangles, and the rectangle between them.
int __wrap_dsyrk_(char* triangle, char* transpose, int* n, int* k, double* alpha, double* a,
                  int* lda, double* beta, double* c, int* ldc) {
  if (*n <= SMALL) return __real_dsyrk_(triangle, transpose, n, k, alpha, a, lda, beta, c, ldc);
  int first = *n / 2, second = *n - first;
  const struct Matrix factor = matrix(transpose, a, lda);
  const struct Matrix upper = matrix(is(triangle, 'U') ? "N" : "T", c, ldc);
  __wrap_dsyrk_(triangle, transpose, &first, k, alpha, a, lda, beta, c, ldc);
  multiply(REAL, first, second, *k, *alpha, factor, transposed(submatrix(REAL, factor, first, 0)),
           *beta, submatrix(REAL, upper, 0, first));
  return __wrap_dsyrk_(triangle, transpose, &second, k, alpha, at(factor, first, 0), lda, beta,
                       at(upper, first, first), ldc);
}

/// Solves A X = alpha B or X A = alpha B for a triangular A: solves for one half of X, subtracts
/// its share from the other half of B, and solves for that half.
int __wrap_dtrsm_(char* side, char* triangle, char* transpose, char* diagonal, int* m, int* n,
                  double* alpha, double* a, int* lda, double* b, int* ldb) {
  const bool is_left = is(side, 'L');
  int size = is_left ? *m : *n, others = is_left ? *n : *m;
  if (size <= SMALL)
    return __real_dtrsm_(side, triangle, transpose, diagonal, m, n, alpha, a, lda, b, ldb);
  // Transposing X A = B brings it into the form A X = B.
  const bool is_transposed = is(transpose, 'N') != is_left;
  const struct Matrix system = matrix(is_transposed ? "T" : "N", a, lda);
  const struct Matrix x = matrix(is_left ? "N" : "T", b, ldb);
  const bool is_lower = is(triangle, 'L') != is_transposed;
  int early = size / 2, late = size - early;
  const int early_at = is_lower ? 0 : late, late_at = is_lower ? early : 0;
  __wrap_dtrsm_(side, triangle, transpose, diagonal, is_left ? &early : m, is_left ? n : &early,
                alpha, at(system, early_at, early_at), lda, at(x, early_at, 0), ldb);
  multiply(REAL, late, others, early, -1, submatrix(REAL, system, late_at, early_at),
           submatrix(REAL, x, early_at, 0), *alpha, submatrix(REAL, x, late_at, 0));
  return __wrap_dtrsm_(side, triangle, transpose, diagonal, is_left ? &late : m,
                       is_left ? n : &late, &(double){1}, at(system, late_at, late_at), lda,
                       at(x, late_at, 0), ldb);
}

/// Computes an LU factorisation by halves of the columns (Toledo, SIAM J. Matrix Anal. Appl. 18,
/// 1997).
int __wrap_dgetrf_(int* m, int* n, double* a, int* lda, int* pivots, int* info) {
  if (*n <= SMALL || *m < *n) return dgetf2_(m, n, a, lda, pivots, info);
  const struct Matrix whole = matrix("N", a, lda);
  int left = *n / 2, right = *n - left, below = *m - left, one = 1, right_info = 0;
  __wrap_dgetrf_(m, &left, a, lda, pivots, info);
  dlaswp_(&right, at(whole, 0, left), lda, &one, &left, pivots, &one);
  __wrap_dtrsm_("L", "L", "N", "U", &left, &right, &(double){1}, a, lda, at(whole, 0, left), lda);
  multiply(REAL, below, right, left, -1, submatrix(REAL, whole, left, 0),
           submatrix(REAL, whole, 0, left), 1, submatrix(REAL, whole, left, left));
  __wrap_dgetrf_(&below, &right, at(whole, left, left), lda, pivots + left, &right_info);
  if (*info == 0 && right_info > 0) *info = left + right_info;
  for (int i = left; i < *n; ++i) pivots[i] += left;
  return dlaswp_(&left, a, lda, &(int){left + 1}, n, pivots, &one);
}

// SPDX-License-Identifier: Apache-2.0
// Matrix products for programs that run on Ambient VCP. The host computes them at native speed,
// with the same bits on every processor. This header needs no library, and works in C and C++.
#ifndef VCP_MATRIX_H
#define VCP_MATRIX_H

#ifdef __cplusplus
extern "C" {
#endif

/// Computes C = alpha A B + beta C, where A is m x k, B is k x n and C is m x n. The elements are
/// floats if `bits` is 32 and doubles if it is 64. Element (i, j) of A is
/// a[i * a_row_stride + j * a_column_stride], so swapping the strides transposes a matrix. Strides
/// may be negative, and those of A and B may be zero.
///
/// Each element of C is computed as follows, with alpha and beta rounded to the elements' type:
///
///     sum = +0
///     if (alpha != 0) for (p = 0; p < k; ++p) sum = fma(A(i, p), B(p, j), sum)
///     C(i, j) = beta == 0 ? alpha * sum : fma(alpha, sum, beta * C(i, j))
///
/// Traps if a size is negative, if a matrix is misaligned or outside the memory, or if C overlaps
/// A, B or itself.
__attribute__((import_module("vcp"), import_name("matrix_product"))) void vcp_matrix_product(
    int bits, int m, int n, int k, double alpha, const void* a, int a_row_stride,
    int a_column_stride, const void* b, int b_row_stride, int b_column_stride, double beta, void* c,
    int c_row_stride, int c_column_stride);

/// The values of CBLAS's constants, so that CblasRowMajor, CblasTrans and the others work too.
enum {
  VCP_ROW_MAJOR = 101,
  VCP_COL_MAJOR = 102,
  VCP_NO_TRANS = 111,
  VCP_TRANS = 112,
  VCP_CONJ_TRANS = 113
};

// A trap's message names the function that trapped, and so these functions name the cause.
#define VCP_TRAP(name) \
  __attribute__((noinline, noreturn, unused)) static void name(void) { __builtin_trap(); }
VCP_TRAP(vcp_blas_unknown_layout_or_transpose)
VCP_TRAP(vcp_blas_lda_too_small)
VCP_TRAP(vcp_blas_ldb_too_small)
VCP_TRAP(vcp_blas_ldc_too_small)
VCP_TRAP(vcp_blas_null_pointer)
#undef VCP_TRAP

struct vcp_strides {
  int row, column;
};

/// Returns the strides of a BLAS matrix that has this many rows and columns after `transpose`.
/// Calls `too_small` if its leading dimension cannot hold a row or a column.
static inline struct vcp_strides vcp_blas_strides(int layout, int transpose, int rows, int columns,
                                                  int leading, void (*too_small)(void)) {
  const int by_rows = (layout == VCP_ROW_MAJOR) == (transpose == VCP_NO_TRANS);
  const struct vcp_strides strides = {by_rows ? leading : 1, by_rows ? 1 : leading};
  if (layout < VCP_ROW_MAJOR || layout > VCP_COL_MAJOR || transpose < VCP_NO_TRANS ||
      transpose > VCP_CONJ_TRANS) {
    vcp_blas_unknown_layout_or_transpose();
  }
  if (leading < (by_rows ? columns : rows)) too_small();
  return strides;
}

/// Implements vcp_sgemm and vcp_dgemm.
static inline void vcp_blas_gemm(int bits, int layout, int transpose_a, int transpose_b, int m,
                                 int n, int k, double alpha, const void* a, int lda, const void* b,
                                 int ldb, double beta, void* c, int ldc) {
  const struct vcp_strides sa =
      vcp_blas_strides(layout, transpose_a, m, k, lda, vcp_blas_lda_too_small);
  const struct vcp_strides sb =
      vcp_blas_strides(layout, transpose_b, k, n, ldb, vcp_blas_ldb_too_small);
  const struct vcp_strides sc =
      vcp_blas_strides(layout, VCP_NO_TRANS, m, n, ldc, vcp_blas_ldc_too_small);
  // The address 0 is valid in WebAssembly, so the result of a failed malloc would go unnoticed.
  if (m > 0 && n > 0 && (!c || (k > 0 && alpha != 0 && (!a || !b)))) vcp_blas_null_pointer();
  vcp_matrix_product(bits, m, n, k, alpha, a, sa.row, sa.column, b, sb.row, sb.column, beta, c,
                     sc.row, sc.column);
}

/// Implements vcp_sgemv and vcp_dgemv.
static inline void vcp_blas_gemv(int bits, int layout, int transpose, int m, int n, double alpha,
                                 const void* a, int lda, const void* x, int incx, double beta,
                                 void* y, int incy) {
  const int rows = transpose == VCP_NO_TRANS ? m : n;
  const int columns = transpose == VCP_NO_TRANS ? n : m;
  const struct vcp_strides sa =
      vcp_blas_strides(layout, transpose, rows, columns, lda, vcp_blas_lda_too_small);
  if (m == 0 || n == 0) return;  // BLAS leaves y unchanged.
  if (!y || (alpha != 0 && (!a || !x))) vcp_blas_null_pointer();
  // In BLAS, a vector with a negative increment begins at its highest address.
  if (incx < 0) x = (const char*)x - (long long)(columns - 1) * incx * (bits / 8);
  if (incy < 0) y = (char*)y - (long long)(rows - 1) * incy * (bits / 8);
  vcp_matrix_product(bits, rows, 1, columns, alpha, a, sa.row, sa.column, x, incx, 1, beta, y, incy,
                     1);
}

/// Computes C = alpha op(A) op(B) + beta C, as cblas_sgemm does.
static inline void vcp_sgemm(int layout, int transpose_a, int transpose_b, int m, int n, int k,
                             float alpha, const float* a, int lda, const float* b, int ldb,
                             float beta, float* c, int ldc) {
  vcp_blas_gemm(32, layout, transpose_a, transpose_b, m, n, k, alpha, a, lda, b, ldb, beta, c, ldc);
}

/// Computes C = alpha op(A) op(B) + beta C, as cblas_dgemm does.
static inline void vcp_dgemm(int layout, int transpose_a, int transpose_b, int m, int n, int k,
                             double alpha, const double* a, int lda, const double* b, int ldb,
                             double beta, double* c, int ldc) {
  vcp_blas_gemm(64, layout, transpose_a, transpose_b, m, n, k, alpha, a, lda, b, ldb, beta, c, ldc);
}

/// Computes y = alpha op(A) x + beta y, where A is m x n, as cblas_sgemv does.
static inline void vcp_sgemv(int layout, int transpose, int m, int n, float alpha, const float* a,
                             int lda, const float* x, int incx, float beta, float* y, int incy) {
  vcp_blas_gemv(32, layout, transpose, m, n, alpha, a, lda, x, incx, beta, y, incy);
}

/// Computes y = alpha op(A) x + beta y, where A is m x n, as cblas_dgemv does.
static inline void vcp_dgemv(int layout, int transpose, int m, int n, double alpha, const double* a,
                             int lda, const double* x, int incx, double beta, double* y, int incy) {
  vcp_blas_gemv(64, layout, transpose, m, n, alpha, a, lda, x, incx, beta, y, incy);
}

#ifdef __cplusplus
}
#endif

#endif

// SPDX-License-Identifier: Apache-2.0
// Compares the CBLAS-style wrappers with BLAS's definitions, on integers so that all sums are
// exact. With an argument, makes that mistake instead.
#include <stdio.h>
#include <string.h>
#include <vcp_matrix.h>

enum { M = 3, N = 4, K = 5, LD = 7, SIZE = LD * LD };

static double a[SIZE], b[SIZE], c[SIZE], expected[SIZE];
static float fa[SIZE], fb[SIZE], fc[SIZE];

static void fill(void) {
  for (int i = 0; i < SIZE; ++i) {
    fa[i] = a[i] = i * 7 % 11;
    fb[i] = b[i] = i * 5 % 13;
    fc[i] = c[i] = expected[i] = i;
  }
}

/// Returns how many of the two results, in floats and in doubles, are as expected.
static int agreeing(void) {
  int floats = 1, doubles = 1;
  for (int i = 0; i < SIZE; ++i) {
    floats &= fc[i] == expected[i];
    doubles &= c[i] == expected[i];
  }
  return floats + doubles;
}

static int element(int layout, int transpose, int i, int j) {
  if (transpose == VCP_TRANS) return element(layout, VCP_NO_TRANS, j, i);
  return layout == VCP_ROW_MAJOR ? i * LD + j : j * LD + i;
}

static int entry(int length, int increment, int i) {
  return (increment < 0 ? i + 1 - length : i) * increment;
}

static int gemm(int layout, int ta, int tb) {
  fill();
  for (int i = 0; i < M * N; ++i) {
    double* sum = &expected[element(layout, VCP_NO_TRANS, i / N, i % N)];
    *sum *= 3;
    for (int p = 0; p < K; ++p) {
      *sum += 2 * a[element(layout, ta, i / N, p)] * b[element(layout, tb, p, i % N)];
    }
  }
  vcp_sgemm(layout, ta, tb, M, N, K, 2, fa, LD, fb, LD, 3, fc, LD);
  vcp_dgemm(layout, ta, tb, M, N, K, 2, a, LD, b, LD, 3, c, LD);
  return agreeing();
}

static int gemv(int layout, int ta, int incx, int incy) {
  const int rows = ta == VCP_TRANS ? N : M, columns = M + N - rows;
  fill();
  for (int i = 0; i < rows; ++i) {
    double* sum = &expected[entry(rows, incy, i)];
    *sum *= 3;
    for (int j = 0; j < columns; ++j) {
      *sum += 2 * a[element(layout, ta, i, j)] * b[entry(columns, incx, j)];
    }
  }
  vcp_sgemv(layout, ta, M, N, 2, fa, LD, fb, incx, 3, fc, incy);
  vcp_dgemv(layout, ta, M, N, 2, a, LD, b, incx, 3, c, incy);
  return agreeing();
}

int main(int argc, char** argv) {
  if (argc > 1) {
    const int transpose = strcmp(argv[1], "transpose") == 0 ? 'N' : VCP_NO_TRANS;
    const int lda = strcmp(argv[1], "leading") == 0 ? 1 : 2;
    double* const c = strcmp(argv[1], "null") == 0 ? NULL : a;
    vcp_dgemm(VCP_ROW_MAJOR, transpose, VCP_NO_TRANS, 2, 2, 2, 1, a, lda, b, 2, 0, c, 2);
    return 0;
  }
  int count = 0;
  for (int layout = VCP_ROW_MAJOR; layout <= VCP_COL_MAJOR; ++layout) {
    for (int ta = VCP_NO_TRANS; ta <= VCP_TRANS; ++ta) {
      count += gemm(layout, ta, VCP_NO_TRANS) + gemm(layout, ta, VCP_TRANS);
      count += gemv(layout, ta, 1, 1) + gemv(layout, ta, 2, -3);
      count += gemv(layout, ta, -2, 3) + gemv(layout, ta, -1, -1);
    }
  }
  printf("%d products agree\n", count);
}

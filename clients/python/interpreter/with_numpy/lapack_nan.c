// SPDX-License-Identifier: Apache-2.0
// numpy's own LAPACK is from 2010, and treats NaNs differently from the one in its wheels. These
// wrappers close the gap. `parts` is 2 for complex numbers and 1 for real ones.
#include <math.h>
#include <stdbool.h>

/// Returns the position of the largest element, from 1. The original would go on from a NaN to a
/// later zero, and so make the determinant 0.
static int pivot(int parts, int count, const double* x, int increment) {
  int best = count > 0 && increment > 0;
  double largest = -1;
  for (int i = 0; best && i < count; ++i, x += (long)increment * parts) {
    const double size = parts == 1 ? fabs(x[0]) : fabs(x[0]) + fabs(x[1]);
    if (size <= largest) continue;
    if (isnan(size)) return i + 1;
    largest = size;
    best = i + 1;
  }
  return best;
}

int __wrap_idamax_(int* count, double* x, int* increment) {
  return pivot(1, *count, x, *increment);
}

int __wrap_izamax_(int* count, double* x, int* increment) {
  return pivot(2, *count, x, *increment);
}

/// Returns whether a matrix has a NaN, and if so sets `info` to an error. A `work_size` of -1 only
/// asks for the size of the workspace, and the matrix is not filled in yet.
static bool refuses(int parts, int rows, int columns, const double* a, int leading, int work_size,
                    int* info) {
  for (long j = 0; work_size != -1 && j < columns; ++j) {
    for (long i = 0; i < (long)rows * parts; ++i) {
      if (!isnan(a[j * leading * parts + i])) continue;
      *info = 1;
      return true;
    }
  }
  return false;
}

int __real_dgesdd_(char*, int*, int*, double*, int*, double*, double*, int*, double*, int*, double*,
                   int*, int*, int*);
int __wrap_dgesdd_(char* job, int* m, int* n, double* a, int* lda, double* s, double* u, int* ldu,
                   double* vt, int* ldvt, double* work, int* lwork, int* iwork, int* info) {
  if (refuses(1, *m, *n, a, *lda, *lwork, info)) return 0;
  return __real_dgesdd_(job, m, n, a, lda, s, u, ldu, vt, ldvt, work, lwork, iwork, info);
}

int __real_zgesdd_(char*, int*, int*, double*, int*, double*, double*, int*, double*, int*, double*,
                   int*, double*, int*, int*);
int __wrap_zgesdd_(char* job, int* m, int* n, double* a, int* lda, double* s, double* u, int* ldu,
                   double* vt, int* ldvt, double* work, int* lwork, double* rwork, int* iwork,
                   int* info) {
  if (refuses(2, *m, *n, a, *lda, *lwork, info)) return 0;
  return __real_zgesdd_(job, m, n, a, lda, s, u, ldu, vt, ldvt, work, lwork, rwork, iwork, info);
}

int __real_dgelsd_(int*, int*, int*, double*, int*, double*, int*, double*, double*, int*, double*,
                   int*, int*, int*);
int __wrap_dgelsd_(int* m, int* n, int* nrhs, double* a, int* lda, double* b, int* ldb, double* s,
                   double* rcond, int* rank, double* work, int* lwork, int* iwork, int* info) {
  if (refuses(1, *m, *n, a, *lda, *lwork, info)) return 0;
  return __real_dgelsd_(m, n, nrhs, a, lda, b, ldb, s, rcond, rank, work, lwork, iwork, info);
}

int __real_zgelsd_(int*, int*, int*, double*, int*, double*, int*, double*, double*, int*, double*,
                   int*, double*, int*, int*);
int __wrap_zgelsd_(int* m, int* n, int* nrhs, double* a, int* lda, double* b, int* ldb, double* s,
                   double* rcond, int* rank, double* work, int* lwork, double* rwork, int* iwork,
                   int* info) {
  if (refuses(2, *m, *n, a, *lda, *lwork, info)) return 0;
  return __real_zgelsd_(m, n, nrhs, a, lda, b, ldb, s, rcond, rank, work, lwork, rwork, iwork,
                        info);
}

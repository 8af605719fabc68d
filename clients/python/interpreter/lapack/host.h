// SPDX-License-Identifier: Apache-2.0
// The BLAS routines call these after checking their arguments. `type` is the first letter of the
// routine's name. Each returns 1 if the host has done the work, and 0 if the routine must do it.
#ifndef VCP_LAPACK_HOST_H
#define VCP_LAPACK_HOST_H

typedef int HostRankK(char* type, char* triangle, char* transpose, int* n, int* k, void* alpha,
                      void* a, int* lda, void* beta, void* c, int* ldc);
typedef int HostRank2K(char* type, char* triangle, char* transpose, int* n, int* k, void* alpha,
                       void* a, int* lda, void* b, int* ldb, void* beta, void* c, int* ldc);
typedef int HostTriangular(char* type, char* side, char* triangle, char* transpose, char* diagonal,
                           int* m, int* n, void* alpha, void* a, int* lda, void* b, int* ldb);

int host_gemv_(char* type, char* transpose, int* m, int* n, void* alpha, void* a, int* lda, void* x,
               int* incx, void* beta, void* y, int* incy);
int host_gemm_(char* type, char* transpose_a, char* transpose_b, int* m, int* n, int* k,
               void* alpha, void* a, int* lda, void* b, int* ldb, void* beta, void* c, int* ldc);
HostRankK host_syrk_, host_herk_;
HostRank2K host_syr2k_, host_her2k_;
HostTriangular host_trsm_, host_trmm_;

#endif

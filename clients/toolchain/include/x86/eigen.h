// SPDX-License-Identifier: Apache-2.0
// Makes Eigen choose what it chooses for GCC 12 on x86-64, which decides the order of its sums.
//
// <complex> includes this file outside its guard. Eigen includes <complex> after it has identified
// the platform and before any of its code, so this also works for a project's own copy of Eigen.
#if defined(EIGEN_ARCH_i386_OR_x86_64) && !EIGEN_ARCH_i386_OR_x86_64

// Without cpuid, products are divided into blocks for Eigen's default sizes of x86's caches.
#undef EIGEN_ARCH_i386_OR_x86_64
#define EIGEN_ARCH_i386_OR_x86_64 1
#undef EIGEN_NO_CPUID
#define EIGEN_NO_CPUID

// clang calls itself GCC 4.2, whose faults Eigen would avoid with x86 assembly.
#undef EIGEN_COMP_GNUC
#define EIGEN_COMP_GNUC 122

// With C++11, Eigen trusts std::log1p and its relatives only on x86.
#if __cplusplus == 201103L && EIGEN_MAX_CPP_VER >= 11
#undef EIGEN_HAS_CXX11_MATH
#define EIGEN_HAS_CXX11_MATH 1
#endif

// Eigen does not align matrices of a fixed size on unknown processors. It leaves the first of
// these macros undefined if the program has chosen an alignment.
#if EIGEN_GCC_AND_ARCH_DOESNT_WANT_STACK_ALIGNMENT && EIGEN_IDEAL_MAX_ALIGN_BYTES && \
    EIGEN_MAX_ALIGN_BYTES
#undef EIGEN_MAX_STATIC_ALIGN_BYTES
#if EIGEN_MAX_ALIGN_BYTES < EIGEN_IDEAL_MAX_ALIGN_BYTES
#define EIGEN_MAX_STATIC_ALIGN_BYTES EIGEN_MAX_ALIGN_BYTES
#else
#define EIGEN_MAX_STATIC_ALIGN_BYTES EIGEN_IDEAL_MAX_ALIGN_BYTES
#endif
#undef EIGEN_ALIGN_MAX
#define EIGEN_ALIGN_MAX EIGEN_ALIGN_TO_BOUNDARY(EIGEN_MAX_STATIC_ALIGN_BYTES)
#endif

#endif

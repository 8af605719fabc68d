// SPDX-License-Identifier: Apache-2.0
// The functions of OpenMP for a program whose directives are ignored, so that it has one thread.
#pragma once
#include <time.h>

__BEGIN_DECLS
void __vcp_trap(const char* const* parts);
__END_DECLS

typedef int omp_lock_t;

static __inline__ void omp_set_num_threads(int count) {
  // A program that divides its work by this number would do only a part of it.
  const char* const message[] = {"the program called omp_set_num_threads; run it with one thread",
                                 0};
  if (count > 1) __vcp_trap(message);
}

static __inline__ int omp_get_thread_num(void) { return 0; }
static __inline__ int omp_get_num_threads(void) { return 1; }
static __inline__ int omp_get_max_threads(void) { return 1; }
static __inline__ int omp_get_num_procs(void) { return 1; }
static __inline__ int omp_in_parallel(void) { return 0; }
static __inline__ void omp_set_dynamic(int enabled) {}
static __inline__ void omp_set_nested(int enabled) {}
static __inline__ void omp_init_lock(omp_lock_t* lock) {}
static __inline__ void omp_destroy_lock(omp_lock_t* lock) {}
static __inline__ void omp_set_lock(omp_lock_t* lock) {}
static __inline__ void omp_unset_lock(omp_lock_t* lock) {}
static __inline__ double omp_get_wtime(void) { return (double)clock() / CLOCKS_PER_SEC; }

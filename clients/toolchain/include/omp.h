// SPDX-License-Identifier: Apache-2.0
// The functions of OpenMP, with the sizes and constants that they have with GCC. See ../openmp.
#pragma once
#include <stddef.h>

typedef int omp_lock_t;
typedef struct {
  int __depth, __thread_num;
  void* __task;
} omp_nest_lock_t;
typedef void* omp_depend_t;

__extension__ typedef enum omp_sched_t {
  omp_sched_static = 1,
  omp_sched_dynamic,
  omp_sched_guided,
  omp_sched_auto,
  omp_sched_monotonic = 0x80000000U
} omp_sched_t;

typedef enum omp_proc_bind_t {
  omp_proc_bind_false,
  omp_proc_bind_true,
  omp_proc_bind_master,
  omp_proc_bind_close,
  omp_proc_bind_spread,
  omp_proc_bind_primary = omp_proc_bind_master
} omp_proc_bind_t;

typedef enum omp_sync_hint_t {
  omp_sync_hint_none = 0,
  omp_sync_hint_uncontended = 1,
  omp_sync_hint_contended = 2,
  omp_sync_hint_nonspeculative = 4,
  omp_sync_hint_speculative = 8,
  omp_lock_hint_none = 0,
  omp_lock_hint_uncontended = 1,
  omp_lock_hint_contended = 2,
  omp_lock_hint_nonspeculative = 4,
  omp_lock_hint_speculative = 8
} omp_sync_hint_t;
typedef omp_sync_hint_t omp_lock_hint_t;

#ifdef __cplusplus
#define __OMP_FUNCTION extern "C" __attribute__((__nothrow__))
#else
#define __OMP_FUNCTION
#endif

// The running team.
__OMP_FUNCTION int omp_get_thread_num(void);
__OMP_FUNCTION int omp_get_num_threads(void);
__OMP_FUNCTION int omp_get_level(void);
__OMP_FUNCTION int omp_get_active_level(void);
__OMP_FUNCTION int omp_in_parallel(void);
__OMP_FUNCTION int omp_get_team_size(int);
__OMP_FUNCTION int omp_get_ancestor_thread_num(int);

// Settings.
__OMP_FUNCTION int omp_get_max_threads(void);
__OMP_FUNCTION void omp_set_num_threads(int);
__OMP_FUNCTION int omp_get_thread_limit(void);
__OMP_FUNCTION void omp_set_dynamic(int);
__OMP_FUNCTION int omp_get_dynamic(void);
__OMP_FUNCTION void omp_set_default_device(int);
__OMP_FUNCTION int omp_get_default_device(void);
__OMP_FUNCTION int omp_in_final(void);
__OMP_FUNCTION int omp_get_max_active_levels(void);
__OMP_FUNCTION int omp_get_supported_active_levels(void);
__OMP_FUNCTION void omp_set_nested(int);
__OMP_FUNCTION void omp_set_schedule(omp_sched_t, int);
__OMP_FUNCTION void omp_get_schedule(omp_sched_t*, int*);
__OMP_FUNCTION void omp_set_max_active_levels(int);
__OMP_FUNCTION int omp_get_nested(void);

// Locks.
__OMP_FUNCTION void omp_init_lock(omp_lock_t*);
__OMP_FUNCTION void omp_init_lock_with_hint(omp_lock_t*, omp_lock_hint_t);
__OMP_FUNCTION void omp_destroy_lock(omp_lock_t*);
__OMP_FUNCTION int omp_test_lock(omp_lock_t*);
__OMP_FUNCTION void omp_unset_lock(omp_lock_t*);
__OMP_FUNCTION void omp_set_lock(omp_lock_t*);
__OMP_FUNCTION void omp_init_nest_lock(omp_nest_lock_t*);
__OMP_FUNCTION void omp_init_nest_lock_with_hint(omp_nest_lock_t*, omp_lock_hint_t);
__OMP_FUNCTION void omp_destroy_nest_lock(omp_nest_lock_t*);
__OMP_FUNCTION void omp_unset_nest_lock(omp_nest_lock_t*);
__OMP_FUNCTION int omp_test_nest_lock(omp_nest_lock_t*);
__OMP_FUNCTION void omp_set_nest_lock(omp_nest_lock_t*);

// The machine.
__OMP_FUNCTION double omp_get_wtime(void);
__OMP_FUNCTION double omp_get_wtick(void);
__OMP_FUNCTION int omp_get_num_procs(void);
__OMP_FUNCTION int omp_get_max_task_priority(void);
__OMP_FUNCTION omp_proc_bind_t omp_get_proc_bind(void);
__OMP_FUNCTION int omp_get_num_places(void);
__OMP_FUNCTION int omp_get_place_num(void);
__OMP_FUNCTION int omp_get_place_num_procs(int);
__OMP_FUNCTION void omp_get_place_proc_ids(int, int*);
__OMP_FUNCTION int omp_get_partition_num_places(void);
__OMP_FUNCTION void omp_get_partition_place_nums(int*);
__OMP_FUNCTION int omp_get_cancellation(void);
__OMP_FUNCTION int omp_get_num_devices(void);
__OMP_FUNCTION int omp_get_device_num(void);
__OMP_FUNCTION int omp_get_initial_device(void);
__OMP_FUNCTION int omp_is_initial_device(void);
__OMP_FUNCTION int omp_get_num_teams(void);
__OMP_FUNCTION int omp_get_team_num(void);
__OMP_FUNCTION void* omp_target_alloc(size_t, int);
__OMP_FUNCTION void omp_target_free(void*, int);
__OMP_FUNCTION int omp_target_is_present(const void*, int);
__OMP_FUNCTION int omp_target_memcpy(void*, const void*, size_t, size_t, size_t, int, int);

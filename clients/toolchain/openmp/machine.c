// SPDX-License-Identifier: Apache-2.0
// The machine as OpenMP sees it: one processor, one kind of memory, and no other device.
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "team.h"

double omp_get_wtime(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec + now.tv_nsec / 1e9;
}

double omp_get_wtick(void) { return 1e-9; }
int omp_get_num_procs(void) { return 1; }
int omp_get_max_task_priority(void) { return 0; }
int __kmpc_global_thread_num(const void* location) { return 0; }

// Threads are not bound to places.
void __kmpc_push_proc_bind(CALLER, int policy) {}
omp_proc_bind_t omp_get_proc_bind(void) { return omp_proc_bind_false; }
int omp_get_num_places(void) { return 0; }
int omp_get_place_num(void) { return -1; }
int omp_get_place_num_procs(int place) { return 0; }
void omp_get_place_proc_ids(int place, int* ids) {}
int omp_get_partition_num_places(void) { return 0; }
void omp_get_partition_place_nums(int* places) {}

// Cancellation is off, as it is by default on Linux.
int omp_get_cancellation(void) { return false; }
int __kmpc_cancel(CALLER, int construct) { return false; }
int __kmpc_cancellationpoint(CALLER, int construct) { return false; }

// Target regions run on the host, in a league of one team.
int omp_get_num_devices(void) { return 0; }
int omp_get_device_num(void) { return 0; }
int omp_get_initial_device(void) { return 0; }
int omp_is_initial_device(void) { return true; }
int omp_get_num_teams(void) { return 1; }
int omp_get_team_num(void) { return 0; }

static int next_thread_limit;

void __kmpc_set_thread_limit(CALLER, int limit) {
  if (limit > 0) __vcp_omp_self()->settings.thread_limit = limit;
}

void __kmpc_push_num_teams(CALLER, int teams, int thread_limit) {
  if (teams > 1) WARN_ONCE("an OpenMP teams region has one team, although it asked for more");
  next_thread_limit = thread_limit;
}

void __vcp_omp_fork_teams(void* largest_team, int count, void (*body)(void*), ...) {
  const Settings outer = __vcp_omp_self()->settings;
  __kmpc_set_thread_limit(NULL, 0, next_thread_limit);
  next_thread_limit = 0;
  va_list values;
  va_start(values, body);
  body(values);
  va_end(values);
  __vcp_omp_self()->settings = outer;
}

void* omp_target_alloc(size_t size, int device) { return malloc(size); }
void omp_target_free(void* block, int device) { free(block); }
int omp_target_is_present(const void* block, int device) { return true; }

int omp_target_memcpy(void* to, const void* from, size_t size, size_t to_offset, size_t from_offset,
                      int to_device, int from_device) {
  memcpy((char*)to + to_offset, (const char*)from + from_offset, size);
  return 0;
}

void* __kmpc_alloc(int thread_id, size_t size, void* allocator) { return malloc(size); }
void __kmpc_free(int thread_id, void* block, void* allocator) { free(block); }

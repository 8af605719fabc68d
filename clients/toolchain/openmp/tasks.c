// SPDX-License-Identifier: Apache-2.0
// Tasks. Each runs as soon as it is created, which satisfies all dependences.
#include <stdlib.h>
#include <string.h>

#include "team.h"

enum { IS_FINAL = 2, HAS_DESTRUCTOR = 8 };
enum { BY_GRAIN_SIZE = 1, BY_TASK_COUNT = 2 };
enum { ALIGNMENT = 64 };

/// The start of the structure that clang fills. The task's private variables follow it.
typedef struct Closure {
  void* shared;
  int (*run)(int thread_id, struct Closure* closure);
  int part;
  int (*destroy)(int thread_id, struct Closure* closure);
} Closure;

/// The runtime's header, which precedes each closure.
typedef struct Task {
  _Alignas(ALIGNMENT) size_t size;
  int flags;
  bool has_next_part;
  struct Task* outer;
  Settings outer_settings;
} Task;

static Task* task_of(Closure* closure) { return (Task*)closure - 1; }

Closure* __kmpc_omp_task_alloc(CALLER, int flags, size_t closure_size, size_t shared_size,
                               int (*run)(int, Closure*)) {
  const size_t shared_offset = sizeof(Task) + ((closure_size + 15) & -16);
  Task* const task = aligned_alloc(ALIGNMENT, shared_offset + shared_size);
  *task = (Task){.size = shared_offset + shared_size, .flags = flags};
  Closure* const closure = (Closure*)(task + 1);
  *closure = (Closure){.shared = (char*)task + shared_offset, .run = run};
  return closure;
}

Closure* __kmpc_omp_target_task_alloc(CALLER, int flags, size_t closure_size, size_t shared_size,
                                      int (*run)(int, Closure*), int64_t device) {
  return __kmpc_omp_task_alloc(location, thread_id, flags, closure_size, shared_size, run);
}

static void destroy(Closure* closure) {
  if (task_of(closure)->flags & HAS_DESTRUCTOR) closure->destroy(0, closure);
  free(task_of(closure));
}

void __vcp_omp_begin_task(CALLER, Closure* closure) {
  Member* const self = __vcp_omp_self();
  Task* const task = task_of(closure);
  task->outer = self->task;
  task->outer_settings = self->settings;
  self->task = task;
  if (task->flags & IS_FINAL) self->settings.is_final = true;
}

void __vcp_omp_end_task(CALLER, Closure* closure) {
  Member* const self = __vcp_omp_self();
  Task* const task = task_of(closure);
  while (task->has_next_part) {
    task->has_next_part = false;
    closure->run(thread_id, closure);
  }
  self->task = task->outer;
  self->settings = task->outer_settings;
  destroy(closure);
}

weak_alias(__vcp_omp_begin_task, __kmpc_omp_task_begin_if0);
weak_alias(__vcp_omp_end_task, __kmpc_omp_task_complete_if0);

int __kmpc_omp_task(CALLER, Closure* closure) {
  Task* const task = task_of(closure);
  task->has_next_part = true;
  // clang cuts an untied task into parts, each of which submits the task again and returns.
  if (task == __vcp_omp_self()->task) return 0;
  __vcp_omp_begin_task(location, thread_id, closure);
  __vcp_omp_end_task(location, thread_id, closure);
  return 0;
}

int __kmpc_omp_task_with_deps(CALLER, Closure* closure, int, void*, int, void*) {
  return __kmpc_omp_task(location, thread_id, closure);
}

static uint64_t count_tasks(uint64_t iterations, int clause, uint64_t value, bool is_strict) {
  uint64_t tasks = __vcp_omp_self()->team->size;
  if (value && clause == BY_TASK_COUNT) tasks = value;
  if (value && clause == BY_GRAIN_SIZE) tasks = (iterations + is_strict * (value - 1)) / value ?: 1;
  return tasks < iterations ? tasks : iterations;
}

/// Runs copies of `pattern`, each for a part of a loop. The bounds are inside the pattern.
void __kmpc_taskloop_5(CALLER, Closure* pattern, int may_defer, int64_t* lower, int64_t* upper,
                       int64_t step, int has_no_group, int clause, uint64_t value, int is_strict,
                       void (*construct)(Closure* copy, Closure* pattern, int is_last)) {
  const size_t size = task_of(pattern)->size;
  uint64_t left = *upper < *lower ? 0 : *upper - *lower + 1;
  for (uint64_t tasks = count_tasks(left, clause, value, is_strict); tasks > 0; --tasks) {
    const bool has_fixed_length = is_strict && clause == BY_GRAIN_SIZE && tasks > 1;
    const uint64_t length = has_fixed_length ? value : (left + tasks - 1) / tasks;
    *upper = *lower + length - 1;
    Task* const task = memcpy(aligned_alloc(ALIGNMENT, size), task_of(pattern), size);
    Closure* const copy = (Closure*)(task + 1);
    if (construct) construct(copy, pattern, tasks == 1);
    __kmpc_omp_task(location, thread_id, copy);
    *lower += length;
    left -= length;
  }
  destroy(pattern);
}

void __kmpc_taskloop(CALLER, Closure* pattern, int may_defer, int64_t* lower, int64_t* upper,
                     int64_t step, int has_no_group, int clause, uint64_t value,
                     void (*construct)(Closure*, Closure*, int)) {
  __kmpc_taskloop_5(location, thread_id, pattern, may_defer, lower, upper, step, has_no_group,
                    clause, value, false, construct);
}

// There is never an unfinished task to wait for.
int __kmpc_omp_taskwait(CALLER) { return 0; }
void __kmpc_omp_taskwait_deps_51(CALLER, int, void*, int, void*, int) {}
int __kmpc_omp_taskyield(CALLER, int) { return 0; }
void __kmpc_taskgroup(CALLER) {}
void __kmpc_end_taskgroup(CALLER) {}
int __kmpc_omp_reg_task_with_affinity(CALLER, Closure*, int, void*) { return 0; }

// Tasks reduce directly into the original variable.
void* __kmpc_taskred_init(int thread_id, int count, void* items) { return NULL; }
void* __kmpc_task_reduction_get_th_data(int thread_id, void* group, void* item) { return item; }

// SPDX-License-Identifier: Apache-2.0
// Locks, critical sections and reductions. Nothing interrupts a member, so most
// of them have nothing to do.
#include "team.h"

/// This does not trap, because a task that runs inside its creator's lock is usually harmless.
static void warn_about_held_lock(void) {
  WARN_ONCE("an OpenMP thread or task cannot wait for a lock that another holds, so it continues");
}

void omp_init_lock(omp_lock_t* lock) { *lock = 0; }
void omp_init_lock_with_hint(omp_lock_t* lock, omp_lock_hint_t) { *lock = 0; }
void omp_destroy_lock(omp_lock_t* lock) {}
int omp_test_lock(omp_lock_t* lock) { return *lock ? false : (*lock = true); }
void omp_unset_lock(omp_lock_t* lock) { *lock = 0; }

void omp_set_lock(omp_lock_t* lock) {
  if (!omp_test_lock(lock)) warn_about_held_lock();
}

void omp_init_nest_lock(omp_nest_lock_t* lock) { lock->__depth = 0; }
void omp_init_nest_lock_with_hint(omp_nest_lock_t* lock, omp_lock_hint_t) { lock->__depth = 0; }
void omp_destroy_nest_lock(omp_nest_lock_t* lock) {}
void omp_unset_nest_lock(omp_nest_lock_t* lock) { --lock->__depth; }

int omp_test_nest_lock(omp_nest_lock_t* lock) {
  Member* const self = __vcp_omp_self();
  void* const task = self->task ?: (void*)self;
  // Members that run in turn have the same address, so the number tells them apart.
  if (lock->__depth > 0 && (lock->__task != task || lock->__thread_num != self->number)) return 0;
  lock->__task = task;
  lock->__thread_num = self->number;
  return ++lock->__depth;
}

void omp_set_nest_lock(omp_nest_lock_t* lock) {
  if (omp_test_nest_lock(lock)) return;
  warn_about_held_lock();
  ++lock->__depth;
}

void __kmpc_critical(CALLER, void* name) {}
void __kmpc_critical_with_hint(CALLER, void* name, int hint) {}
void __kmpc_end_critical(CALLER, void* name) {}
void __kmpc_flush(const void* location) {}

// A region whose iterations could run out of order has a team of one.
void __kmpc_ordered(CALLER) {}
void __kmpc_end_ordered(CALLER) {}
void __kmpc_doacross_init(CALLER, int count, const void* dimensions) {}
void __kmpc_doacross_post(CALLER, const void* iteration) {}
void __kmpc_doacross_fini(CALLER) {}

// The answer 1 tells a member to combine its own values with the original variables.
int __kmpc_reduce(CALLER, int, size_t, void*, void*, void* name) { return 1; }
int __kmpc_reduce_nowait(CALLER, int, size_t, void*, void*, void* name) { return 1; }
void __kmpc_end_reduce(CALLER, void* name) {}
void __kmpc_end_reduce_nowait(CALLER, void* name) {}

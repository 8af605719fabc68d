// SPDX-License-Identifier: Apache-2.0
// Locks, critical sections and reductions. Nothing interrupts a member, so most
// of them have nothing to do, unless the program also has POSIX threads.
#include "../linux/threads/threads.h"
#include "team.h"

/// clang gives each name of a critical section room for this.
typedef struct {
  int owner, depth;
} Section;

/// The owner is a POSIX thread, which stands for all members of its teams.
static void wait_for_other_owner(const int* owner) {
  while (*owner != 0 && *owner != __vcp_running->id && has_other_threads())
    __vcp_wait(owner, NEVER);
}

static void release(int* owner) {
  *owner = 0;
  if (has_other_threads()) __vcp_wake(owner, 1);
}

/// This does not trap, because a task that runs inside its creator's lock is usually harmless.
static void warn_about_held_lock(void) {
  WARN_ONCE("an OpenMP thread or task cannot wait for a lock that another holds, so it continues");
}

void omp_init_lock(omp_lock_t* lock) { *lock = 0; }
void omp_init_lock_with_hint(omp_lock_t* lock, omp_lock_hint_t) { *lock = 0; }
void omp_destroy_lock(omp_lock_t* lock) {}
int omp_test_lock(omp_lock_t* lock) { return *lock ? false : (*lock = __vcp_running->id, true); }
void omp_unset_lock(omp_lock_t* lock) { release(lock); }

void omp_set_lock(omp_lock_t* lock) {
  wait_for_other_owner(lock);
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

void __kmpc_critical(CALLER, Section* section) {
  wait_for_other_owner(&section->owner);
  *section = (Section){__vcp_running->id, section->depth + 1};
}

void __kmpc_critical_with_hint(CALLER, Section* section, int hint) {
  __kmpc_critical(location, thread_id, section);
}

void __kmpc_end_critical(CALLER, Section* section) {
  if (--section->depth == 0) release(&section->owner);
}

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

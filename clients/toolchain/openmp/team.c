// SPDX-License-Identifier: Apache-2.0
// Parallel regions and their barriers.
#include "team.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../linux/thread_locals.h"
#include "../linux/trap.h"
#include "pthread_impl.h"

enum { POLLS_BEFORE_WARNING = 50 * 1000 * 1000 };

/// The thread of a member other than the first. It keeps its variables between regions.
typedef struct Worker {
  struct Worker* next;
  uintptr_t locals;
  struct pthread thread;
  void* keys[PTHREAD_KEYS_MAX];
} Worker;

/// A team of one, for code that is not run through `run_team`.
typedef struct {
  Member member;
  Team team;
} Solo;

THREAD_LOCAL static Member* running;
THREAD_LOCAL static Solo outermost;
THREAD_LOCAL static Worker* idle_workers;

Member* __vcp_omp_self(void) {
  if (!OWN(running)) {
    Solo* const solo = &OWN(outermost);
    solo->team = (Team){.size = 1, .started = 1};
    solo->member = (Member){.team = &solo->team, .settings = __vcp_omp_initial_settings()};
    OWN(running) = &solo->member;
  }
  return OWN(running);
}

void __vcp_omp_log(const char* text) { write(STDERR_FILENO, text, strlen(text)); }

static Worker* create_worker(void) {
  Worker* const worker = calloc(1, sizeof *worker);
  struct pthread* const creator = __pthread_self();
  struct pthread* const thread = &worker->thread;
  worker->locals = __vcp_create_locals();
  // musl assumes that the main thread makes the first key, unless pthread_create was called.
  if (!creator->tsd) creator->tsd = __pthread_tsd_main;
  *thread = (struct pthread){.self = thread,
                             .prev = creator,
                             .next = creator->next,
                             .tid = creator->tid,
                             .tsd = worker->keys,
                             .locale = &libc.global_locale,
                             .robust_list.head = &thread->robust_list.head};
  thread->prev->next = thread->next->prev = thread;
  return worker;
}

static Team form_team(int largest) {
  Member* const parent = __vcp_omp_self();
  const Settings* const settings = &parent->settings;
  int wanted = parent->requested_threads ?: settings->threads;
  if (wanted > settings->thread_limit) wanted = settings->thread_limit;
  if (parent->team->active_level >= settings->max_active_levels) wanted = 1;
  const int allowed = __vcp_omp_allowed_threads(parent->requested_threads);
  const int size = wanted <= allowed && wanted <= largest ? wanted : 1;
  parent->requested_threads = 0;
  return (Team){.parent = parent,
                .size = size,
                .is_reduced = size < wanted,
                .level = parent->team->level + 1,
                .active_level = parent->team->active_level + (wanted > 1)};
}

static Member next_member(Team* team) {
  return (Member){.team = team,
                  .number = team->started++,
                  .settings = __vcp_omp_inner_settings(team->parent->settings)};
}

/// Runs the members that have not begun. Inlining saves depth where regions are recursive.
__attribute__((always_inline)) static void run_team(Team* team) {
  void* const own_thread = __vcp_thread;
  const uintptr_t own_locals = __vcp_locals_offset;
  while (team->started < team->size) {
    Member member = next_member(team);
    if (member.number > 0) {
      __vcp_thread = &team->workers->thread;
      __vcp_locals_offset = team->workers->locals;
      team->workers = team->workers->next;
    }
    OWN(running) = &member;
    team->body(team->values);
  }
  __vcp_thread = own_thread;
  __vcp_locals_offset = own_locals;
}

void __vcp_omp_fork_call(int (*largest_team)(void*), int count, void (*body)(void*), ...) {
  va_list values;  // In WebAssembly, this points to an array of the arguments.
  va_start(values, body);
  Team team = form_team(largest_team(values));
  team.body = body;
  team.values = values;

  // The workers return to the list in the same order, so that each keeps its thread number.
  Worker* taken = OWN(idle_workers);
  Worker** rest = &taken;
  for (int number = 1; number < team.size; ++number) {
    if (!*rest) *rest = create_worker();
    rest = &(*rest)->next;
  }
  OWN(idle_workers) = *rest;
  team.workers = taken;
  run_team(&team);
  *rest = OWN(idle_workers);
  OWN(idle_workers) = taken;
  OWN(running) = team.parent;
  va_end(values);
}

void __kmpc_push_num_threads(CALLER, int count) {
  __vcp_omp_self()->requested_threads = count > 0 ? count : 0;
}

/// Begins a region whose `if` clause is false.
void __kmpc_serialized_parallel(CALLER) {
  Solo* const solo = malloc(sizeof *solo);
  __vcp_omp_self()->requested_threads = 1;
  solo->team = form_team(1);
  solo->member = next_member(&solo->team);
  OWN(running) = &solo->member;
}

void __kmpc_end_serialized_parallel(CALLER) {
  Solo* const solo = (Solo*)OWN(running);
  OWN(running) = solo->team.parent;
  free(solo);
}

void __vcp_omp_sole_barrier(CALLER) { run_team(__vcp_omp_self()->team); }

void __vcp_omp_sole_copyprivate(CALLER, size_t size, void* variables,
                                void (*copy)(void* to, void* from), int is_source) {
  Team* const team = __vcp_omp_self()->team;
  if (is_source) {
    team->broadcast = variables;
  } else {
    copy(variables, team->broadcast);
  }
  run_team(team);
}

/// Checks the linker's decision: a region that can call this has a team of one.
void __kmpc_barrier(CALLER) {
  if (__vcp_omp_self()->team->size > 1)
    TRAP("the program reached an OpenMP barrier that was not foreseen; run it with one thread");
}

void __kmpc_copyprivate(CALLER, size_t size, void* variables, void* copy, int is_source) {
  __kmpc_barrier(location, thread_id);
}

int __kmpc_cancel_barrier(CALLER) {
  __kmpc_barrier(location, thread_id);
  return false;
}

void __kmpc_doacross_wait(CALLER, const void* iteration) { __kmpc_barrier(location, thread_id); }
void __vcp_omp_alternate(void) { __kmpc_barrier(NULL, 0); }

/// Counts a round of a loop that may be waiting for another member.
void __vcp_omp_poll(void) {
  Member* const self = OWN(running);
  if (self && ++self->polls == POLLS_BEFORE_WARNING &&
      (self->team->size > 1 || self->team->is_reduced))
    WARN_ONCE("an OpenMP thread may be waiting in a loop for another, which cannot run meanwhile");
}

bool __vcp_omp_claim(void) {
  Member* const self = __vcp_omp_self();
  if (++self->claims <= self->team->claims) return false;
  self->team->claims = self->claims;
  return true;
}

static const Member* ancestor(int level) {
  const Member* member = __vcp_omp_self();
  while (member && member->team->level != level) member = member->team->parent;
  return member;
}

static int number_of(const Member* member) {
  if (member->team->is_reduced)
    WARN_ONCE(
        "an OpenMP region reads its thread number, but has one thread where it asked for more. "
        "If it divides work by the number that it asked for, its results are wrong.");
  return member->number;
}

int omp_get_thread_num(void) { return number_of(__vcp_omp_self()); }
int omp_get_num_threads(void) { return __vcp_omp_self()->team->size; }
int omp_get_level(void) { return __vcp_omp_self()->team->level; }
int omp_get_active_level(void) { return __vcp_omp_self()->team->active_level; }
int omp_in_parallel(void) { return __vcp_omp_self()->team->active_level > 0; }
int omp_get_team_size(int level) { return ancestor(level) ? ancestor(level)->team->size : -1; }

int omp_get_ancestor_thread_num(int level) {
  return ancestor(level) ? number_of(ancestor(level)) : -1;
}

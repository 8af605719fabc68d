// SPDX-License-Identifier: Apache-2.0
// Divides loops and sections among a team. clang numbers their iterations from 0, in steps of 1.
#include "team.h"

/// clang's numbers for schedules. The higher bits hold modifiers.
enum {
  STATIC_CHUNKS = 33,
  STATIC_BLOCKS = 34,
  DYNAMIC = 35,
  GUIDED = 36,
  FROM_SETTINGS = 37,
  SIMD_CHUNKS = 45,
  FIRST_ORDERED = 65,
  FIRST_AMONG_TEAMS = 91,
  KIND_MASK = 0xff,
};

static uint64_t least(uint64_t a, uint64_t b) { return a < b ? a : b; }

/// Returns the caller's chunks, or its single block if `chunk` is 0.
static Share static_share(uint64_t first, uint64_t count, uint64_t chunk) {
  const Member* const self = __vcp_omp_self();
  const uint64_t members = self->team->size, number = self->number;
  if (chunk > 0 && members > 1) {
    chunk = least(chunk, count);
    return (Share){first + least(number * chunk, count), chunk, least(members * chunk, count),
                   first + count};
  }
  const uint64_t length = count / members, longer = count % members;
  return (Share){first + number * length + least(number, longer), length + (number < longer), count,
                 first + count};
}

static Share share_of(int schedule, uint64_t first, uint64_t end, uint64_t chunk) {
  const uint64_t count = end - first;
  const Share all = {first, count, count, end};
  int kind = schedule & KIND_MASK;
  if (kind >= FIRST_AMONG_TEAMS) return all;
  if (kind >= FIRST_ORDERED) kind += STATIC_CHUNKS - FIRST_ORDERED;
  if (kind == FROM_SETTINGS) {
    const Settings* const settings = &__vcp_omp_self()->settings;
    const omp_sched_t set = settings->schedule & ~omp_sched_monotonic;
    kind = set == omp_sched_static ? STATIC_CHUNKS
           : set == omp_sched_auto ? STATIC_BLOCKS
                                   : DYNAMIC;
    chunk = settings->chunk;
  }
  // The first member to arrive would ask for one chunk after another until none is left.
  if (kind == DYNAMIC || kind == GUIDED) return __vcp_omp_claim() ? all : (Share){};
  return static_share(first, count, kind == STATIC_CHUNKS || kind == SIMD_CHUNKS ? chunk : 0);
}

static bool has_last_iteration(Share share) {
  return share.next < share.end && (share.end - 1 - share.next) % share.stride < share.length;
}

/// Defines the entry points for one type of counter. Their upper bounds are inclusive.
#define DEFINE_LOOPS(suffix, Counter)                                                      \
  void __kmpc_for_static_init_##suffix(CALLER, int schedule, int* is_last, Counter* lower, \
                                       Counter* upper, Counter* stride, Counter step,      \
                                       Counter chunk) {                                    \
    *is_last = false;                                                                      \
    if (*upper < *lower) return;                                                           \
    const Share share = share_of(schedule, *lower, (uint64_t)*upper + 1, chunk);           \
    *is_last = has_last_iteration(share);                                                  \
    *lower = share.next;                                                                   \
    *upper = least(share.next + share.length, share.end) - 1;                              \
    *stride = share.stride;                                                                \
  }                                                                                        \
                                                                                           \
  void __kmpc_dispatch_init_##suffix(CALLER, int schedule, Counter lower, Counter upper,   \
                                     Counter step, Counter chunk) {                        \
    const uint64_t end = upper < lower ? lower : (uint64_t)upper + 1;                      \
    __vcp_omp_self()->share = share_of(schedule, lower, end, chunk);                       \
  }                                                                                        \
                                                                                           \
  int __kmpc_dispatch_next_##suffix(CALLER, int* is_last, Counter* lower, Counter* upper,  \
                                    Counter* step) {                                       \
    Share* const share = &__vcp_omp_self()->share;                                         \
    if (share->next >= share->end) return false;                                           \
    *is_last = has_last_iteration(*share);                                                 \
    *lower = share->next;                                                                  \
    *upper = least(share->next + share->length, share->end) - 1;                           \
    *step = 1;                                                                             \
    share->next += share->stride;                                                          \
    return true;                                                                           \
  }                                                                                        \
                                                                                           \
  void __kmpc_dispatch_fini_##suffix(CALLER) {}

DEFINE_LOOPS(4, int32_t)
DEFINE_LOOPS(4u, uint32_t)
DEFINE_LOOPS(8, int64_t)
DEFINE_LOOPS(8u, uint64_t)

void __kmpc_for_static_fini(CALLER) {}
void __kmpc_dispatch_deinit(CALLER) {}

int __kmpc_single(CALLER) { return __vcp_omp_claim(); }
void __kmpc_end_single(CALLER) {}
int __kmpc_master(CALLER) { return __vcp_omp_self()->number == 0; }
void __kmpc_end_master(CALLER) {}
int __kmpc_masked(CALLER, int number) { return omp_get_thread_num() == number; }
void __kmpc_end_masked(CALLER) {}

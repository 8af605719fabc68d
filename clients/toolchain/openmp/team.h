// SPDX-License-Identifier: Apache-2.0
// An OpenMP runtime without concurrency. It has the entry points that clang calls, and makes the
// choices of GCC's runtime on a machine with one processor.
//
// A team's members run one after another, on one stack. That allows for one barrier: a member that
// reaches it runs the next member from there, and continues when that one has ended. A region that
// may wait more often gets a team of one. ../vcp_build/openmp/teams.py decides this when linking.
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "../include/omp.h"

/// clang passes a source location and a thread's id to most entry points. Neither is needed here.
#define CALLER const void *location, int thread_id

/// Writes a line to the log, the first time that this place is reached.
#define WARN_ONCE(text)                                               \
  do {                                                                \
    static bool has_warned;                                           \
    if (!has_warned) __vcp_omp_log("vcp-build: warning: " text "\n"); \
    has_warned = true;                                                \
  } while (false)

/// OpenMP's internal control variables. Regions and tasks inherit a copy.
typedef struct {
  int threads;
  const char* inner_threads;  ///< The rest of the list in OMP_NUM_THREADS.
  int thread_limit;
  int max_active_levels;
  bool is_dynamic;
  bool is_final;
  omp_sched_t schedule;
  int chunk;
  int device;
} Settings;

/// A member's iterations of a loop: `length` from `next`, again after each `stride`, until `end`.
typedef struct {
  uint64_t next, length, stride, end;
} Share;

typedef struct Member Member;

typedef struct {
  Member* parent;  ///< Null outside all regions.
  int size;
  bool is_reduced;  ///< The program asked for more members.
  int level, active_level;
  void (*body)(void* values);
  void* values;
  int started;             ///< The number of members that have begun.
  struct Worker* workers;  ///< The threads of the members that have not.
  uint64_t claims;         ///< The number of constructs that some member has taken.
  void* broadcast;         ///< The variables of a copyprivate clause.
} Team;

struct Member {
  Team* team;
  int number;
  Settings settings;
  int requested_threads;  ///< The num_threads clause of the next region, or 0.
  uint64_t claims;
  uint64_t polls;
  Share share;
  struct Task* task;  ///< Null outside explicit tasks.
};

/// Returns the running member of the innermost team.
Member* __vcp_omp_self(void);
/// Returns true if the caller is the first of its team to reach the current construct.
bool __vcp_omp_claim(void);
void __vcp_omp_log(const char* text);

/// Reads the environment.
Settings __vcp_omp_initial_settings(void);
/// Returns the settings for the members of a new team.
Settings __vcp_omp_inner_settings(Settings outer);
/// Returns the size of a team, unless its region waits. `requested` is 0 without a clause.
int __vcp_omp_allowed_threads(int requested);

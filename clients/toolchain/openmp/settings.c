// SPDX-License-Identifier: Apache-2.0
// The settings that come from the environment and from the program.
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "team.h"

#define SETTINGS (__vcp_omp_self()->settings)

enum { SUPPORTED_LEVELS = 255 };

/// This exists if some file had to be compiled without its directives.
extern weak const char __vcp_omp_ignores_directives;

/// The limit under which omp_get_max_threads has answered. Programs size arrays by that answer.
static int promised = INT_MAX;

/// Returns the most that omp_get_max_threads may report. The linker makes this 1 if a region that
/// waits may divide its work by that number.
weak int __vcp_omp_largest_promise(void) { return INT_MAX; }

int __vcp_omp_allowed_threads(int requested) {
  if (&__vcp_omp_ignores_directives) return 1;
  return requested ? INT_MAX : promised;
}

static const char* variable(const char* name) { return getenv(name) ?: ""; }

static const char* after_comma(const char* text) {
  const char* const comma = strchr(text, ',');
  return comma ? comma + 1 : "";
}

static int number_or(const char* text, int least, int otherwise) {
  const int saved_error = errno;
  char* end;
  const long number = strtol(text, &end, 10);
  errno = saved_error;
  return end != text && number >= least && number <= INT_MAX ? number : otherwise;
}

static void set_schedule(Settings* settings, omp_sched_t kind, int chunk) {
  settings->schedule = kind;
  settings->chunk = chunk > 0 ? chunk : (kind & ~omp_sched_monotonic) != omp_sched_static;
}

Settings __vcp_omp_initial_settings(void) {
  const char* const threads = variable("OMP_NUM_THREADS");
  const char* const nested = variable("OMP_NESTED");
  const char* const schedule = variable("OMP_SCHEDULE");
  const bool nests = *nested ? strcasestr(nested, "true") : strchr(threads, ',');
  Settings settings = {
      .threads = number_or(threads, 1, 1),
      .inner_threads = strdup(after_comma(threads)),
      .thread_limit = number_or(variable("OMP_THREAD_LIMIT"), 1, INT_MAX),
      .max_active_levels =
          number_or(variable("OMP_MAX_ACTIVE_LEVELS"), 0, nests ? SUPPORTED_LEVELS : 1),
      .is_dynamic = strcasestr(variable("OMP_DYNAMIC"), "true"),
  };
  omp_sched_t kind = omp_sched_dynamic;
  if (strcasestr(schedule, "static")) kind = omp_sched_static | omp_sched_monotonic;
  if (strcasestr(schedule, "guided")) kind = omp_sched_guided;
  if (strcasestr(schedule, "auto")) kind = omp_sched_auto;
  set_schedule(&settings, kind, number_or(after_comma(schedule), 1, 0));
  if (strcasestr(variable("OMP_CANCELLATION"), "true")) WARN_ONCE("OMP_CANCELLATION is ignored");
  return settings;
}

/// Reads the environment before the program can change it, as GCC's runtime does.
__attribute__((constructor(2))) static void read_environment(void) { __vcp_omp_self(); }

Settings __vcp_omp_inner_settings(Settings outer) {
  Settings inner = outer;
  inner.is_final = false;
  if (*outer.inner_threads) {
    inner.threads = number_or(outer.inner_threads, 1, outer.threads);
    inner.inner_threads = after_comma(outer.inner_threads);
  }
  return inner;
}

int omp_get_max_threads(void) {
  promised = __vcp_omp_largest_promise();
  if (SETTINGS.threads <= __vcp_omp_allowed_threads(0)) return SETTINGS.threads;
  WARN_ONCE("omp_get_max_threads returns 1, since some OpenMP regions cannot have more threads");
  return 1;
}

void omp_set_num_threads(int count) { SETTINGS.threads = count > 0 ? count : 1; }
int omp_get_thread_limit(void) { return SETTINGS.thread_limit; }
void omp_set_dynamic(int enabled) { SETTINGS.is_dynamic = enabled; }
int omp_get_dynamic(void) { return SETTINGS.is_dynamic; }
void omp_set_default_device(int device) { SETTINGS.device = device > 0 ? device : 0; }
int omp_get_default_device(void) { return SETTINGS.device; }
int omp_in_final(void) { return SETTINGS.is_final; }
int omp_get_max_active_levels(void) { return SETTINGS.max_active_levels; }
int omp_get_supported_active_levels(void) { return SUPPORTED_LEVELS; }
void omp_set_nested(int enabled) { SETTINGS.max_active_levels = enabled ? SUPPORTED_LEVELS : 1; }
void omp_set_schedule(omp_sched_t kind, int chunk) { set_schedule(&SETTINGS, kind, chunk); }

void omp_get_schedule(omp_sched_t* kind, int* chunk) {
  *kind = SETTINGS.schedule;
  *chunk = SETTINGS.chunk;
}

void omp_set_max_active_levels(int count) {
  if (count >= 0) SETTINGS.max_active_levels = count < SUPPORTED_LEVELS ? count : SUPPORTED_LEVELS;
}

int omp_get_nested(void) {
  return SETTINGS.max_active_levels > 1 && SETTINGS.max_active_levels > omp_get_active_level();
}

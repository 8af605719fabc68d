// SPDX-License-Identifier: Apache-2.0
// Dispatches musl's system calls. Any that is not listed here traps with its name.
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>

#include "mappings.h"
#include "paths.h"
#include "pipes.h"
#include "process.h"
#include "signals.h"
#include "waiting.h"

static const char* const names[] = {
#include "system_call_names.inc"
};

// clang-format off
#define P(argument) ((void*)(argument))
#define PATH(argument) resolve(AT_FDCWD, P(argument))
#define SETS(a, b, c) (fd_set*[]){P(a), P(b), P(c)}
#define MILLISECONDS(n) ((n) < 0 ? NULL : &(struct timespec){(n) / 1000, (n) % 1000 * 1000000L})
#define MICROSECONDS(pair) ((pair) ? &(struct timespec){(pair)[0], (pair)[1] * 1000} : NULL)

/// Its paths take much of the stack, which a thread that only waits should not need.
__attribute__((noinline)) static long path_call(long number, long a, long b, long c, long d) {
  switch (number) {
    case SYS_open:       return open_path(PATH(a), b);
    case SYS_openat:     return open_path(resolve(a, P(b)), c);
    case SYS_stat:       return path_status(PATH(a), 0, P(b));
    case SYS_lstat:      return path_status(PATH(a), AT_SYMLINK_NOFOLLOW, P(b));
    case SYS_newfstatat: return path_status(resolve(a, P(b)), d, P(c));
    case SYS_mkdir:      return make_directory(PATH(a));
    case SYS_mkdirat:    return make_directory(resolve(a, P(b)));
    case SYS_rmdir:      return remove_path(PATH(a), AT_REMOVEDIR);
    case SYS_unlink:     return remove_path(PATH(a), 0);
    case SYS_unlinkat:   return remove_path(resolve(a, P(b)), c);
    case SYS_rename:     return rename_path(PATH(a), PATH(b));
    case SYS_renameat:   return rename_path(resolve(a, P(b)), resolve(c, P(d)));
    case SYS_link:       return link_path(PATH(a), PATH(b));
    case SYS_symlink:    return make_symbolic_link(P(a), PATH(b));
    case SYS_readlink:   return read_link(PATH(a), P(b), c);
    case SYS_truncate:   return resize_path(PATH(a), b);
    case SYS_utimensat:  return set_times(a, P(b), P(c));
    case SYS_chdir:      return change_directory(PATH(a));
    case SYS_fchdir:     return change_directory(resolve(a, "."));
    case SYS_getcwd:     return get_directory(P(a), b);

    // Files have neither owners nor permissions.
    case SYS_access: case SYS_chmod: case SYS_chown: case SYS_lchown:
      return check_exists(PATH(a));
    case SYS_faccessat: case SYS_faccessat2: case SYS_fchmodat: case SYS_fchownat:
      return check_exists(resolve(a, P(b)));
  }
  const bool is_known = (size_t)number < sizeof names / sizeof *names && names[number];
  UNSUPPORTED(is_known ? names[number] : "syscall");
}

/// ../libraries/adaptations.sh adds the argument that names another thread.
static long use_thread_name(int option, char* name, int id) {
  if (option != PR_SET_NAME && option != PR_GET_NAME) UNSUPPORTED("prctl");
  Thread* const thread = find_thread(id) ?: __vcp_running;
  if (option == PR_SET_NAME) strncpy(thread->name, name, THREAD_NAME_BYTES - 1);
  if (option == PR_GET_NAME) strcpy(name, thread->name);
  return 0;
}

static long thread_call(long number, long a, long b, long c, long d, long e, long f) {
  switch (number) {
    case SYS_exit:            __vcp_end_thread ? __vcp_end_thread() : end_process(a);
    case SYS_gettid:          return __pthread_self()->tid;
    case SYS_set_tid_address: return MAIN_THREAD;
    case SYS_prctl:           return use_thread_name(a, P(b), c);
    case SYS_futex:           return futex(P(a), b, c, d, P(e), f);
    case SYS_sched_yield:     return yield();
    case SYS_nanosleep:       return sleep_for(CLOCK_MONOTONIC, 0, P(a), P(b));
    case SYS_clock_nanosleep: return sleep_for(a, b, P(c), P(d));

    case SYS_rt_sigaction:    return set_action(a, P(b), P(c));
    case SYS_rt_sigprocmask:  return set_mask(a, P(b), P(c));
    case SYS_rt_sigpending:   *(uint64_t*)a = pending_signals(); return 0;
    case SYS_rt_sigtimedwait: return wait_for_signal(*(uint64_t*)a, P(b), P(c));
    case SYS_rt_sigsuspend:   return wait_for_handler(P(a));
    case SYS_pause:           return wait_for_handler(NULL);
    case SYS_kill:            return a == 0 || a == process_id() ? signal_process(b) : -ESRCH;
    case SYS_tkill:           return signal_thread(a, b);

    case SYS_pipe:            return make_pipe(P(a), 0);
    case SYS_pipe2:           return make_pipe(P(a), b);
    case SYS_poll:            return wait_for_events(P(a), b, MILLISECONDS((int)c), NULL);
    case SYS_ppoll:           return wait_for_events(P(a), b, P(c), P(d));
    case SYS_select:          return wait_for_sets(a, SETS(b, c, d), MICROSECONDS((long*)e), NULL);
    case SYS_pselect6:        return wait_for_sets(a, SETS(b, c, d), P(e), *(uint64_t**)f);

    // Threads have the ordinary priority, as they do for a user without privileges.
    case SYS_sched_setscheduler: return b == SCHED_FIFO || b == SCHED_RR ? -EPERM : 0;
    case SYS_sched_getparam:     *(int*)b = 0; return 0;
    case SYS_sched_get_priority_max: return a == SCHED_FIFO || a == SCHED_RR ? 99 : 0;
    case SYS_sched_get_priority_min: return a == SCHED_FIFO || a == SCHED_RR;
    case SYS_sched_getscheduler: case SYS_sched_setparam: case SYS_set_robust_list:
    case SYS_get_robust_list:
      return 0;
  }
  return path_call(number, a, b, c, d);
}

static long process_call(long number, long a, long b, long c, long d, long e, long f) {
  switch (number) {
    case SYS_exit_group:      end_process(a);
    case SYS_getpid:          return process_id();
    case SYS_getppid:         return 1;
    case SYS_umask:           return 022;
    case SYS_prlimit64:       return use_limit(b, P(c), P(d));
    case SYS_getrandom:       return from_wasi(wasi_random_get(a, b)) ?: b;
    case SYS_brk:             return __builtin_wasm_memory_size(0) << 16;  // musl only asks.
    case SYS_wait4:           return -ECHILD;
    case SYS_setitimer:       return set_timer(P(b), P(c));

    case SYS_clock_gettime:   *(struct timespec*)b = to_timespec(now(a)); return 0;
    case SYS_clock_getres:    if (b) *(struct timespec*)b = to_timespec(1); return 0;
    case SYS_getrusage:       return get_usage(a, P(b));
    case SYS_times:           return get_ticks(P(a));

    // The machine has one processor, and as much memory as WebAssembly can address.
    case SYS_sched_getaffinity: *(char*)c = 1; return 1;
    case SYS_sysinfo:
      *(struct sysinfo*)a = (struct sysinfo){.totalram = 4096, .freeram = 4096, .mem_unit = 1 << 20};
      return 0;
    case SYS_uname:
      *(struct utsname*)a = (struct utsname){"Linux", "sandbox", "6.1.0", "vcp-build", "wasm64"};
      return 0;
    case SYS_getuid: case SYS_geteuid: case SYS_getgid: case SYS_getegid:
      return 0;

    // These cannot change a result.
    case SYS_madvise: case SYS_mprotect: case SYS_mlock: case SYS_munlock: case SYS_msync:
    case SYS_membarrier: case SYS_sched_setaffinity: case SYS_setpriority: case SYS_sigaltstack:
    case SYS_sync:
      return 0;
  }
  return thread_call(number, a, b, c, d, e, f);
}

long __vcp_system_call(long number, long a, long b, long c, long d, long e, long f) {
  File* const file = file_of(a);
  const struct iovec buffer = {P(b), c};
  switch (number) {
    case SYS_read:       return read_or_write(file, false, &buffer, 1, NULL);
    case SYS_write:      return read_or_write(file, true, &buffer, 1, NULL);
    case SYS_readv:      return read_or_write(file, false, P(b), c, NULL);
    case SYS_writev:     return read_or_write(file, true, P(b), c, NULL);
    case SYS_pread64:    return read_or_write(file, false, &buffer, 1, &d);
    case SYS_pwrite64:   return read_or_write(file, true, &buffer, 1, &d);
    case SYS_lseek:      return seek(file, b, c);
    case SYS_close:      return close_descriptor(a);
    case SYS_dup:        return add_descriptor(file, 0);
    case SYS_dup2:
    case SYS_dup3:       return duplicate_onto(a, b);
    case SYS_fcntl:      return control(file, b, c);
    case SYS_fstat:      return file_status(file, P(b));
    case SYS_ftruncate:  return resize(file, b);
    case SYS_getdents64: return read_entry(file, P(b), c);
    case SYS_ioctl:      return control_device(file, b, P(c));
    case SYS_mmap:       return map(b, c, d, file_of(e), f);
    case SYS_munmap:     return unmap(P(a), b);

    // These cannot change a result.
    case SYS_fsync: case SYS_fdatasync: case SYS_flock: case SYS_fadvise64: case SYS_fchmod:
    case SYS_fchown:
      return file ? 0 : -EBADF;
  }
  return process_call(number, a, b, c, d, e, f);
}
// clang-format on

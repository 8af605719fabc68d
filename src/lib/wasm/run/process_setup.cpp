// SPDX-License-Identifier: Apache-2.0
#include "process_setup.hpp"

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <malloc.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <string>

#include "stack.hpp"
#include "vcp/wasm/process_limits.hpp"

namespace vcp::wasm {
namespace {

/// Fills any closed descriptors 0 to 2, so that no file gets one of them and receives log output.
/// The placeholders are opened in the wrong direction, so using them still fails with EBADF.
void occupy_standard_descriptors() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(fd, F_GETFD) >= 0) continue;
    if (::open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY) < 0) ::open("/", O_PATH);
  }
}

void reset_signals() {
  std::signal(SIGCHLD, SIG_DFL);  // If it is ignored, the compiler's exit status is discarded.
  std::signal(SIGXFSZ, SIG_IGN);  // A write beyond `ulimit -f` then fails with EFBIG.
  // Traps arrive as SIGSEGV, SIGILL or SIGFPE, which end the process if they are blocked.
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
}

/// Older container runtimes fail unknown system calls with EPERM. glibc falls back
/// from clone3 to clone only on ENOSYS, so it could start neither threads nor processes there.
/// This adds a seccomp filter that changes the error, without allowing anything new.
void report_clone3_as_missing() {
  if (syscall(SYS_clone3, nullptr, 0) == 0 || errno != EPERM) return;
  std::array<sock_filter, 4> rules{{
      {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
      {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_clone3},
      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | ENOSYS},
      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
  }};
  const sock_fprog filter{rules.size(), rules.data()};
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter);
}

/// If a resource limit caused the uncaught exception, as when a thread cannot be started, exits
/// with a message that names the limit. Otherwise returns.
void exit_if_limit_was_hit() {
  try {
    if (const auto thrown = std::current_exception()) std::rethrow_exception(thrown);
  } catch (const std::exception& error) {
    const std::string named = with_limit_hint(error.what());
    if (named == error.what()) return;
    std::fprintf(stderr, "%s: out of resources: %s\n", program_invocation_short_name,
                 named.c_str());
    _exit(EXIT_FAILURE);
  } catch (...) {
    return;
  }
}

void name_limits_on_termination() {
  static const std::terminate_handler kPrevious = std::get_terminate();
  std::set_terminate([] {
    std::set_terminate(kPrevious);  // Building the message may itself run out of memory.
    exit_if_limit_was_hit();
    kPrevious();
  });
}

}  // namespace

void prepare_process() {
  occupy_standard_descriptors();
  reset_signals();
  report_clone3_as_missing();
  set_thread_stacks();
  name_limits_on_termination();
  // glibc reserves 64 MiB of address space for each thread's arena.
  if (limit_on(Resource::address_space)) mallopt(M_ARENA_MAX, 1);
}

}  // namespace vcp::wasm

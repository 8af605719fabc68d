// SPDX-License-Identifier: Apache-2.0
// Stubs for functions that quickjs-libc.c calls and WASI lacks: processes, threads, terminals and
// dynamic loading. The calls fail with ENOSYS, which scripts see as an ordinary error.
#pragma once
#include <errno.h>
#include <malloc.h>
#include <stdio.h>

static inline int not_here(void) {
  errno = ENOSYS;
  return -1;
}

#define tmpfile() (not_here(), (FILE*)NULL)
#define realpath(path, resolved) (not_here(), (char*)NULL)
#define pipe(fds) not_here()
#define dup(fd) not_here()
#define dup2(from, to) not_here()

// <dlfcn.h>
enum { RTLD_NOW, RTLD_LOCAL };
#define dlopen(name, flags) (not_here(), NULL)
#define dlsym(library, name) NULL
#define dlclose(library) not_here()

// <sys/wait.h> and process control
enum { WNOHANG };
#define popen(command, mode) (not_here(), (FILE*)NULL)
#define pclose(file) not_here()
#define fork() not_here()
#define execve(path, argv, envp) not_here()
#define setuid(id) not_here()
#define setgid(id) not_here()
#define kill(pid, signal) not_here()
#define waitpid(pid, status, options) not_here()
#define WIFEXITED(status) 0
#define WEXITSTATUS(status) 0
#define WIFSIGNALED(status) 0
#define WTERMSIG(status) 0

// <termios.h>
// clang-format off
enum { IGNBRK, BRKINT, PARMRK, ISTRIP, INLCR, IGNCR, ICRNL, IXON, OPOST, ECHO, ECHONL, ICANON,
       IEXTEN, CSIZE, PARENB, CS8, TCSANOW, TIOCGWINSZ };
// clang-format on
enum { VMIN, VTIME, NCCS };
struct termios {
  int c_iflag, c_oflag, c_lflag, c_cflag, c_cc[NCCS];
};
struct winsize {
  int ws_row, ws_col;
};
#define tcgetattr(fd, settings) not_here()
#define tcsetattr(fd, when, settings) not_here()

// <pthread.h>: with a single thread, locks are no-ops.
typedef int pthread_t, pthread_attr_t, pthread_mutex_t, pthread_cond_t;
enum { PTHREAD_MUTEX_INITIALIZER, PTHREAD_CREATE_DETACHED };
#define pthread_attr_init(attributes) 0
#define pthread_attr_setdetachstate(attributes, state) 0
#define pthread_attr_destroy(attributes) 0
#define pthread_create(thread, attributes, function, argument) ENOSYS
#define pthread_mutex_init(mutex, attributes) 0
#define pthread_mutex_lock(mutex) 0
#define pthread_mutex_unlock(mutex) 0
#define pthread_mutex_destroy(mutex) 0
#define pthread_cond_init(condition, attributes) 0
#define pthread_cond_wait(condition, mutex) 0
#define pthread_cond_timedwait(condition, mutex, until) ETIMEDOUT
#define pthread_cond_signal(condition) 0
#define pthread_cond_destroy(condition) 0

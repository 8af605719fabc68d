// SPDX-License-Identifier: Apache-2.0
// Pipes within the process, and waiting for descriptors.
#pragma once
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/select.h>

#include "descriptors.h"
#include "waiting.h"

enum { PIPE_BYTES = 65536 };

typedef struct Pipe {
  bool has_reader, has_writer;
  size_t bytes_read, bytes_written;
  char bytes[PIPE_BYTES];
} Pipe;

static const int any_pipe;  ///< Threads wait at this address, since poll may watch several pipes.

static size_t bytes_in(const Pipe* pipe) { return pipe->bytes_written - pipe->bytes_read; }
static bool is_writing_end(const File* file) { return (file->flags & O_ACCMODE) == O_WRONLY; }

static long make_pipe(int* ends, int flags) {
  if (flags & ~(O_CLOEXEC | O_NONBLOCK)) UNSUPPORTED("pipe2 for packets");
  Pipe* const pipe = malloc(sizeof *pipe);
  pipe->has_reader = pipe->has_writer = true;
  pipe->bytes_read = pipe->bytes_written = 0;
  for (int end = 0; end < 2; ++end) {
    ends[end] = add_file(NO_HOST, (end ? O_WRONLY : O_RDONLY) | (flags & O_NONBLOCK), NULL);
    file_of(ends[end])->pipe = pipe;
  }
  return 0;
}

static void close_pipe(File* file) {
  Pipe* const pipe = file->pipe;
  *(is_writing_end(file) ? &pipe->has_writer : &pipe->has_reader) = false;
  if (!pipe->has_reader && !pipe->has_writer) free(pipe);
  if (has_other_threads()) __vcp_requeue(&any_pipe, NULL, INT_MAX);
}

/// Moves as much of the parts as it can, after the first `done` bytes. Returns the new total.
static size_t move_bytes(Pipe* pipe, bool writes, const struct iovec* parts, int count,
                         size_t done) {
  size_t* const position = writes ? &pipe->bytes_written : &pipe->bytes_read;
  for (size_t skipped = done; count > 0;) {
    if (skipped >= parts->iov_len) {
      skipped -= parts++->iov_len;
      --count;
      continue;
    }
    const size_t offset = *position % PIPE_BYTES;
    const size_t possible = writes ? PIPE_BYTES - bytes_in(pipe) : bytes_in(pipe);
    const size_t size = MIN(MIN(possible, PIPE_BYTES - offset), parts->iov_len - skipped);
    if (size == 0) break;
    char *const inside = pipe->bytes + offset, *const outside = (char*)parts->iov_base + skipped;
    memcpy(writes ? inside : outside, writes ? outside : inside, size);
    *position += size;
    skipped += size;
    done += size;
  }
  return done;
}

static long use_pipe(File* file, bool writes, const struct iovec* parts, int count) {
  AWAIT(writes ? "room in a pipe" : "data from a pipe");
  Pipe* const pipe = file->pipe;
  size_t total = 0, done = 0;
  for (int i = 0; i < count; ++i) total += parts[i].iov_len;
  for (long result; done < total;) {
    if (writes && !pipe->has_reader) {
      signal_thread(__vcp_running->id, SIGPIPE);
      return done ?: -EPIPE;
    }
    const size_t before = done;
    const bool must_stay_whole = writes && total <= PIPE_BUF;
    if (!must_stay_whole || bytes_in(pipe) + total <= PIPE_BYTES)
      done = move_bytes(pipe, writes, parts, count, done);
    if (done > before) {
      wake(&any_pipe, INT_MAX);
      if (!writes) break;
    } else if (!pipe->has_writer) {
      break;
    } else if (file->flags & O_NONBLOCK) {
      return done ?: (yield(), -EAGAIN);
    } else if ((result = wait_until(&any_pipe, NEVER, INTERRUPTING)) != 0) {
      return done ?: result;
    }
  }
  return done;
}

static long read_or_write(File* file, bool writes, const struct iovec* parts, int count,
                          const long* offset) {
  if (!file || !file->pipe) return transfer(file, writes, parts, count, offset);
  if (offset) return -ESPIPE;
  if (writes != is_writing_end(file)) return -EBADF;
  if (count < 0 || count > IOV_MAX) return -EINVAL;
  ++file->references;  // Another thread may close the descriptor meanwhile.
  const long result = use_pipe(file, writes, parts, count);
  release_file(file);
  return result;
}

/// Implements ioctl.
static long control_device(File* file, int request, int* argument) {
  if (!file) return -EBADF;
  if (!file->pipe || (request != FIONREAD && request != FIONBIO)) return -ENOTTY;
  if (request == FIONREAD) *argument = bytes_in(file->pipe);
  if (request == FIONBIO) file->flags = (file->flags & ~O_NONBLOCK) | (*argument ? O_NONBLOCK : 0);
  return 0;
}

/// Nothing but a pipe ever blocks.
static int events_of(const struct pollfd* request) {
  const File* const file = file_of(request->fd);
  if (!file) return request->fd < 0 ? 0 : POLLNVAL;
  const Pipe* const pipe = file->pipe;
  if (!pipe) return request->events & (POLLIN | POLLOUT);
  const int reading = request->events & (POLLIN | POLLRDNORM);
  const int writing = request->events & (POLLOUT | POLLWRNORM);
  if (!is_writing_end(file))
    return (bytes_in(pipe) > 0 ? reading : 0) | (pipe->has_writer ? 0 : POLLHUP);
  return (bytes_in(pipe) + PIPE_BUF <= PIPE_BYTES ? writing : 0) | (pipe->has_reader ? 0 : POLLERR);
}

/// Implements poll and ppoll.
static long wait_for_events(struct pollfd* requests, long count, const struct timespec* time,
                            const uint64_t* blocked) {
  if (blocked) UNSUPPORTED("ppoll or pselect with a signal mask");
  AWAIT("a descriptor, in poll or select");
  uint64_t deadline = 0;
  for (long result = 0;; result = wait_until(&any_pipe, deadline, RESTARTING)) {
    long ready = 0;
    for (long i = 0; i < count; ++i) ready += (requests[i].revents = events_of(requests + i)) != 0;
    if (ready > 0 || result != 0) return ready ?: result == -ETIMEDOUT ? 0 : result;
    if (time && to_nanoseconds(*time) == 0) return yield();
    deadline = deadline ?: deadline_for(CLOCK_MONOTONIC, 0, time);
  }
}

/// Implements select and pselect. The sets are for reading, writing and urgent data.
static long wait_for_sets(int count, fd_set* sets[3], const struct timespec* time,
                          const uint64_t* blocked) {
  static const int asked[] = {POLLIN, POLLOUT, POLLPRI};
  static const int shown[] = {POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI};
  struct pollfd requests[MAX_DESCRIPTORS];
  if (count < 0) return -EINVAL;
  count = MIN(count, MAX_DESCRIPTORS);
  for (int i = 0; i < count; ++i) {
    int events = 0;
    for (int kind = 0; kind < 3; ++kind)
      events |= sets[kind] && FD_ISSET(i, sets[kind]) ? asked[kind] : 0;
    if (events && !file_of(i)) return -EBADF;
    requests[i] = (struct pollfd){events ? i : -1, events};
  }
  long ready = wait_for_events(requests, count, time, blocked);
  if (ready < 0) return ready;
  ready = 0;
  for (int i = 0; i < count; ++i) {
    for (int kind = 0; kind < 3; ++kind) {
      if (!(requests[i].events & asked[kind])) continue;
      if (!(requests[i].revents & shown[kind])) FD_CLR(i, sets[kind]);
      ready += FD_ISSET(i, sets[kind]);
    }
  }
  return ready;
}

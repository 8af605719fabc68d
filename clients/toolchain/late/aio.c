// SPDX-License-Identifier: Apache-2.0
// Asynchronous input and output. Each request is complete when its call returns, as POSIX allows.
#include <aio.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <unistd.h>

#include "../linux/trap.h"

static void notify(const struct sigevent* event) {
  if (!event || event->sigev_notify == SIGEV_NONE) return;
  // A request that was merely cleared asks for the signal 0, which is never sent.
  if (event->sigev_notify != SIGEV_SIGNAL || event->sigev_signo != 0)
    UNSUPPORTED("a function of <aio.h> with a notification");
}

static int complete(struct aiocb* request, ssize_t result) {
  request->__ret = result;
  request->__err = result < 0 ? errno : 0;
  notify(&request->aio_sigevent);
  return 0;
}

static int transfer(struct aiocb* request, bool writes) {
  const int file = request->aio_fildes;
  void* const buffer = (void*)request->aio_buf;
  const size_t size = request->aio_nbytes;
  ssize_t done = writes ? pwrite(file, buffer, size, request->aio_offset)
                        : pread(file, buffer, size, request->aio_offset);
  if (done < 0 && errno == ESPIPE)
    done = writes ? write(file, buffer, size) : read(file, buffer, size);
  return complete(request, done);
}

int aio_read(struct aiocb* request) { return transfer(request, false); }
int aio_write(struct aiocb* request) { return transfer(request, true); }
int aio_fsync(int how, struct aiocb* request) {
  return fsync(request->aio_fildes) ?: complete(request, 0);
}
int aio_error(const struct aiocb* request) { return request->__err; }
ssize_t aio_return(struct aiocb* request) { return request->__ret; }
int aio_cancel(int file, struct aiocb* request) {
  return fcntl(file, F_GETFD) < 0 ? -1 : AIO_ALLDONE;
}

int aio_suspend(const struct aiocb* const requests[], int count, const struct timespec* limit) {
  return 0;
}

int lio_listio(int mode, struct aiocb* restrict const* restrict requests, int count,
               struct sigevent* restrict event) {
  bool has_failed = false;
  for (int i = 0; i < count; ++i) {
    if (!requests[i] || requests[i]->aio_lio_opcode == LIO_NOP) continue;
    transfer(requests[i], requests[i]->aio_lio_opcode == LIO_WRITE);
    has_failed |= aio_error(requests[i]) != 0;
  }
  if (mode == LIO_NOWAIT) notify(event);
  if (mode == LIO_NOWAIT || !has_failed) return 0;
  errno = EIO;
  return -1;
}

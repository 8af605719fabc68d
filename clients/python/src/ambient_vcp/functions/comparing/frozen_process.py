# SPDX-License-Identifier: Apache-2.0
"""A copy of this process that keeps its state, and forks again for each run that is asked of it.

The client's other threads do not exist in the copy, and their locks may be held forever. So the
copy never returns to its caller, touches none of its connections, and every run has a time limit.
"""

from __future__ import annotations

import gc
import os
import shutil
import signal
import socket
import sys
import tempfile
import threading
import time
import warnings
import weakref
from collections.abc import Callable
from contextlib import nullcontext, suppress
from pathlib import Path
from typing import NoReturn

MAX_PROCESSES = 200  # Each takes a descriptor, of which some systems allow only 256.
IDLE_SECONDS = 1.0  # how often a waiting copy checks that its parent lives
BUSY_SECONDS = 0.005  # how often it checks whether a run has ended
EXIT_SECONDS = 5

_ALIVE: weakref.WeakSet[FrozenProcess] = weakref.WeakSet()
_RUNNING = threading.Semaphore(os.cpu_count() or 1)
# In Python 3.14, a copy that is made while another thread warns would hang at its first warning.
_WARNINGS_LOCK = vars(warnings)["_lock"] if sys.version_info[:2] == (3, 14) else nullcontext()


class NoOutcome(Exception):
    """A call could not be run locally, or has not ended normally. The message says why."""


class FrozenProcess:
    """Forks now. `work` gets the temporary `folder`, which lives as long as this object does.
    Raises NoOutcome or OSError."""

    def __init__(self, work: Callable[[Path], None]) -> None:
        if not hasattr(os, "fork"):
            raise NoOutcome("this system has no fork")
        if len(_ALIVE) >= MAX_PROCESSES:
            raise NoOutcome(f"{MAX_PROCESSES} calls are already waiting for their comparison")
        _ignore_fork_warning()
        parent = os.getpid()
        self._channel, theirs = socket.socketpair()
        with theirs:
            self.folder = Path(tempfile.mkdtemp(prefix="ambient-vcp-compare-")).resolve()
            try:
                with _WARNINGS_LOCK:
                    child = os.fork()
            except (OSError, RuntimeError) as error:  # The latter is raised at exit.
                self._channel.close()
                self.folder.rmdir()
                raise NoOutcome(f"this process cannot fork: {error}") from error
            if child == 0:
                _serve(theirs, parent, self.folder, work)
        self._end = weakref.finalize(self, _end, parent, child, self._channel, self.folder)
        _ALIVE.add(self)

    def run(self, seconds: float) -> None:
        """Runs the work once, from the frozen state. Raises NoOutcome or OSError."""
        with _RUNNING:  # Every run that holds this has a time limit too.
            try:
                self._channel.settimeout(seconds)
                self._channel.sendall(b"r")
                status = self._channel.recv(1)
            except TimeoutError:
                raise NoOutcome(f"its local run took more than {seconds:.0f} s") from None
        if not status and not self._end.alive:
            raise NoOutcome("the program ended before its local run did")
        if status != b"\0":
            code = int.from_bytes(status, "big", signed=True)
            how = f" with signal {-code}" if code < 0 else f" with status {code}" if code else ""
            raise NoOutcome(f"its local run crashed{how}")

    def close(self) -> None:
        """Ends the copy with all that it has started. Any thread may call this at any time."""
        _ALIVE.discard(self)
        self._end()


def _ignore_fork_warning() -> None:
    """Python warns that a fork may hang on a lock, for which every run has its time limit."""
    # Any change of the filters makes Python show again the warnings that it shows only once.
    if not any(getattr(it[3], "pattern", None) == __name__ for it in warnings.filters[:1]):
        warnings.filterwarnings("ignore", ".* is multi-threaded", DeprecationWarning, __name__)


def _end(parent: int, child: int, channel: socket.socket, folder: Path) -> None:
    if os.getpid() != parent:
        return
    for kill in (os.killpg, os.kill):  # The child may not have its own group yet.
        with suppress(OSError):
            kill(child, signal.SIGKILL)
    deadline = time.monotonic() + EXIT_SECONDS
    with suppress(ChildProcessError):  # The program may collect all children itself.
        while not os.waitpid(child, os.WNOHANG)[0] and time.monotonic() < deadline:
            time.sleep(0.001)
    with suppress(OSError):
        channel.shutdown(socket.SHUT_RDWR)  # This wakes a thread that waits in `run`.
    channel.close()
    shutil.rmtree(folder, ignore_errors=True)


def _serve(
    channel: socket.socket, parent: int, folder: Path, work: Callable[[Path], None]
) -> NoReturn:
    def is_asked(seconds: float) -> bool:
        channel.settimeout(seconds)
        with suppress(TimeoutError):
            if channel.recv(1):
                return True
            raise EOFError
        if os.getppid() != parent:  # Another fork of the parent may hold the channel open.
            raise EOFError
        return False

    try:
        _detach(channel.fileno())
        while True:
            if not is_asked(IDLE_SECONDS):
                continue
            if (worker := os.fork()) == 0:
                _work(channel, folder, work)
            while not (ended := os.waitpid(worker, os.WNOHANG))[0]:
                is_asked(BUSY_SECONDS)
            code = min(os.waitstatus_to_exitcode(ended[1]), 127)
            channel.sendall(code.to_bytes(1, "big", signed=True))
    finally:
        try:  # A parent that was killed could not clean up.
            shutil.rmtree(folder, ignore_errors=True)
            os.killpg(os.getpid(), signal.SIGKILL)
        finally:
            os._exit(1)


def _work(channel: socket.socket, folder: Path, work: Callable[[Path], None]) -> NoReturn:
    try:
        channel.close()
        work(folder)
        os._exit(0)
    finally:
        os._exit(1)


def _detach(kept: int) -> None:
    """Cuts this process off from the terminal, files, connections and signals of its parent."""
    gc.disable()  # The finalisers of the parent's garbage might delete its files.
    os.setsid()
    for number in signal.valid_signals():
        if number == signal.SIGCHLD or callable(signal.getsignal(number)):
            signal.signal(number, signal.SIG_DFL)
    # Closing the descriptors would free their numbers, which objects of the parent still use.
    nowhere = os.open(os.devnull, os.O_RDWR)
    for descriptor in {0, 1, 2, *map(int, os.listdir("/dev/fd"))} - {kept, nowhere}:
        os.dup2(nowhere, descriptor)
    for name, mode in ("stdin", "r"), ("stdout", "w"), ("stderr", "w"):
        stream = open(os.devnull, mode, encoding="utf-8", errors="backslashreplace")  # noqa: SIM115
        setattr(sys, name, stream)
        setattr(sys, f"__{name}__", stream)

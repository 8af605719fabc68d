# SPDX-License-Identifier: Apache-2.0
"""A relay in front of a PostgreSQL server that can stall, throttle or lose connections."""

import contextlib
import shutil
import socket
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

SOCKET = ".s.PGSQL.5432"
PACKET_BYTES = 1 << 15


class Link:
    """One connection through a Wire."""

    def __init__(self, client: socket.socket, server: socket.socket) -> None:
        self.client = client
        self.server = server
        self.silent = False

    def silence(self) -> None:
        """Discards all further data. Neither side notices, even if the other closes."""
        self.silent = True

    def drop(self) -> None:
        """Silences the connection, and closes it on the server's side only."""
        self.silence()
        _shut_down(self.server)

    def close(self) -> None:
        _shut_down(self.client)
        _shut_down(self.server)


class Wire:
    """Listens on a socket in a private directory, and forwards to `server_directory()`."""

    def __init__(self, server_directory: Callable[[], Path]) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="vcp-wire-"))
        self._server_directory = server_directory
        self._links: set[Link] = set()
        self._watch: tuple[bytes, Callable[[Link], None]] | None = None
        self._directions = (_Direction(), _Direction())
        self._passes = threading.Event()
        self._passes.set()
        self._listener = socket.socket(socket.AF_UNIX)
        self._listener.bind(str(self.directory / SOCKET))
        self._listener.listen(100)
        # When the tests run as root, a standby connects as the user postgres.
        self.directory.chmod(0o755)
        (self.directory / SOCKET).chmod(0o777)
        _start(self._accept)

    @property
    def url(self) -> str:
        return f"postgresql:///postgres?user=vcp&host={self.directory}"

    def cut(self) -> None:
        """Holds back all data. Connections still look alive, and new ones are accepted."""
        self._passes.clear()

    def mend(self) -> None:
        """Delivers what `cut` held back, even if its sender has given up."""
        self._passes.set()

    def throttle(self, bytes_per_second: float | None) -> None:
        """Limits each direction, for all connections together. None lifts the limit."""
        for direction in self._directions:
            direction.bytes_per_second = bytes_per_second

    def watch(self, marker: bytes, react: Callable[[Link], None]) -> None:
        """Calls `react` whenever the server sends `marker`, before that data is forwarded."""
        self._watch = (marker, react)

    def end(self) -> None:
        _shut_down(self._listener)
        self._listener.close()
        self.mend()
        for link in list(self._links):
            link.close()
        shutil.rmtree(self.directory, ignore_errors=True)

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                _start(self._serve, self._listener.accept()[0])

    def _serve(self, client: socket.socket) -> None:
        self._passes.wait()
        with client, socket.socket(socket.AF_UNIX) as server:
            try:
                server.connect(str(self._server_directory() / SOCKET))
            except OSError:
                return
            link = Link(client, server)
            self._links.add(link)
            responses = _start(self._forward, link, True)
            self._forward(link, False)
            responses.join()
            self._links.discard(link)

    def _forward(self, link: Link, from_server: bool) -> None:
        source, target = (link.server, link.client) if from_server else (link.client, link.server)
        try:
            while data := source.recv(PACKET_BYTES):
                self._passes.wait()
                if from_server and self._watch and self._watch[0] in data and not link.silent:
                    self._watch[1](link)
                if not link.silent:
                    self._directions[from_server].carry(len(data))
                    target.sendall(data)
            self._passes.wait()
            if not link.silent:
                target.shutdown(socket.SHUT_WR)
        except OSError:
            if not link.silent:
                link.close()


class _Direction:
    """One direction of a network link, which carries one packet at a time."""

    # A thread that wakes up late may catch up by this much, so that a busy machine does not make
    # the link slower than intended.
    CATCH_UP_S = 0.1

    def __init__(self) -> None:
        self.bytes_per_second: float | None = None
        self._lock = threading.Lock()
        self._free_at = 0.0

    def carry(self, size: int) -> None:
        """Returns when `size` more bytes have crossed the link."""
        if (rate := self.bytes_per_second) is None:
            return
        with self._lock:
            now = time.monotonic()
            self._free_at = max(self._free_at, now - self.CATCH_UP_S) + size / rate
            delay = self._free_at - now
        time.sleep(max(0.0, delay))


def _shut_down(connection: socket.socket) -> None:
    with contextlib.suppress(OSError):  # The other side may have closed it already.
        connection.shutdown(socket.SHUT_RDWR)


def _start(target: Callable[..., None], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=target, args=arguments, daemon=True)
    thread.start()
    return thread

# SPDX-License-Identifier: Apache-2.0
"""The sockets and threads of the relays that tests put in front of a server on loopback."""

import contextlib
import socket
import threading
from collections.abc import Callable
from typing import Self


class Listener:
    """Listens on a free port, and calls `serve` for each connection in a thread of its own."""

    def __init__(self, serve: Callable[[socket.socket], None]) -> None:
        self._socket = socket.create_server(("127.0.0.1", 0))
        self.port = self._socket.getsockname()[1]
        self.url = f"http://127.0.0.1:{self.port}"
        start(self._accept, serve)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        shut_down(self._socket)
        self._socket.close()

    def _accept(self, serve: Callable[[socket.socket], None]) -> None:
        while True:
            start(serve, _without_delay(self._socket.accept()[0]))


def connect(port: int) -> socket.socket:
    return _without_delay(socket.create_connection(("127.0.0.1", port)))


def shut_down(connection: socket.socket) -> None:
    with contextlib.suppress(OSError):  # The other side may have closed it already.
        connection.shutdown(socket.SHUT_RDWR)


def start(work: Callable[..., None], *arguments: object) -> None:
    """Runs `work` in a thread, which ends quietly when one of its connections is closed."""

    def run() -> None:
        with contextlib.suppress(OSError):
            work(*arguments)

    threading.Thread(target=run, daemon=True).start()


def _without_delay(connection: socket.socket) -> socket.socket:
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection

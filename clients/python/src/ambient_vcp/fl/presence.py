# SPDX-License-Identifier: Apache-2.0
"""Keeps a client in its job while it trains, and while the coordinator is away."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import httpx

from ..base.errors import ApiError, MeshError, Unreachable, logger

Request = Callable[..., httpx.Response]  # like `Mesh.request`

VALID_SECONDS = 30  # A client that has been silent for this long is replaced in its cohort.
LEAVE_SECONDS = 2.0  # An unreachable coordinator delays Ctrl-C by at most this time.
RETRY_SECONDS = 10.0


def outlasting[T](request: Callable[..., T], has_succeeded: bool = False) -> Callable[..., T]:
    """Returns a `request` that waits out any outage, and logs a warning while it does.

    Until one request has succeeded it fails as usual, so that a wrong address is noticed.
    """

    def send(*arguments: Any, **options: Any) -> T:
        nonlocal has_succeeded
        while True:
            try:
                answer = request(*arguments, **options)
            except MeshError as error:
                if not (has_succeeded and _is_outage(error)):
                    raise
                logger.warning("still waiting for the coordinator: %s", error)
                time.sleep(RETRY_SECONDS)
            else:
                has_succeeded = True
                return answer

    return send


@contextmanager
def staying_announced(announce: Callable[[int], object]) -> Iterator[None]:
    """Renews an announcement in the background, and withdraws it at the end.

    `announce` takes the number of seconds for which the client promises to stay.
    """
    leaving = threading.Event()

    def try_to_announce(seconds: int) -> None:
        try:
            announce(seconds)
        except MeshError as error:
            # If the error lasts, the client's next request reports it.
            logger.debug("cannot announce the client: %s", error)

    def renew() -> None:
        while not leaving.wait(VALID_SECONDS / 3):
            try_to_announce(VALID_SECONDS)
        try_to_announce(0)

    thread = threading.Thread(target=renew, name="ambient-vcp-announce", daemon=True)
    thread.start()
    try:
        yield
    finally:
        leaving.set()
        thread.join(LEAVE_SECONDS)


def _is_outage(error: MeshError) -> bool:
    if isinstance(error, ApiError):
        # The kind is unknown if a proxy responded in place of the coordinator.
        return error.status == 500 or error.kind == "unknown"
    return isinstance(error, Unreachable)

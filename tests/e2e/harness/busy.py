# SPDX-License-Identifier: Apache-2.0
"""Keeps a vcpd busy with every kind of request that suspends a coroutine or occupies a pool."""

import contextlib
import itertools
import json
import os
import socket
import threading
import time
from collections import Counter

from . import modules, tasks
from .rest import authorized
from .wait import eventually

LONGEST_S = 300
# The first two never end, and a backup has the lowest priority, so it may starve.
UNAWAITED = ("endless wait", "endless stream", "backup")


def large_module(serial):
    """Returns a module of 600 KB that takes a moment to check, and differs for each serial."""
    count = 200
    body = modules.code(b"\x41\x01\x1a" * 1000)
    return (b"\0asm\1\0\0\0" + modules.section(1, b"\x60\0\0")
            + modules.section(3, *[b"\0"] * count)
            + modules.section(7, modules.function_export(b"f", 0))
            + modules.section(10, *[body] * count)
            + modules.custom_section(b"serial", str(serial).encode()))


def _requests(daemon):
    """Returns a function for each kind of request, which turns a serial number into its bytes."""
    module = tasks.upload(daemon.admin, modules.echo())
    parked = tasks.park(daemon.admin, module)["task_id"]
    blob = daemon.admin.send("POST", "blobs", "application/octet-stream", os.urandom(2**22))

    def get(path):
        return lambda _serial: authorized(daemon, target=f"/api/v1/{path}")

    def post(path, media_type, make_body):
        def request(serial):
            body = make_body(serial)
            return authorized(daemon, f"Content-Type: {media_type}", f"Content-Length: {len(body)}",
                              f"Idempotency-Key: {os.urandom(8).hex()}",
                              method="POST", target=f"/api/v1/{path}") + body
        return request

    task = tasks.body(module)
    return {
        "module": post("modules", "application/wasm", large_module),
        "blob": post("blobs", "application/octet-stream", lambda _: os.urandom(2**20)),
        "task": post("tasks?wait=1", "application/json", lambda _: json.dumps(task).encode()),
        "batch": post("tasks/batch", "application/x-ndjson", lambda _: tasks.lines(*[task] * 100)),
        "download": get(f"blobs/{blob.json()['blob_id']}/content"),
        "list": get("tasks?status=completed"),
        "backup": get("backup"),
        "endless wait": get(f"tasks/{parked}?wait=3600"),
        "endless stream": get("events"),
    }


@contextlib.contextmanager
def busy(daemon):
    """Repeats the requests, each kind on a thread of its own, whatever becomes of them. The block
    begins when every kind that is not in UNAWAITED has succeeded once."""
    requests = _requests(daemon)
    succeeded = Counter()
    done = threading.Event()
    too_late = time.monotonic() + LONGEST_S
    connections = {}

    def repeat(kind):
        for serial in itertools.count():
            with contextlib.suppress(OSError, ValueError), daemon.raw(timeout=60) as connection:
                connections[kind] = connection
                connection.send(requests[kind](serial))
                answer = connection.response()
                succeeded[kind] += answer is not None and answer.status < 300
            if done.wait(0.05) or time.monotonic() > too_late:
                return

    threads = [threading.Thread(target=repeat, args=[kind]) for kind in requests]
    for thread in threads:
        thread.start()
    try:
        for kind in requests:
            if kind not in UNAWAITED:
                eventually(lambda kind=kind: succeeded[kind], f"a {kind} succeeds", 180)
        yield
    finally:
        done.set()
        while any(thread.is_alive() for thread in threads):
            for connection in list(connections.values()):
                with contextlib.suppress(OSError):
                    connection.socket.shutdown(socket.SHUT_RDWR)
            time.sleep(0.05)

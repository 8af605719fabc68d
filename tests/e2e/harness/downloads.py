# SPDX-License-Identifier: Apache-2.0
"""Tasks whose content is large enough for its way to a node to matter."""

import os
from typing import Any

from . import modules, tasks
from .expect import ok
from .programs import Daemon

SIGNED = b"X-Amz-Signature="


def upload_blob(daemon: Daemon, content: bytes) -> str:
    answer = daemon.admin.send("POST", "blobs", "application/octet-stream", content, timeout=600)
    return str(ok(answer, 200, 201)["blob_id"])


def run_with_input(daemon: Daemon, size: int, **members: Any) -> None:
    """Runs a task on new random input, which a node accepts only if it has the right hash."""
    blob = upload_blob(daemon, os.urandom(size))
    tasks.completed(daemon.admin, modules.unlabelled(0), wait=60, input_blob=blob, **members)


def compressible_module(size: int) -> str:
    """Returns a new module with `size` bytes of data, which gzip shrinks to about 60 %."""
    data = os.urandom(size // 2).hex()
    return f"""(module (memory (export "memory") {size // 65536 + 1})
      (data (i32.const 0) "{data}") (func (export "_start")))"""


def response(status: str, body: bytes, *headers: str) -> bytes:
    lines = [f"HTTP/1.1 {status}", f"Content-Length: {len(body)}", *headers, "", ""]
    return "\r\n".join(lines).encode() + body

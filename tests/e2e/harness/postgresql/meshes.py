# SPDX-License-Identifier: Apache-2.0
"""Small meshes with content and receipts, and copies of their directories and databases."""

import hashlib
import itertools
import os
import shutil
from pathlib import Path

from harness.expect import ok
from harness.node import FakeNode
from harness.programs import Daemon
from harness.tlog.receipt_log import checkpoint_of
from harness.wait import eventually

from .shared import Database

_numbers = itertools.count()


def add_work(daemon: Daemon, receipts: int = 1) -> bytes:
    """Uploads a new blob, which it returns, and adds receipts to the published log."""
    blob = os.urandom(20_000)
    client = daemon.admin
    ok(client.send("POST", "blobs", "application/octet-stream", blob), 201)
    size = checkpoint_of(daemon)[1] + receipts
    daemon.forget_tokens()
    node = FakeNode(daemon, f"node-{next(_numbers)}")
    for _ in range(receipts):
        ok(node.result(node.leased(client), b"answer"))
    eventually(lambda: checkpoint_of(daemon)[1] == size, "a checkpoint of all receipts")
    return blob


def serves_blob(daemon: Daemon, blob: bytes) -> bool:
    answer = daemon.admin.get(f"blobs/sha256:{hashlib.sha256(blob).hexdigest()}/content")
    return answer.status == 200 and answer.body == blob


def files_of(directory: Path) -> dict[str, bytes]:
    return {str(path.relative_to(directory)): path.read_bytes()
            for path in directory.rglob("*") if path.is_file()}


def give_key(source: Path, target: Path) -> None:
    """Creates a data directory that contains only the log key of `source`."""
    target.mkdir(mode=0o700, exist_ok=True)
    shutil.copy(source / "log.key", target)


def remove_labels(directory: Path) -> None:
    """Leaves only the files that release 0.2.0 wrote."""
    for name in ("mesh", "store/mesh", "content/mesh", "checkpoint"):
        (directory / name).unlink(missing_ok=True)
    lines = (directory / "log.key").read_text().splitlines(keepends=True)
    (directory / "log.key").write_text("".join(line for line in lines if line[0] != "#"))


class Databases:
    """The named databases on one server."""

    def __init__(self) -> None:
        self.server = Database("fsync=off")

    def url(self, name: str) -> str:
        return self.server.url.replace("/postgres?", f"/{name}?")

    def create(self, template: str = "template0") -> str:
        """Copies a database that no coordinator is using, and returns the name of the copy."""
        name = f"mesh{next(_numbers)}"
        assert self.server.query(f"create database {name} template {template}")
        return name

    def replace(self, name: str, template: str) -> None:
        """Replaces a database with an earlier copy, even while coordinators are using it."""
        assert self.server.query(f"drop database {name} with (force)")
        assert self.server.query(f"create database {name} template {template}")

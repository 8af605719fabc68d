# SPDX-License-Identifier: Apache-2.0
"""The operations that a coordinator performs on its database, and how a test triggers each."""

import os
from concurrent.futures import ThreadPoolExecutor

from harness.expect import status
from harness.rest import Response
from harness.wait import eventually

from .mesh import INPUT_BYTES, WAIT_S, Mesh


def trigger(event: str) -> str:
    return f"create trigger fault before {event} execute function fault_trigger()"


class Operation:
    """`size` is the number of bytes that the operation transfers; None means any size."""

    # SQL that makes the operation's statements call the function fault().
    hook: str
    # Whether some writes to the mesh fail while this operation fails.
    needed_for_writes: bool

    def __init__(self, mesh: Mesh, size: int | None) -> None:
        self.mesh = mesh
        self.size = size

    def prepare(self) -> None:
        """Runs before the fault begins."""

    def provoke(self) -> Response | None:
        """Starts the operation. Returns the response, if a client waits for the operation."""

    def complete(self) -> None:
        """Returns once the operation has succeeded. Retries the client's request, if any."""


class Commit(Operation):
    hook = trigger("insert on vcp_log")
    needed_for_writes = True

    def provoke(self) -> Response:
        return self.mesh.submit_batch(self.size) if self.size else self.mesh.submit()

    def complete(self) -> None:
        status(self.mesh.submit(), 201)


class Renewal(Operation):
    """The leader renews its lease periodically. With a size, uploads compete with the renewals."""

    hook = trigger("update on vcp_mesh")
    needed_for_writes = True
    UPLOADS = 4

    def provoke(self) -> None:
        if self.size:
            with ThreadPoolExecutor(self.UPLOADS) as pool:
                list(pool.map(self.mesh.add_blob, [self.size // self.UPLOADS] * self.UPLOADS))

    def complete(self) -> None:
        before = self._beat()
        eventually(lambda: self._beat() != before, "a renewal", WAIT_S, interval=0.5)

    def _beat(self) -> str:
        return self.mesh.sql("select beat from vcp_mesh")


class Snapshot(Operation):
    """A snapshot is due after 128 MiB of log, which would take too long to submit. Instead, a row
    that the coordinator has already applied is padded, so that a few more submissions suffice."""

    hook = trigger("insert on vcp_snapshot")
    needed_for_writes = False
    DUE_BYTES = 128 << 20
    SUBMISSIONS = 4

    def prepare(self) -> None:
        if self.size:
            self.mesh.submit_batch(self.size)
        self.mesh.stop()
        kibibytes = (self.DUE_BYTES - self.SUBMISSIONS * INPUT_BYTES) // 1024 + 1
        self.mesh.sql(f"""
            update vcp_log set batch = convert_to(repeat(repeat('x', 1024), {kibibytes}
              - (select sum(length(batch)) / 1024 from vcp_log where position <> 1)::int), 'UTF8')
            where position = 1""")
        self.mesh.start()

    def provoke(self) -> None:
        for _ in range(self.SUBMISSIONS):
            if self.mesh.submit().status != 201:
                return  # The snapshot has begun, and its fault affects commits too.

    def complete(self) -> None:
        eventually(lambda: self.mesh.sql("select snapshot from vcp_mesh") != "0", "a snapshot",
                   WAIT_S, interval=0.5)


class Upload(Operation):
    hook = trigger("insert on vcp_content")
    needed_for_writes = True

    def prepare(self) -> None:
        self._content = os.urandom(self.size or 100_000)

    def provoke(self) -> Response:
        return self.mesh.upload(self._content)

    def complete(self) -> None:
        status(self.mesh.upload(self._content), 200, 201)


class Download(Operation):
    # A select has no triggers, but it evaluates the table's policies.
    hook = """
        alter table vcp_content enable row level security, force row level security;
        create policy everything on vcp_content using (true);
        create policy fault on vcp_content as restrictive for select using (fault())"""
    # A submission needs its module, which a new leader has to fetch.
    needed_for_writes = True

    def prepare(self) -> None:
        self._blob_id = self.mesh.add_blob(self.size or 100_000)
        self.mesh.stop()
        self.mesh.forget_local("content")
        self.mesh.start()

    def provoke(self) -> Response:
        return self.mesh.download(self._blob_id)

    def complete(self) -> None:
        status(self.mesh.download(self._blob_id), 200)


class Removal(Operation):
    """Deleting a blob is a commit. Its content is removed afterwards, in the background."""

    hook = trigger("delete on vcp_content")
    needed_for_writes = False

    def prepare(self) -> None:
        self._blob_id = self.mesh.add_blob(self.size or 100_000)

    def provoke(self) -> None:
        status(self.mesh.delete(self._blob_id), 204)

    def complete(self) -> None:
        digest = self._blob_id.removeprefix("sha256:")
        pieces = f"select count(*) from vcp_content where digest = '\\x{digest}'"
        eventually(lambda: self.mesh.sql(pieces) == "0", "the removal", WAIT_S, interval=0.5)

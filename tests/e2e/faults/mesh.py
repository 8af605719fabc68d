# SPDX-License-Identifier: Apache-2.0
"""A coordinator with a dedicated database, and a record of everything it has acknowledged."""

import json
import os
import shutil
import uuid
from pathlib import Path

from harness import modules, tasks
from harness.expect import b64, ok
from harness.postgresql.shared import Database, ready
from harness.postgresql.wire import Wire
from harness.programs import Daemon, Programs
from harness.rest import Client, Response

# The timeout for operations on which vcpd promises no deadline.
WAIT_S = 120

# A larger input would be stored as content, not in the task's record.
INPUT_BYTES = 3900


class Mesh:
    """The coordinator reaches the database through `wire`, as a role without privileges."""

    def __init__(self, bin_dir: Path, work_dir: Path, server: Database) -> None:
        self.server = server
        self.name = f"mesh_{uuid.uuid4().hex}"
        server.execute(f"create role {self.name} login")
        server.execute(f"create database {self.name} owner {self.name}")
        self.wire = Wire(lambda: server.directory)
        url = f"postgresql:///{self.name}?user={self.name}&host={self.wire.directory}"
        self.daemon = Daemon(Programs(bin_dir), work_dir,
                             args=["--store", url, "--log-format", "json", "--pool-threads", 2])
        self._module_id = ""
        self._tasks: set[str] = set()
        self._blobs: dict[str, bytes] = {}
        self._deleted_blobs: set[str] = set()

    def start(self) -> None:
        ready(self.daemon.start(WAIT_S), WAIT_S)
        self._module_id = self._module_id or tasks.upload(self.admin, modules.echo())

    def stop(self) -> None:
        assert self.daemon.terminate(WAIT_S) == 0

    def end(self) -> None:
        self.daemon.kill()
        self.wire.end()

    @property
    def admin(self) -> Client:
        return self.daemon.admin

    def sql(self, statement: str) -> str:
        return self.server.execute(statement, self.name)

    def log(self) -> list[dict[str, str]]:
        """Returns the entries that the running process has logged."""
        lines = self.daemon.stderr().split(b"\n")[:-1]
        return [json.loads(line) for line in lines if line.startswith(b"{")]

    # --- Requests. Each one records what was acknowledged.

    def submit(self) -> Response:
        answer = self.admin.post("tasks", json=self._submission(), timeout=WAIT_S)
        if answer.status == 201:
            self._tasks.add(answer.json()["task_id"])
        return answer

    def submit_batch(self, total_bytes: int) -> Response:
        """Submits tasks whose inputs add up to `total_bytes`. All must be accepted."""
        count = total_bytes // INPUT_BYTES
        answer = self.admin.send("POST", "tasks/batch", "application/x-ndjson",
                                 tasks.lines(*(self._submission() for _ in range(count))),
                                 timeout=WAIT_S)
        accepted = {line["task_id"] for line in answer.ndjson() if "task_id" in line}
        self._tasks |= accepted
        assert len(accepted) == count, answer.body[-500:]
        return answer

    def upload(self, content: bytes) -> Response:
        answer = self.admin.send("POST", "blobs", "application/octet-stream", content,
                                 timeout=WAIT_S)
        if answer.status in (200, 201):
            self._blobs[answer.json()["blob_id"]] = content
        return answer

    def add_blob(self, size: int) -> str:
        return ok(self.upload(os.urandom(size)), 201)["blob_id"]

    def download(self, blob_id: str) -> Response:
        answer = self.admin.get(f"blobs/{blob_id}/content", timeout=WAIT_S)
        assert answer.status != 200 or answer.body == self._blobs[blob_id], f"{blob_id} changed"
        return answer

    def delete(self, blob_id: str) -> Response:
        del self._blobs[blob_id]
        answer = self.admin.delete(f"blobs/{blob_id}", timeout=WAIT_S)
        if answer.status == 204:
            self._deleted_blobs.add(blob_id)
        return answer

    def _submission(self) -> dict[str, object]:
        return tasks.parked(self._module_id, input=b64(os.urandom(INPUT_BYTES)))

    # --- The contents of the database

    def forget_local(self, *directories: str) -> None:
        """Deletes the stopped coordinator's local copies, so that it has to read the database."""
        for directory in directories:
            shutil.rmtree(self.daemon.data_dir / directory)

    def check_nothing_is_lost(self) -> None:
        """Restarts from the database alone, and checks that everything acknowledged is present."""
        self.stop()
        self.forget_local("replica", "content")
        # The next snapshot would truncate the log here. Deleting these rows forces the coordinator
        # to read the snapshot.
        self.sql("delete from vcp_log using vcp_mesh where position between 0 and snapshot - 1")
        self.start()
        lost = self._tasks - {task["task_id"] for task in self.admin.items("tasks")}
        assert not lost, f"{len(lost)} of {len(self._tasks)} acknowledged tasks are lost"
        for blob_id in self._blobs:
            assert self.download(blob_id).status == 200, f"{blob_id} is lost"
        for blob_id in self._deleted_blobs:
            assert self.admin.get(f"blobs/{blob_id}").status == 404, f"{blob_id} is back"

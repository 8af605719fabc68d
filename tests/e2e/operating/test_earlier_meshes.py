# SPDX-License-Identifier: Apache-2.0
"""Meshes that earlier releases left in the middle of their work open whole, and go on.

Each archive has the data directory as its release wrote it, and `mesh.json`, which holds the
settings, the named tokens and tasks, the open leases, and that release's responses. Members that
differed between two starts of that release are left out. The keys and tokens are only for tests.
"""

import hashlib
import json
import tarfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from harness.expect import b64, ok, output_of
from harness.fakes.clock import ShiftedClock
from harness.programs import Daemon
from harness.rest import Client
from harness.stores import losses
from harness.wait import eventually

ARCHIVES = sorted((Path(__file__).parents[1] / "stores/meshes").glob("*.tar.xz"))

# These are judgements on the records, which a release may improve.
JUDGEMENTS = {"warnings", "share"}
# 0.2.0 counted the same content again for each task that used it.
CORRECTED = {"0.2.0": {"stored_bytes"}}
# Each of these tasks is replayed if the release had its feature.
LATER_KINDS = ["seeded", "f32 product", "NaNs, depth and exceptions"]


class Mesh:
    """A coordinator on a stored mesh. Its clock is set back, so that nothing has expired."""

    def __init__(self, archive: Path, place: Path, start_daemon: Callable[..., Daemon]) -> None:
        with tarfile.open(archive) as packed:
            packed.extractall(place, filter="tar")
        self.release = archive.name.removesuffix(".tar.xz")
        self.place = place
        self.saved = json.loads((place / "mesh.json").read_text())
        clock = ShiftedClock(place)
        clock.shift(days=(self.saved["stopped_at"] - time.time()) / 86400)
        self.daemon = start_daemon(data_dir=place / "data", args=self.saved["settings"],
                                   env=clock.variables)

    def client(self, name: str | None) -> Client:
        return self.daemon.client(name and self.saved["tokens"][name])

    def output(self, task: str) -> bytes:
        path = f"tasks/{self.saved['tasks'][task]}?wait=50"
        return output_of(ok(self.client("admin").get(path, timeout=80)))

    def receipts(self, *arguments: str) -> None:
        """Runs a verb of `vcp receipts` with the log's stored key, and expects success."""
        done = self.daemon.programs.run(
            "vcp", "--server", self.daemon.url, "--token-file", self.daemon.token_file(),
            "receipts", *arguments, "--key", self.saved["log"]["keys"].split()[0], cwd=self.place)
        assert done.returncode == 0, done

    def finish_checks(self) -> None:
        """Waits for the stored checks, which go on by themselves, and whose ends were recorded."""
        ended = [request for request in self.saved["requests"] if request["path"].endswith("/check")
                 and request["response"].get("body", {}).get("status") == "finished"]
        eventually(lambda: all(self.repeat(it)["body"]["status"] == "finished" for it in ended),
                   "the end of the checks")

    def repeat(self, request: dict[str, Any]) -> dict[str, Any]:
        """Sends a stored request again, and returns the response in the stored form."""
        client = self.client(request["by"])
        if "items" in request["response"]:
            return {"items": client.items(request["path"])}
        response = client.get(request["path"])
        return {"status": response.status, "type": response.header("Content-Type"),
                "sha256": f"sha256:{hashlib.sha256(response.body).hexdigest()}",
                "body": response.json() if "body" in request["response"] else None}


@pytest.fixture(params=ARCHIVES, ids=lambda path: path.name.removesuffix(".tar.xz"))
def mesh(request: pytest.FixtureRequest, tmp_path: Path, start_daemon: Any) -> Mesh:
    return Mesh(request.param, tmp_path, start_daemon)


def test_every_response_is_as_it_was(mesh: Mesh) -> None:
    volatile = JUDGEMENTS | CORRECTED.get(mesh.release, set())
    found: list[str] = []
    mesh.finish_checks()
    for number, request in enumerate(mesh.saved["requests"], 1):
        found += losses(request["response"], mesh.repeat(request), request["path"], volatile)
        # A segment that its nodes handed back would fail a minute after the coordinator's start.
        if number % 200 == 0:
            mesh.daemon.restart()
    assert not found, "\n".join(found)


def test_receipts_verify_and_tasks_are_replayed_by_their_ids(mesh: Mesh) -> None:
    (mesh.place / "receipt.json").write_text(mesh.saved["log"]["receipt"])
    mesh.receipts("verify", "receipt.json")
    tasks = mesh.saved["tasks"]
    # `report` prints its variables, which 0.1.0 passed in another order than its receipt has.
    for name in ["report", "numbers", *(name for name in LATER_KINDS if name in tasks)]:
        mesh.receipts("replay", tasks[name])


def test_open_work_ends_and_extends_the_log(mesh: Mesh, start_node: Any) -> None:
    for held in mesh.saved["leases"]:
        lease = held["lease"]
        result = {"node_id": held["node"], "epoch": lease["epoch"], "rank": lease["rank"],
                  "status": "ok", "output": b64(b"said before"), "log": "", "exit_code": 0,
                  "gas_used": 1000, "execution_time_ms": 1}
        node = mesh.client(f"node {held['node']}")
        ok(node.post(f"tasks/{lease['task_id']}/result", json=result))
    assert mesh.output("held") == mesh.output("half a quorum") == b"said before"
    assert mesh.output("half a gang") == b"rank 0 said before"

    start_node(mesh.daemon, args=["--label", "node=real"])
    assert mesh.output("waits for a node") == b"task\0years\0later\0still here"
    assert mesh.output("waits with much") == b"0123456789abcdef" * 8192
    assert mesh.output("waits to be proved") == b'["42"]'

    (mesh.place / "seen").write_text(mesh.saved["log"]["checkpoint"])
    mesh.receipts("monitor", "--once", "--state", "seen")

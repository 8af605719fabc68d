# SPDX-License-Identifier: Apache-2.0
"""Stores written by earlier versions, together with their servers' last responses.

After a release, and before a change of the store's format, run this with the old programs:

    scripts/python tests/e2e/harness/stores.py BIN_DIR tests/e2e/stores/NAME.tar.gz
"""

import json
import sys
import tarfile
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from harness import models, modules, tasks, zk  # noqa: E402
from harness.expect import ok, status  # noqa: E402
from harness.node import FakeNode  # noqa: E402
from harness.programs import Daemon, Programs  # noqa: E402

BYTES = "application/octet-stream"
BLOB = b"blob" * 5000
LISTS = ["tasks", "tasks/dead", "sets", "nodes", "modules", "circuits", "tokens", "fl/jobs"]


def fill(daemon):
    """Creates at least one record of every kind that a store can hold."""
    client = daemon.submitter()
    node = FakeNode(daemon, "node", slots=8)
    module = tasks.upload(client, modules.echo())
    tasks.park(client, module)
    status(client.post(f"tasks/{tasks.park(client, module)['task_id']}/cancel"), 200)
    blob = ok(client.send("POST", "blobs", BYTES, BLOB), 201)["blob_id"]
    tasks.park(client, module, input_blob=blob, files=[{"path": "data/in", "blob_id": blob}],
               name="named", tags={"project": "sample"})
    of = ok(client.post("sets", json={"tasks": 2, "name": "two"}), 201)["set_id"]
    tasks.park(client, module, set_id=of, set_index=0, parameters={"alpha": "0.1"})
    for outcome in ("ok", "trap"):
        lease = node.leased(client, module_id=module)
        status(node.result(lease, bytes(9000), status=outcome, log="said"), 200)
    node.leased(client, module_id=module)  # still running
    zk.provable(client)
    job = models.Job(client, models.model(w=[1, 2]), min_clients=1, rounds=2)
    status(job.update(1, "client", models.model(w=[3, 4])), 202)
    job.reach(2)


def answers(daemon):
    """Reads every resource as the administrator, and returns the responses by path."""
    found = {path: ok(daemon.admin.get(f"{path}?limit=1000"))["items"] for path in LISTS}
    for task in found["tasks"]:
        path = f"tasks/{task['task_id']}"
        found[path] = ok(daemon.admin.get(path))
        if found[path]["status"] == "completed":
            found[f"{path}/receipt"] = ok(daemon.admin.get(f"{path}/receipt"))
    return found


def losses(before: Any, now: Any, where: str, volatile: set[str]) -> Iterator[str]:
    """Yields a line for each member of `before` that `now` lacks or has with another value.

    Members named in `volatile` need only exist.
    """
    if isinstance(before, dict) and isinstance(now, dict):
        for name, value in before.items():
            if name not in now:
                yield f"{where}.{name} is gone"
            elif name not in volatile:
                yield from losses(value, now[name], f"{where}.{name}", volatile)
    elif isinstance(before, list) and isinstance(now, list) and len(before) == len(now):
        for index, value in enumerate(before):
            yield from losses(value, now[index], f"{where}[{index}]", volatile)
    elif now != before:
        yield f"{where} is {now!r:.200}, but was {before!r:.200}"


def make(bin_dir, archive):
    """Fills a new store using these programs, stops them, and archives the store."""
    programs = Programs(bin_dir)
    with tempfile.TemporaryDirectory() as work:
        daemon = Daemon(programs, Path(work) / "vcpd").start()
        try:
            fill(daemon)
            daemon.restart()
            last = answers(daemon)
            daemon.terminate()
        finally:
            programs.end(daemon)
        (daemon.data_dir / "answers.json").write_text(json.dumps(last, indent=1) + "\n")
        with tarfile.open(archive, "w:gz") as packed:
            packed.add(daemon.data_dir, "data")


if __name__ == "__main__":
    make(*sys.argv[1:])

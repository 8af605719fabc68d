# SPDX-License-Identifier: Apache-2.0
"""Runs tasks of every kind on a real mesh, and exports them."""

import json
import tempfile
import zipfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness import modules, tasks
from harness.expect import ok
from harness.node import FakeNode
from harness.offences import catch
from harness.programs import Daemon, NodeAgent, Programs
from harness.runs import completed_run
from harness.stretches.program import INTERVAL, LIMITS, completed, program

Json = dict[str, Any]
WRITES = {"files_bytes": 1 << 20}
RECHECK = {"mode": "recheck"}


def unpack_sample(place: Path) -> tuple[Path, str]:
    """Returns the kept folder of format 1, which `sample` made, and the key of its log."""
    with zipfile.ZipFile(Path(__file__).with_name("format-1.zip")) as archive:
        archive.extractall(place)
    return place / "folder", (place / "log.pub").read_text().strip()


def key_of(daemon: Daemon) -> str:
    return str(daemon.anonymous.get("/log/key").body.decode().strip())


def export(daemon: Daemon, folder: Path, *arguments: object, code: int = 0, url: str = "") -> Any:
    connection = ["--server", url or daemon.url, "--token-file", daemon.token_file()]
    run = daemon.programs.run(
        "vcp", *connection, "receipts", "export", *arguments, "-o", folder, timeout=300
    )
    assert run.returncode == code, run.stderr.decode()
    return run


def offline(programs: Programs, *arguments: object, cwd: Path | None = None) -> Any:
    """Runs `vcp receipts` with a server, a token and a cache that would fail if it used them."""
    env = {
        "VCP_SERVER": "no server",
        "VCP_TOKEN_FILE": "/dev/null/token",
        "XDG_CACHE_HOME": "/dev/null/cache",
    }
    return programs.run("vcp", "receipts", *arguments, env=env, cwd=cwd, timeout=1000)


def report(programs: Programs, *arguments: object, code: int = 0) -> Json:
    run = offline(programs, *arguments, "--json")
    assert run.returncode == code, (run.stdout + run.stderr).decode()
    return dict(json.loads(run.stdout))


def single(daemon: Daemon, source: str, **members: Any) -> str:
    return str(tasks.completed(daemon.admin, source, wait=120, **members)["task_id"])


def start_set(daemon: Daemon, name: str, source: str, rows: list[Json], **common: Any) -> str:
    client = daemon.admin
    set_id = str(ok(client.post("sets", json={"tasks": len(rows), "name": name}), 201)["set_id"])
    body = tasks.body(tasks.upload(client, source), set_id=set_id, **common)
    answers = tasks.batch(client, tasks.lines(*(body | row for row in rows)))
    assert not [answer for answer in answers if "problem" in answer]
    return set_id


def ended(daemon: Daemon, set_id: str) -> str:
    assert ok(daemon.admin.get(f"sets/{set_id}?wait=300", timeout=330))["status"] != "running"
    return set_id


def run_set(daemon: Daemon, name: str, source: str, rows: list[Json], **common: Any) -> str:
    return ended(daemon, start_set(daemon, name, source, rows, **common))


def with_files(daemon: Daemon) -> str:
    files = [{"path": "in/a b?", "text": "x" * 5000}, {"path": "empty", "text": ""}]
    return single(daemon, modules.reading("in/a b?", to="out/c#"), files=files, limits=WRITES)


def sweep(daemon: Daemon) -> str:
    """Runs two rows that complete, and one that fails."""
    rows: list[Json] = [{"inputs": [n], "parameters": {"n": str(n)}} for n in range(2)]
    return run_set(daemon, "Sweep", modules.echo(), [*rows, {"limits": {"gas": 1}}])


def pipeline(daemon: Daemon, width: int = 2) -> str:
    """Runs stages of 1, `width` and 1 tasks, and returns the last, which also has its own file."""
    common = {"limits": WRITES, "verification": RECHECK}
    split = run_set(daemon, "split", modules.writing("part"), [{}], **common)
    fit = run_set(
        daemon,
        "fit",
        modules.reading("in/0/part", to="out/fit"),
        [{}] * width,
        files=[{"path": "in", "from": split}],
        **common,
    )
    files = [{"path": "in", "from": fit}, {"path": "own", "text": "mine"}]
    return run_set(daemon, "merge", modules.reading("in/0/fit", "own"), [{}], files=files, **common)


def reused(daemon: Daemon) -> str:
    first, second = (
        single(daemon, modules.clock_and_random(), reuse=True, argv=["reused"]) for _ in range(2)
    )
    assert ok(daemon.admin.get(f"tasks/{second}"))["reused_from"] == first
    return second


def runs_in_a_set(daemon: Daemon) -> str:
    return run_set(daemon, "run", modules.counting_in_state(3), [{"segments": 3}])


def resumed(daemon: Daemon) -> str:
    """Resumes a task without a seed, with another distance between its checkpoints."""
    first = tasks.failed(
        daemon.admin,
        program(3),
        "out_of_gas",
        wait=120,
        checkpoint_gas=INTERVAL,
        limits=LIMITS | {"gas": 3 * INTERVAL // 2},
    )
    body = {"resume": True, "limits": {"gas": 10**12}, "checkpoint_gas": 700_000_000}
    second = ok(daemon.admin.post(f"tasks/{first['task_id']}/retry", json=body), 201)
    assert second["retry"]["resumed"] == 1
    return str(completed(daemon.admin, second["task_id"])["task_id"])


def repaired(daemon: Daemon) -> str:
    """Lets a played node answer a sweep without seeds wrongly, and a real one repair it."""
    liar = FakeNode(daemon, "liar")
    set_id = start_set(
        daemon, "repaired", modules.clock_and_random(), [{}, {}], requirements=liar.requirements()
    )
    for _ in range(2):
        ok(liar.result(liar.lease_one(), b"wrong"))
    catch(liar)
    ok(liar.client.post("nodes/liar/leave"))
    honest = NodeAgent(
        daemon.programs,
        daemon.work_dir / "honest",
        daemon,
        node_id="honest",
        args=["--label", "node=liar"],
    ).start()
    ok(daemon.admin.post(f"sets/{set_id}/retry", json={"suspect": True}))
    ended(daemon, set_id)
    honest.terminate()
    daemon.programs.end(honest)
    return set_id


def sample(daemon: Daemon) -> list[str]:
    """Runs the tasks of the kept folder, whose rows the forgeries know by their names."""
    clock = run_set(daemon, "clock", modules.clock_and_random(), [{}], running_clock=True)
    return [sweep(daemon), pipeline(daemon), runs_in_a_set(daemon), clock]


# For each kind: what runs it and returns an id, and how many tasks the export of that id has.
KINDS: dict[str, tuple[Callable[[Daemon], str], int]] = {
    "random": (lambda daemon: single(daemon, modules.clock_and_random()), 1),
    "environment": (
        lambda daemon: single(
            daemon, modules.environment(), env={"\uff21": "1", "\U0001f600": "2"}
        ),
        1,
    ),
    "files": (with_files, 1),
    "sweep": (sweep, 2),
    "pipeline": (pipeline, 4),
    "gang": (
        lambda daemon: single(daemon, modules.clock_and_random(), requirements={"min_nodes": 2}),
        1,
    ),
    "reused": (reused, 1),
    "segments": (
        lambda daemon: completed_run(daemon.admin, 3, files=[{"path": "own", "text": "x"}])[0],
        3,
    ),
    "runs-in-a-set": (runs_in_a_set, 3),
    "checkpoints": (
        lambda daemon: single(daemon, program(2), limits=LIMITS, checkpoint_gas=INTERVAL),
        1,
    ),
    "resumed": (resumed, 1),
    "clock": (
        lambda daemon: single(daemon, modules.solver(), success_codes=[10], running_clock=True),
        1,
    ),
    "repaired": (repaired, 2),
}


def export_every_kind(programs: Programs, place: Path) -> str:
    """Exports each of KINDS to `place / kind`, destroys the mesh, and returns its log's key."""
    with tempfile.TemporaryDirectory() as mesh:
        daemon = Daemon(programs, Path(mesh, "vcpd")).start()
        nodes = [
            NodeAgent(programs, Path(mesh, name), daemon, node_id=name).start()
            for name in ("first", "second")
        ]
        try:
            for kind, (run, _) in KINDS.items():
                export(daemon, place / kind, run(daemon))
            return key_of(daemon)
        finally:
            for process in (*nodes, daemon):
                programs.end(process)

# SPDX-License-Identifier: Apache-2.0
"""The steps of test_pairs.py through the REST API, vcp and the Python package."""

import tempfile
from base64 import b64decode
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any, NamedTuple

from pair_features import Json, Options

from ambient_vcp import Mesh
from harness import tasks
from harness.expect import b64, ok
from harness.rest import Client

PROGRAM = Path("probe.wasm")
SET_SIZE = 2
Vcp = Callable[..., CompletedProcess[bytes]]


class Work(NamedTuple):
    kind: str  # "tasks" or "sets"
    id: str

    @property
    def path(self) -> str:
        return f"{self.kind}/{self.id}"


class Outcome(NamedTuple):
    output: bytes
    log: str
    files: dict[str, bytes]


def outcome_of_command(vcp: Vcp, *command: object, keeps_files: bool) -> Outcome:
    with tempfile.TemporaryDirectory() as folder:
        ran = vcp(*command, *(["--out", folder] if keeps_files else []))
        assert ran.returncode == 0, ran.stderr
        log = [it for it in ran.stderr.decode().splitlines(True) if not it.startswith("vcp: ")]
        files = {it.name: it.read_bytes() for it in Path(folder).glob("[!.]*")}
        return Outcome(ran.stdout, "".join(log), files)


@dataclass
class ThroughApi:
    api: Client

    def submit(self, kind: str, options: Options) -> str:
        body = tasks.body(tasks.upload(self.api, PROGRAM.read_bytes()), **options.members)
        body["requirements"] = tasks.requirements(**body["requirements"])
        if "input" in body:
            content = body.pop("input").read_bytes()
            blob = self.api.send("POST", "blobs", "application/octet-stream", content)
            body["input_blob"] = ok(blob, 200, 201)["blob_id"]
        if "files" in body:
            body["files"] = [{"path": it.name, "base64": b64(it.read_bytes())}
                             if isinstance(it, Path) else it for it in body["files"]]
        if kind == "tasks":
            return self._id_of(ok(self.api.post("tasks", json=body), 201))
        body["set_id"] = ok(self.api.post("sets", json={"tasks": SET_SIZE}), 201)["set_id"]
        for line in tasks.batch(self.api, tasks.lines(*[body] * SET_SIZE)):
            assert "task_id" in line, line
        return str(body["set_id"])

    def cancel(self, work: Work) -> None:
        ok(self.api.post(f"{work.path}/cancel"))

    def retry(self, work: Work, options: Options) -> str:
        retried = ok(self.api.post(f"{work.path}/retry", json=options.members), 200, 201)
        return self._id_of(retried) if work.kind == "tasks" else work.id

    def outcome(self, task: str, keeps_files: bool) -> Outcome:
        listed = self.api.items(f"tasks/{task}/files") if keeps_files else []
        files = {it["path"]: self.api.get(f"tasks/{task}/files/{it['path']}").body for it in listed}
        result = ok(self.api.get(f"tasks/{task}"))["result"]
        log = "".join(part["log"] for part in result.get("parts") or [result])
        return Outcome(self.api.get(f"tasks/{task}/output").body, log, files)

    def _id_of(self, task: Json) -> str:
        """Also checks that an output in the response, as after a reuse, is the real one."""
        if (output := (task.get("result") or {}).get("output")) is not None:
            assert b64decode(output) == self.api.get(f"tasks/{task['task_id']}/output").body
        return str(task["task_id"])


@dataclass
class ThroughVcp:
    vcp: Vcp

    def submit(self, kind: str, options: Options) -> str:
        command: list[object] = ["submit", PROGRAM]
        if kind == "sets":  # --count would give each task another seed.
            Path("rows.csv").write_text("row\n" + "x\n" * SET_SIZE)
            command = ["sets", *command, "--parameters-file=rows.csv"]
        return self._run(*command, *options.local, *options.remote, "--no-wait")

    def cancel(self, work: Work) -> None:
        self._run(work.kind, "cancel", work.id)

    def retry(self, work: Work, options: Options) -> str:
        printed = self._run(work.kind, "retry", work.id, *options.remote)
        return printed if work.kind == "tasks" else work.id

    def outcome(self, task: str, keeps_files: bool) -> Outcome:
        return outcome_of_command(self.vcp, "tasks", "wait", task, keeps_files=keeps_files)

    def _run(self, *command: object) -> str:
        ran = self.vcp(*command)
        assert ran.returncode == 0, ran.stderr
        return ran.stdout.decode().strip()


@dataclass
class ThroughPython:
    mesh: Mesh

    def submit(self, kind: str, options: Options) -> str:
        members: dict[str, Any] = dict(options.members)
        argv, given = members.pop("argv", []), members.pop("input", None)
        if kind == "tasks":
            return self.mesh.submit(PROGRAM, *argv, input=given, **members).id
        inputs = [given] * SET_SIZE
        return self.mesh.sets.submit(PROGRAM, [argv] * SET_SIZE, inputs=inputs, **members).id

    def cancel(self, work: Work) -> None:
        if work.kind == "sets":
            self.mesh.sets.cancel(work.id)
        else:
            self.mesh.task(work.id).cancel()

    def retry(self, work: Work, options: Options) -> str:
        if work.kind == "sets":
            return self.mesh.sets.retry(work.id, **options.members).id
        return self.mesh.retry(work.id, **options.members).id

    def outcome(self, task: str, keeps_files: bool) -> Outcome:
        answer = self.mesh.task(task).result()
        return Outcome(answer.bytes, answer.shown_log, dict(answer.files) if keeps_files else {})


Through = ThroughApi | ThroughVcp | ThroughPython

# SPDX-License-Identifier: Apache-2.0
"""Retries where they meet other features: stopped submissions, quotas, files and reuse."""

import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from ambient_vcp import Mesh
from harness import modules, tasks
from harness.expect import invalid, ok, output_of, problem
from harness.node import FakeNode

KEPT = {"files_bytes": 1 << 20}


@pytest.fixture
def node(make_node: Callable[..., Any]) -> Any:
    return make_node(features=["files", "output_files", "seed", "segments"])


def new_set(client: Any, size: int, **terms: Any) -> str:
    return str(ok(client.post("sets", json={"tasks": size, **terms}), 201)["set_id"])


def end_next(node: Any, status: str = "ok") -> Any:
    """Ends the next task, and returns its lease."""
    lease = node.lease_one()
    ok(node.result(lease, status=status))
    return lease


# --- Sets that were stopped during submission


def test_a_set_that_lacks_tasks_never_completes(server: Any, node: Any, vcp: Any) -> None:
    client = server.admin
    of = new_set(client, 8, on_failure="cancel")
    node.submit(client, set_id=of)
    end_next(node, "trap")
    missing = "7 of 8 tasks were never submitted"
    assert missing in vcp("sets", "retry", of).stderr.decode()
    later = node.submit(client, after=[of])["task_id"]
    end_next(node)

    info = ok(client.get(f"sets/{of}"))
    assert (info["status"], info["completed"], info["never_submitted"]) == ("cancelled", 1, 7)
    assert ok(client.get(f"tasks/{later}?wait=30"))["status"] == "cancelled"
    waited = vcp("sets", "wait", of)
    assert waited.returncode == 1 and missing in waited.stderr.decode()
    assert missing in vcp("sets", "output", of).stderr.decode()
    mesh = Mesh(server.url, server.admin_token, ca_file=server.ca_file)
    with mesh:
        for call in (mesh.sets.table, mesh.sets.retry_with_dependents):
            with pytest.warns(Warning, match=missing):
                call(of)


def test_a_set_without_any_task_stays_cancelled_after_a_restart(start_daemon: Any) -> None:
    daemon = start_daemon()
    of = new_set(daemon.admin, 3)
    ok(daemon.admin.post(f"sets/{of}/cancel"))
    daemon.restart()
    info = ok(daemon.admin.post(f"sets/{of}/retry"))
    assert (info["status"], info["never_submitted"]) == ("cancelled", 3)


# --- The limit of pending tasks


class FailedSet:
    """A set of three failed tasks, whose owner may have two pending ones."""

    def __init__(self, daemon: Any) -> None:
        self.daemon, self.client, self.node = daemon, daemon.admin, FakeNode(daemon, "node")
        self.id = new_set(self.client, 3)
        for index in range(3):
            self.node.submit(self.client, set_id=self.id)
            if index == 2:
                self.dependent = self.node.submit(self.client, after=[self.id])["task_id"]
            end_next(self.node, "trap")
        assert ok(self.client.get(f"tasks/{self.dependent}?wait=30"))["status"] == "cancelled"

    def statuses(self) -> list[str]:
        return [task["status"] for task in self.client.items(f"sets/{self.id}/tasks")]


@pytest.fixture
def failed(start_daemon: Any) -> FailedSet:
    return FailedSet(start_daemon(args=["--max-pending-per-owner", "2"]))


def test_a_cursor_continues_a_retry_without_repeating_a_task(failed: FailedSet) -> None:
    path = f"sets/{failed.id}/retry?partial=true"
    cursor = ok(failed.client.post(path))["next_cursor"]
    assert failed.statuses() == ["pending", "pending", "failed"]
    assert ok(failed.client.post(f"{path}&cursor={cursor}"))["next_cursor"] == cursor
    assert "not all" in problem(failed.client.post(f"sets/{failed.id}/retry"), 429)["detail"]
    for _ in range(2):
        end_next(failed.node, "trap")
    assert "next_cursor" not in ok(failed.client.post(f"{path}&cursor={cursor}"))
    assert failed.statuses() == ["failed", "failed", "pending"]
    for text in (b"1", b"1.2", b"..", b"1.x.2"):
        invalid(failed.client.post(f"{path}&cursor={text.hex()}"), "?cursor")


def test_cancelling_a_set_ends_its_retry(failed: FailedSet) -> None:
    path = f"sets/{failed.id}/retry?partial=true"
    cursor = ok(failed.client.post(path))["next_cursor"]
    ok(failed.client.post(f"sets/{failed.id}/cancel"))
    problem(failed.client.post(f"{path}&cursor={cursor}"), 409)


@pytest.mark.parametrize("dependents", [False, True])
@pytest.mark.parametrize("tool", ["vcp", "python"])
def test_the_clients_wait_for_room(
    failed: FailedSet, programs: Any, tool: str, dependents: bool
) -> None:
    daemon = failed.daemon

    def retry() -> None:
        if tool == "vcp":
            login = ["--server", daemon.url, "--token-file", daemon.token_file()]
            flags = ["--dependents"] if dependents else []
            assert programs.run("vcp", *login, "sets", "retry", failed.id, *flags).returncode == 0
            return
        with Mesh(daemon.url, daemon.admin_token, ca_file=daemon.ca_file) as mesh:
            (mesh.sets.retry_with_dependents if dependents else mesh.sets.retry)(failed.id)

    with ThreadPoolExecutor(1) as pool:
        retried = pool.submit(retry)
        try:
            for _ in range(2):
                end_next(failed.node, "ok" if dependents else "trap")
            retried.result(timeout=60)
        finally:
            if not retried.done():
                failed.client.post(f"sets/{failed.id}/cancel")
    end_next(failed.node)
    assert failed.statuses() == ["completed" if dependents else "failed"] * 2 + ["completed"]
    assert ("retried_as" in ok(failed.client.get(f"tasks/{failed.dependent}"))) == dependents


# --- The files of a failed source


def write_next(node: Any, name: str, exit_code: int = 0, **members: Any) -> str:
    """Ends the next task with one file, and returns its id."""
    lease = node.lease_one()
    status = "exit_code" if exit_code else "ok"
    files = [{"path": name, "size": 1}]
    body = node.result_body(lease, b"", status, exit_code=exit_code, files=files, **members)
    path = f"tasks/{lease['task_id']}/result/files"
    content = json.dumps(body).encode() + b"\nx"
    ok(node.client.send("POST", path, "application/octet-stream", content))
    return str(lease["task_id"])


def paths_in(lease: Any) -> list[str]:
    return [file["path"] for file in lease["files"]]


def submit_stage(client: Any, node: Any, kind: str, **members: Any) -> str:
    """Submits a task alone or in a set, and returns the id of that stage."""
    place = {"set_id": new_set(client, 1)} if kind == "sets" else {}
    task = node.submit(client, tasks.upload(client, modules.writing("x")), **place, **members)
    return str(task.get("set_id", task["task_id"]))


@pytest.mark.parametrize("route", ["retry", "retry/dependents"])
@pytest.mark.parametrize("reader_kind", ["tasks", "sets"])
@pytest.mark.parametrize("source_kind", ["tasks", "sets"])
def test_a_retry_reads_the_files_of_the_repaired_source(
    client: Any, node: Any, source_kind: str, reader_kind: str, route: str
) -> None:
    gone = submit_stage(client, node, "tasks", limits=KEPT)
    write_next(node, "kept")
    source = submit_stage(client, node, source_kind, limits=KEPT)
    write_next(node, "half", exit_code=1)
    files = [{"path": "a", "from": source}, {"path": "ab", "text": ""}, {"path": "b", "from": gone}]
    reader = submit_stage(client, node, reader_kind, files=files, after_failure="run")
    folder = "a/0" if source_kind == "sets" else "a"
    assert paths_in(end_next(node, "trap")) == [f"{folder}/half", "ab", "b/kept"]

    assert client.delete(f"tasks/{gone}").status == 204
    assert client.post(f"{source_kind}/{source}/retry").status in (200, 201)
    assert client.post(f"{reader_kind}/{reader}/{route}").status in (200, 201)
    repaired = write_next(node, "whole")
    lease = end_next(node)
    assert paths_in(lease) == [f"{folder}/whole", "ab", "b/kept"]
    receipt = ok(client.get(f"tasks/{lease['task_id']}/receipt"))["receipt"]
    assert [each["task_id"] for each in receipt["sources"]] == [gone, repaired]


def test_a_retry_finds_the_file_that_the_failed_source_lacked(client: Any, node: Any) -> None:
    source = submit_stage(client, node, "tasks", limits=KEPT)
    files = [{"path": "in", "from": source, "from_path": "whole"}]
    reader = submit_stage(client, node, "tasks", files=files, after_failure="run")
    write_next(node, "half", exit_code=1)
    assert ok(client.get(f"tasks/{reader}?wait=30"))["status"] == "cancelled"
    for task in (source, reader):
        ok(client.post(f"tasks/{task}/retry"), 201)
    write_next(node, "whole")
    assert paths_in(end_next(node)) == ["in"]


def test_a_retry_of_a_set_repairs_a_source_and_its_reader_together(client: Any, node: Any) -> None:
    of, module = new_set(client, 2), tasks.upload(client, modules.writing("x"))
    source = node.submit(client, module, set_id=of, limits=KEPT)["task_id"]
    files = [{"path": "in", "from": source}]
    node.submit(client, module, set_id=of, files=files, after_failure="run")
    write_next(node, "half", exit_code=1)
    end_next(node, "trap")
    ok(client.post(f"sets/{of}/retry"))
    write_next(node, "whole")
    assert paths_in(end_next(node)) == ["in/whole"]


@pytest.mark.parametrize("kind", ["tasks", "sets"])
def test_the_retry_of_a_later_segment_warns_of_old_files(
    server: Any, node: Any, vcp: Any, kind: str
) -> None:
    client = server.admin
    source = submit_stage(client, node, "tasks", limits=KEPT)
    write_next(node, "half", exit_code=1)
    files = [{"path": "in", "from": source}]
    run = submit_stage(client, node, kind, files=files, after_failure="run", segments=5)
    first, _ = (write_next(node, "n", exit_code=75, clock_ns=clock) for clock in (1, 2))
    end_next(node, "trap")
    assert "retry" not in ok(client.post(f"tasks/{source}/retry"), 201)
    write_next(node, "whole")

    warning = "1 task keeps the old files"
    assert warning in vcp("sets", "retry", first if kind == "tasks" else run).stderr.decode()
    assert paths_in(end_next(node, "trap")) == ["in/half", "state/n"]
    mesh = Mesh(server.url, server.admin_token, ca_file=server.ca_file)
    with mesh, pytest.warns(Warning, match=warning):
        mesh.sets.retry_with_dependents(run)
    last = end_next(node, "trap")["task_id"]
    assert ok(client.post(f"tasks/{last}/retry"), 201)["retry"]["with_old_files"] == 1
    end_next(node, "trap")


def test_own_files_cannot_lie_among_borrowed_ones(client: Any) -> None:
    """A retry tells them apart by their paths."""
    files = [{"path": "in", "from": new_set(client, 1)}, {"path": "in/own", "text": ""}]
    module = tasks.upload(client, modules.writing("x"))
    problem(client.post("tasks", json=tasks.body(module, files=files)), 422)


# --- Reuse


def test_a_retry_that_reuses_a_result_has_its_output(client: Any, node: Any) -> None:
    first = node.submit(client, reuse=True)["task_id"]
    ok(node.result(node.lease_one(), b"hello"))
    for _ in range(2):
        again = ok(client.post(f"tasks/{first}/retry", headers={"Idempotency-Key": first}), 201)
        assert (again["reused_from"], output_of(again)) == (first, b"hello")

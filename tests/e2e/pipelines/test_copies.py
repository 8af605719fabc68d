# SPDX-License-Identifier: Apache-2.0
"""Copies of slow tasks, in sets and in maps, and tasks on transient nodes."""

import logging
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from ambient_vcp import Mesh
from harness import modules, tasks
from harness.expect import invalid, ok, output_of, problem
from harness.node import FakeNode
from harness.wait import eventually

Json = dict[str, Any]


class Race:
    """Three played nodes for three tasks. One node is slow, and the others get its copies."""

    def __init__(self, daemon: Any, name: str) -> None:
        self.slow, *self.fast = (
            FakeNode(daemon, f"{name}-{i}", labels={"race": name}, features=["seed"])
            for i in range(3)
        )
        self.labels = {"race": name}
        self.slow_lease: Json = {}
        self._sibling_seconds = 0.0

    def submit_set(self, client: Any) -> str:
        of = str(ok(client.post("sets", json={"tasks": 3, "copies": True}), 201)["set_id"])
        for _ in range(3):
            tasks.submit(client, set_id=of, requirements=tasks.requirements(labels=self.labels))
        return of

    def start(self) -> None:
        """Gives each node a task, which the fast ones finish."""
        self.slow_lease = self.slow.lease_one()
        began = time.monotonic()
        for node in self.fast:
            ok(node.result(node.lease_one(), b"sibling"))
        self._sibling_seconds = time.monotonic() - began

    def take_copies(self) -> list[Json]:
        """Returns the copies, once an answer is no longer so early that it would be doubted."""
        with ThreadPoolExecutor() as pool:
            copies = list(pool.map(lambda node: node.lease_one(wait=25), self.fast))
        assert [copy["task_id"] for copy in copies] == [self.slow_lease["task_id"]] * 2
        plausible = time.monotonic() + self._sibling_seconds / 5
        eventually(lambda: time.monotonic() > plausible, "a plausible time")
        return copies

    def answer_copies(self, *outputs: bytes) -> None:
        for node, copy, output in zip(self.fast, self.take_copies(), outputs, strict=True):
            ok(node.result(copy, output))


@pytest.fixture
def race(server: Any, names: Callable[[str], str]) -> Race:
    return Race(server, names("race"))


@pytest.fixture
def mesh(server: Any, names: Callable[[str], str]) -> Any:
    with Mesh(server.url, server.token("submitter", names("owner")), ca_file=server.ca_file) as it:
        yield it


def counts(info: Json) -> tuple[str, int, int]:
    return info["status"], info["copies_started"], info["copies_won"]


def test_two_equal_copies_complete_a_slow_task(client: Any, race: Race) -> None:
    of = race.submit_set(client)
    race.start()
    race.answer_copies(b"copy", b"copy")
    assert counts(ok(client.get(f"sets/{of}"))) == ("completed", 2, 1)
    task = ok(client.get(f"tasks/{race.slow_lease['task_id']}"))
    assert (output_of(task), task["copy_group"]) == (b"copy", of)
    assert counts(task) == ("completed", 2, True)
    assert len(ok(race.slow.heartbeat([race.slow_lease]))["cancelled"]) == 1
    problem(race.slow.result(race.slow_lease, b"copy"), 409)


def test_the_slow_run_decides_if_the_copies_differ(client: Any, race: Race) -> None:
    of = race.submit_set(client)
    race.start()
    race.answer_copies(b"lie", b"truth")
    ok(race.slow.result(race.slow_lease, b"truth"))
    task = ok(client.get(f"tasks/{race.slow_lease['task_id']}"))
    assert output_of(task) == b"truth"
    assert [each["judgement"] for each in task["answers"]] == ["disputed", "accepted", "accepted"]
    assert counts(ok(client.get(f"sets/{of}"))) == ("completed", 2, 0)


def test_copies_start_and_count_across_crashes(start_daemon: Callable[..., Any]) -> None:
    daemon = start_daemon()
    race = Race(daemon, "race")
    of = race.submit_set(daemon.submitter())
    race.start()
    daemon.crash()
    copies = race.take_copies()
    ok(race.fast[0].result(copies[0], b"copy"))
    daemon.crash()
    assert counts(ok(daemon.submitter().get(f"sets/{of}"))) == ("running", 2, 0)
    ok(race.fast[1].result(copies[1], b"copy"))
    assert counts(ok(daemon.submitter().get(f"sets/{of}"))) == ("completed", 2, 1)


def test_wrong_options_are_refused(client: Any) -> None:
    invalid(client.post("sets", json={"tasks": 1, "copies": 2}), "/copies")
    body = tasks.body(tasks.upload(client, modules.echo()), copy_group="x" * 65)
    invalid(client.post("tasks", json=body), "/copy_group")


def test_a_sweep_file_turns_copies_on(vcp: Callable[..., Any], race: Race, tmp_path: Path) -> None:
    (tmp_path / "p.wat").write_text(modules.echo())
    (tmp_path / "s.toml").write_text('program = "p.wat"\ncount = 3\ncopies = true\n')
    label = f"race={race.labels['race']}"
    submitted = vcp("sets", "submit", "s.toml", "--label", label, "--no-wait", cwd=tmp_path)
    assert submitted.returncode == 0, submitted
    race.start()
    race.answer_copies(b"copy", b"copy")
    waited = vcp("sets", "wait", submitted.stdout.decode().strip())
    assert b"copies started: 2; tasks that they won: 1" in waited.stderr


def test_vcp_says_when_no_copies_were_started(vcp: Callable[..., Any], server: Any) -> None:
    of = ok(server.admin.post("sets", json={"tasks": 1, "copies": True}), 201)["set_id"]
    assert vcp("sets", "cancel", of).returncode == 0
    assert b"no copies were started" in vcp("sets", "wait", of).stderr


def test_a_python_sweep_turns_copies_on(mesh: Mesh, race: Race) -> None:
    sweep = mesh.sets.sweep(
        modules.echo().encode(),
        "{a}",
        parameters={"a": [1, 2, 3]},
        copies=True,
        requirements={"labels": race.labels},
    )
    race.start()
    race.answer_copies(b"copy", b"copy")
    ended = mesh.sets.wait(sweep.id)
    assert (ended.copies_started, ended.copies_won) == (2, 1)


def test_a_map_turns_copies_on(mesh: Mesh, race: Race, caplog: pytest.LogCaptureFixture) -> None:
    def play() -> None:
        race.start()
        race.answer_copies(b"copy", b"copy")

    caplog.set_level(logging.INFO, "ambient_vcp")
    program = modules.echo().encode()
    with ThreadPoolExecutor() as pool:
        played = pool.submit(play)
        answers = list(
            mesh.map(program, [1, 2, 3], copies=True, requirements={"labels": race.labels})
        )
        played.result()
    assert [answer.text for answer in answers] == ["copy", "sibling", "sibling"]
    assert "copies started: 2, won: 1" in caplog.text
    answers[0].receipt.check()


def test_a_task_that_tabs_hand_back_goes_to_other_nodes(
    client: Any, make_node: Callable[..., Any], names: Callable[[str], str]
) -> None:
    labels = {"tabs": names("tabs")}
    tabs = [make_node(labels=labels, features=["transient"]) for _ in range(4)]
    task = tasks.submit(client, requirements=tasks.requirements(labels=labels), max_retries=0)
    for tab in tabs[:3]:
        ok(tab.result(tab.lease_one(), status="handed_back", unfit=True, detail="out of stack"))
    assert ok(client.get(f"tasks/{task['task_id']}/explain"))["nodes_eligible"] == 0
    native = make_node(labels=labels)
    ok(native.result(native.lease_one()))
    assert ok(client.get(f"tasks/{task['task_id']}"))["status"] == "completed"

# SPDX-License-Identifier: Apache-2.0
"""Checkpoints as users ask for them and follow them: in vcp, in sweeps and in Python."""

import contextlib
import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from ambient_vcp import ApiError, Mesh, TaskFailed
from harness import modules
from harness.expect import ok
from harness.fakes.relay import Relay
from harness.stretches.program import INTERVAL, LIMITS, Json, program, reached
from harness.wait import eventually

DAY = 24 * 3600
NOWHERE = {"labels": {"placed": "never"}}
SMALL = ("--memory-mb", 1, "--out-mb", 1, "--seed", 7)


def same(value: int) -> int:
    return value


def terms(server: Any, task_id: str) -> tuple[bool, int, int]:
    """Returns whether a task has checkpoints, and its limits on time and gas."""
    settings = ok(server.admin.get(f"tasks/{task_id}/settings"))
    return (
        "checkpoints" in ok(server.admin.get(f"tasks/{task_id}")),
        settings["requirements"]["max_execution_time_sec"],
        settings["limits"]["gas"],
    )


@pytest.fixture
def mesh(server: Any, names: Any) -> Iterator[Mesh]:
    """A mesh whose functions run in a stand-in for the interpreter, which prints 1."""
    token = server.token("submitter", names("owner"))
    interpreter = modules.printing("1").encode()
    with Mesh(server.url, token, ca_file=server.ca_file, python=interpreter) as opened:
        yield opened


# --- vcp


@pytest.mark.parametrize(
    ("flags", "expected"),
    [
        ("", (False, 60, 10**15)),
        ("--max-time-sec 1h", (False, 3600, 10**15)),
        ("--max-time-sec 010 --gas 010", (False, 10, 10)),
        ("--checkpoints", (True, 30 * DAY, 2**62)),
        ("--checkpoint-gas 1e12", (True, 30 * DAY, 2**62)),
        ("--checkpoints --max-time-sec 60", (True, 60, 2**62)),
        (f"--checkpoints --max-time-sec 29d --gas {2**61 + 1}", (True, 29 * DAY, 2**61 + 1)),
        ("--checkpoints --gas 1e18", (True, 30 * DAY, 10**18)),
    ],
)
def test_the_option_changes_only_the_limits_that_are_not_given(
    vcp: Any, wat: Any, server: Any, flags: str, expected: tuple[bool, int, int]
) -> None:
    ran = vcp("submit", wat(modules.echo()), "--no-wait", "--label=placed=never", *flags.split())
    assert ran.returncode == 0, ran
    assert terms(server, ran.stdout.decode().strip()) == expected


@pytest.mark.parametrize(
    ("flags", "code", "words"),
    [
        ("--max-time-sec 3601", 1, "a time limit above an hour needs --checkpoints"),
        ("--gas 1e16", 1, "a gas limit above 1e15 needs --checkpoints"),
        ("--checkpoints --max-time-sec 31d", 1, "max_execution_time_sec"),
        ("--checkpoints --nodes 2", 1, "checkpoints"),
        ("--checkpoints --prove score", 2, "--checkpoints: a proved call cannot pause"),
        ("--max-time-sec 1.5h", 2, "'1.5h' must be a whole number of seconds, or one followed by"),
        ("--max-time-sec 99999d", 2, "is too large"),
        ("--checkpoint-gas=-1", 2, "--checkpoint-gas: '-1' is not a non-negative integer"),
    ],
)
def test_a_refusal_names_its_cause(vcp: Any, wat: Any, flags: str, code: int, words: str) -> None:
    refused = vcp("submit", wat(modules.echo()), *flags.split())
    assert (refused.returncode, words in refused.stderr.decode()) == (code, True), refused


@pytest.mark.usefixtures("real_node")
def test_vcp_prints_what_an_uninterrupted_run_prints(vcp: Any, wat: Any) -> None:
    module = wat(program(5))
    whole = vcp("submit", module, *SMALL)
    task = vcp("submit", module, *SMALL, "--checkpoint-gas", 2 * INTERVAL, "--no-wait")
    task_id = task.stdout.decode().strip()
    followed = vcp("tasks", "log", task_id, "--follow")
    assert (followed.stdout, followed.stderr) == (b"abcde", b""), followed
    waited = vcp("tasks", "wait", task_id)
    assert (waited.returncode, waited.stdout) == (0, whole.stdout), waited
    rows = [line.split() for line in vcp("tasks", "show", task_id).stdout.decode().splitlines()]
    assert ["checkpoints.count", "5"] in rows
    assert ["checkpoints.interval_gas", str(INTERVAL)] in rows


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("flags", [[], ["--checkpoints"]])
def test_a_reused_result_has_its_output(vcp: Any, wat: Any, flags: list[str]) -> None:
    command = ["submit", wat(modules.printing("once")), "--reuse", *flags]
    assert [vcp(*command).stdout for _ in range(2)] == [b"once", b"once"]
    # With --no-wait, vcp prints the response to the submission as it is.
    for more in ([], ["--no-wait"]):
        task = json.loads(vcp(*command, "--json", *more).stdout)
        assert task["reused_from"]
        assert task["result"]["output_text"] == "once"


@pytest.mark.usefixtures("real_node")
def test_a_gang_reuses_a_result(vcp: Any, wat: Any, server: Any, start_node: Any) -> None:
    second = start_node(server, node_id="agent-2")
    command = ["submit", wat(modules.printing("part")), "--reuse", "--nodes", 2]
    outputs = [vcp(*command).stdout for _ in range(2)]
    second.kill()
    server.admin.delete("nodes/agent-2")
    assert outputs == [b"partpart", b"partpart"]


@pytest.mark.usefixtures("real_node")
def test_messages_know_that_a_task_has_checkpoints(vcp: Any, wat: Any, server: Any) -> None:
    module = wat(modules.printing("open", 2, "(loop $again (br $again))"))
    task = vcp("submit", module, "--checkpoint-gas", "1e6", "--no-wait").stdout.decode().strip()
    eventually(
        lambda: ok(server.admin.get(f"tasks/{task}/timeline")).get("attempts_omitted", 0) > 1,
        "stretches are completed",
    )
    vcp("tasks", "cancel", task)
    log = vcp("tasks", "log", task)
    assert (log.stdout, log.stderr) == (b"open", b"")
    assert b"Completed stretches and other attempts" in vcp("tasks", "show", task).stdout


@pytest.mark.usefixtures("real_node")
def test_the_streamed_start_of_a_long_log_is_not_called_discarded(vcp: Any, wat: Any) -> None:
    module = wat(program(20, logged=10_000))
    task = vcp("submit", module, *SMALL, "--checkpoint-gas", INTERVAL // 4, "--no-wait")
    followed = vcp("tasks", "log", task.stdout.decode().strip(), "--follow")
    assert followed.stderr == b""
    assert followed.stdout.count(b"a" * 10_000) == 1
    assert followed.stdout.endswith(b"t" * 10_000)


def sweep(vcp: Any, folder: Path, settings: str) -> Any:
    (folder / "echo.wat").write_text(modules.echo())
    (folder / "sweep.toml").write_text(
        f'program = "echo.wat"\nlabel = ["placed=never"]\ncount = 2\n{settings}\n'
    )
    return vcp("sets", "submit", folder / "sweep.toml", "--no-wait")


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ("checkpoints = false\nmax_time_sec = 600", (False, 600, 10**15)),
        ("checkpoints = true", (True, 30 * DAY, 2**62)),
        ('checkpoint_gas = 1e12\ngas = 1e18\nmax_time_sec = "7d"', (True, 7 * DAY, 10**18)),
    ],
)
def test_the_file_of_a_sweep_has_the_option(
    vcp: Any, server: Any, tmp_path: Path, settings: str, expected: tuple[bool, int, int]
) -> None:
    ran = sweep(vcp, tmp_path, settings)
    assert ran.returncode == 0, ran
    tasks = server.admin.items(f"sets/{ran.stdout.decode().strip()}/tasks")
    assert [terms(server, task["task_id"]) for task in tasks] == [expected] * 2


def test_a_long_sweep_is_told_the_setting(vcp: Any, tmp_path: Path) -> None:
    refused = sweep(vcp, tmp_path, 'max_time_sec = "2h"')
    assert refused.returncode == 1, refused
    assert b"above an hour needs `checkpoints = true`" in refused.stderr


# --- Python

ECHO = modules.echo().encode()
WAYS: dict[str, Callable[..., object]] = {
    "run": lambda mesh, **options: mesh.run(ECHO, **options),
    "submit": lambda mesh, **options: mesh.submit(ECHO, **options),
    "submit_all": lambda mesh, **options: mesh.submit_all(ECHO, [1], **options),
    "map": lambda mesh, **options: list(mesh.map(ECHO, [1], **options)),
    "set": lambda mesh, **options: mesh.sets.submit(ECHO, [1], **options),
    "sweep": lambda mesh, **options: mesh.sets.sweep(ECHO, "{a}", parameters={"a": 1}, **options),
    "function": lambda mesh, **options: mesh.function(**options)(same)(1),
    "function.map": lambda mesh, **options: list(mesh.function(**options)(same).map([1])),
    "executor": lambda mesh, **options: mesh.executor(**options).submit(same, 1).result(),
}


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("way", WAYS)
def test_every_way_to_make_a_task_has_the_option(mesh: Mesh, server: Any, way: str) -> None:
    WAYS[way](mesh, checkpoints=True)
    [task] = mesh.tasks()
    assert terms(server, task.id) == (True, 30 * DAY, 2**62)


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({}, (False, 3600, 10**15)),
        ({"checkpoints": False, "checkpoint_gas": None}, (False, 3600, 10**15)),
        ({"checkpoint_gas": 10**12}, (True, 30 * DAY, 2**62)),
        ({"checkpoints": True, "time_limit": 3600}, (True, 3600, 2**62)),
        ({"checkpoints": True, "limits": {"gas": 2**61 + 1}}, (True, 30 * DAY, 2**61 + 1)),
    ],
)
def test_python_keeps_the_limits_that_are_given(
    mesh: Mesh, server: Any, options: Json, expected: tuple[bool, int, int]
) -> None:
    assert terms(server, mesh.submit(ECHO, requirements=NOWHERE, **options).id) == expected


def test_python_names_the_option_only_where_it_is_missing(mesh: Mesh) -> None:
    with pytest.raises(ApiError, match="use checkpoints=True"):
        mesh.submit(ECHO, time_limit=3601)
    with pytest.raises(ApiError, match="max_execution_time_sec") as refused:
        mesh.submit(ECHO, time_limit=31 * DAY, checkpoints=True)
    assert "checkpoints=True" not in str(refused.value)


def test_a_timeout_in_python_names_the_option(mesh: Mesh, node: Any) -> None:
    task = mesh.submit(ECHO, requirements=node.requirements(), max_retries=0)
    assert task.info().checkpoints is None
    ok(node.result(node.lease_one(), status="timeout"))
    with pytest.raises(TaskFailed, match="checkpoints=True above an hour"):
        task.result()


@pytest.mark.usefixtures("real_node")
def test_python_sees_one_task_with_one_log(mesh: Mesh) -> None:
    module = program(5).encode()
    task = mesh.submit(module, limits=LIMITS, seed=7, checkpoint_gas=2 * INTERVAL)
    assert "".join(mesh.log(task.id)) == "abcde"
    answer = task.result()
    assert answer.bytes == mesh.run(module, limits=LIMITS, seed=7).bytes
    assert answer.task.id == task.id
    assert answer.task.checkpoints and answer.task.checkpoints["count"] == 5


@pytest.mark.usefixtures("real_node")
def test_a_long_log_shows_its_newest_saved_lines(mesh: Mesh, vcp: Any, server: Any) -> None:
    module = program(10**6, logged=40_000).encode()
    task = mesh.submit(module, limits=LIMITS, checkpoint_gas=INTERVAL)
    try:
        reached(server.admin, task.id, 3)
        printed, info = vcp("tasks", "log", task.id), task.info()
    finally:
        task.cancel()
    assert printed.returncode == 0 and b"up to checkpoint" in printed.stderr, printed
    for log in (printed.stdout.decode(), info.shown_log):
        assert log.startswith("aaa") and "bytes omitted" in log
    assert (saved := info.checkpoints)
    rounds, rest = divmod(len(saved["log"]) + saved["log_cut"]["omitted_bytes"], 40_000)
    assert rest == 0 and saved["count"] // 2 <= rounds <= saved["count"]
    assert info.shown_log[-1] == chr(ord("a") + (rounds - 1) % 26)


def test_an_executor_does_not_cancel_saved_work(start_daemon: Any, start_node: Any) -> None:
    daemon = start_daemon()
    node = start_node(daemon, node_id="lost")
    interpreter = program(10**6).encode()
    with Mesh(daemon.url, daemon.admin_token, ca_file=daemon.ca_file, python=interpreter) as mesh:
        executor = mesh.executor(checkpoint_gas=INTERVAL, limits=LIMITS)
        begun = executor.submit(same, 1)
        reached(daemon.admin, begun.id, 1)
        node.kill()
        daemon.admin.delete("nodes/lost")
        eventually(lambda: begun.info().status == "pending", "the loss of the node")
        waiting = executor.submit(same, 2)
        executor.shutdown(wait=False, cancel_futures=True)
        assert (begun.cancelled(), waiting.cancelled()) == (False, True)
        assert "is saved, after" in begun._repr_html_()


# --- Older coordinators


def test_an_old_coordinator_is_named(server: Any, programs: Any, wat: Any) -> None:
    """Every release refuses a member that it does not know, as the relay does here."""
    detail = "/checkpoints: unknown member"
    errors = [{"pointer": "/checkpoints", "detail": "unknown member"}]
    body = json.dumps(
        {"status": 422, "error": "invalid", "detail": detail, "message": detail, "errors": errors}
    )
    refusal = (
        "HTTP/1.1 422 Unprocessable Content\r\nContent-Type: application/problem+json\r\n"
        f"Content-Length: {len(body)}\r\nConnection: close\r\n\r\n{body}"
    )
    advice = "checkpoints need a coordinator of release 0.4.0"
    with contextlib.closing(Relay(server.port)) as relay:
        relay.answer_some(b"/tasks", refusal.encode())
        access = ("--server", relay.url, "--token-file", server.token_file())
        refused = programs.run("vcp", *access, "submit", wat(modules.echo()), "--checkpoints")
        assert (refused.returncode, advice in refused.stderr.decode()) == (1, True), refused
        with Mesh(relay.url, server.admin_token) as mesh, pytest.raises(ApiError, match=advice):
            mesh.submit(ECHO, checkpoints=True)

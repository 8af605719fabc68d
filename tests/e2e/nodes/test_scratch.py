# SPDX-License-Identifier: Apache-2.0
"""Scratch space: /tmp, a writable working directory, and input files that are copied on write."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

import ambient_vcp
from harness import modules, tasks
from harness.expect import invalid, ok, output_of
from harness.wait import eventually

MIB = 1 << 20
SCRATCH = {"scratch_bytes": MIB}
ENOENT, ENOSPC, EROFS = 44, 51, 69
Wat = Callable[[str], Path]


def overwriting(path: str, size: int = 1, then: str = "") -> str:
    """Returns a program that prints the first byte of a file, if any, and overwrites it with `size`
    times "x". It exits with the first error."""

    def must(call: str) -> str:
        return f"(if (local.tee $error {call}) (then (call $proc_exit (local.get $error))))"

    opens = f"""(call $path_open (i32.const 3) (i32.const 0) (i32.const 64) (i32.const {len(path)})
        (i32.const 1) (i64.const 66) (i64.const 0) (i32.const 0) (i32.const 12))"""
    vector = "(i32.load (i32.const 12)) (i32.const 0) (i32.const 1)"
    body = f"""{must(opens)}
      (i32.store (i32.const 0) (i32.const 128)) (i32.store (i32.const 4) (i32.const 1))
      {must(f"(call $fd_pread {vector} (i64.const 0) (i32.const 4))")}
      {must("(call $fd_write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8))")}
      (memory.fill (i32.const 4096) (i32.const {ord("x")}) (i32.const {size}))
      (i32.store (i32.const 0) (i32.const 4096)) (i32.store (i32.const 4) (i32.const {size}))
      (loop $rest
        {must(f"(call $fd_write {vector} (i32.const 8))")}
        (i32.store (i32.const 4) (i32.sub (i32.load (i32.const 4)) (i32.load (i32.const 8))))
        (br_if $rest (i32.load (i32.const 4))))
      {then}"""
    program: str = modules.command(
        body,
        ["path_open", "fd_pread", "fd_write", "proc_exit"],
        memory=str(2 + size // 65536),
        data=f'(data (i32.const 64) "{path}")',
        locals_="(local $error i32)",
    )
    return program


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("command", ["submit", "run"])
@pytest.mark.parametrize(("path", "error"), [("tmp/a", ENOENT), ("a", EROFS)])
def test_the_flag_gives_room_to_write(
    vcp: Any, wat: Wat, tmp_path: Path, command: str, path: str, error: int
) -> None:
    arguments = [command, wat(overwriting(path, MIB)), "--out", tmp_path / "out"]
    assert vcp(*arguments, "--scratch-mb", "1").returncode == 0
    assert not list((tmp_path / "out").glob("**/a"))
    assert str(error).encode() in vcp(*arguments).stderr
    full = vcp(command, wat(overwriting(path, MIB + 1)), "--scratch-mb", "1")
    assert full.returncode == 1 and str(ENOSPC).encode() in full.stderr, full
    assert full.stderr.endswith(b"(limits.scratch_bytes); to allow more, use --scratch-mb\n")


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("command", ["submit", "run"])
def test_dev_null_exists_on_request_and_takes_no_space(
    vcp: Any, wat: Wat, tmp_path: Path, command: str
) -> None:
    reads_back = """(i32.store (i32.const 4) (i32.const 1))
      (drop (call $fd_pread (i32.load (i32.const 12)) (i32.const 0) (i32.const 1) (i64.const 0)
        (i32.const 8)))
      (call $proc_exit (i32.load (i32.const 8)))"""
    program = wat(overwriting("dev/null", 2 * MIB, then=reads_back))
    assert vcp(command, program, "--scratch-mb", "1").stderr.endswith(b"use --dev-null\n")
    (tmp_path / "data").write_text("x")
    for flags in ([], ["--scratch-mb", "1"], ["--file", f"dev/data={tmp_path / 'data'}"]):
        run = vcp(command, program, "--dev-null", *flags)
        assert (run.returncode, run.stdout) == (0, b""), run


def test_dev_stdout_does_not_become_a_scratch_file(vcp: Any, wat: Wat) -> None:
    flags = ("--dev-null", "--scratch-mb", "1")
    assert vcp("run", wat(overwriting("stdout")), *flags).returncode == 0
    assert vcp("run", wat(overwriting("dev/stdout")), *flags).returncode != 0


@pytest.mark.usefixtures("real_node")
def test_a_receipt_states_dev_null_and_can_be_replayed(
    client: Any, vcp: Any, server: Any, tmp_path: Path
) -> None:
    task = tasks.completed(client, overwriting("dev/null"), limits={"dev_null": 1})["task_id"]
    saved = tmp_path / "receipt.json"
    saved.write_bytes(vcp("receipts", "get", task).stdout)
    receipt = json.loads(saved.read_text())["receipt"]
    assert (receipt["version"], receipt["limits"]["dev_null"]) == (5, 1)
    key = server.anonymous.get("/log/key").body.decode().strip()
    exactly = ("receipts", "verify", saved, "--key", key, "--exact")
    assert vcp(*exactly, "--dev-null").returncode == 0
    refused = vcp(*exactly)
    assert refused.returncode == 1 and b"--dev-null" in refused.stderr, refused
    assert b"the same" in vcp("receipts", "replay", task).stdout


def test_a_node_without_dev_null_gets_only_tasks_without_it(client: Any, make_node: Any) -> None:
    node = make_node(features=["scratch"])
    task = node.submit(client, limits={"dev_null": 1})
    explained = ok(client.get(f"tasks/{task['task_id']}/explain"))
    assert "too old for tasks with dev_null" in explained["explanation"]
    node.leased(client, limits=SCRATCH)


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("command", ["submit", "run"])
@pytest.mark.parametrize(
    ("log", "advice"),
    [
        (
            "a: Read-only file system",
            b"; write results under /out, and for temporary files use --scratch-mb",
        ),
        ("a: No space left on device", b"; to allow more, use --scratch-mb"),
        ("MemoryError", b"; to allow more, use --memory-mb"),
        ("Traceback\nMemoryError\n", b"; to allow more, use --memory-mb"),
        ("MemoryError\nKeyError: 1\n", b""),
        ("a: Is a directory", b""),
    ],
)
def test_a_program_that_could_not_write_is_pointed_to_the_flag(
    vcp: Any, wat: Wat, command: str, log: str, advice: bytes
) -> None:
    body = f"""(i32.store (i32.const 0) (i32.const 64))
      (i32.store (i32.const 4) (i32.const {len(log)}))
      (drop (call $fd_write (i32.const 2) (i32.const 0) (i32.const 1) (i32.const 8)))
      (call $proc_exit (i32.const 7))"""
    data = f"(data (i32.const 64) {json.dumps(log)})"
    run = vcp(command, wat(modules.command(body, ["fd_write", "proc_exit"], data=data)))
    assert run.stderr.endswith(b"7" + advice + b"\n"), run


@pytest.mark.usefixtures("real_node")
def test_every_task_of_a_set_gets_the_original_of_a_large_input(
    vcp: Any, wat: Wat, tmp_path: Path
) -> None:
    (tmp_path / "data").write_bytes(b"o" * 9 * MIB)
    (tmp_path / "sweep.toml").write_text(
        f'program = "{wat(overwriting("data"))}"\ncount = 6\nfile = ["data"]\nscratch_mb = 1\n'
    )
    run = vcp("sets", "submit", "sweep.toml", cwd=tmp_path)
    assert run.returncode == 0 and run.stdout.replace(b"\n", b"") == b"oooooo", run


@pytest.mark.usefixtures("real_node")
def test_it_does_not_pass_from_one_segment_to_the_next(client: Any) -> None:
    program = overwriting("tmp/a", then="(call $proc_exit (i32.const 75))")
    first = tasks.completed(client, program, limits=SCRATCH, segments=3)
    second = ok(client.get(f"tasks/{first['next_segment']}?wait=30"))
    assert second["status"] == "completed" and output_of(second) == b""


@pytest.mark.usefixtures("real_node")
def test_a_receipt_states_it_and_can_be_replayed(
    server: Any, client: Any, vcp: Any, tmp_path: Path
) -> None:
    recheck = {"mode": "recheck"}
    task = tasks.completed(client, overwriting("tmp/a"), limits=SCRATCH, verification=recheck)
    saved = tmp_path / "receipt.json"
    saved.write_bytes(vcp("receipts", "get", task["task_id"]).stdout)
    receipt = json.loads(saved.read_text())["receipt"]
    assert (receipt["version"], receipt["limits"]["scratch_bytes"]) == (4, MIB)
    key = server.anonymous.get("/log/key").body.decode().strip()
    assert vcp("receipts", "verify", saved, "--key", key, "--scratch-mb", "1").returncode == 0
    assert b"limits" in vcp("receipts", "verify", saved, "--key", key, "--scratch-mb", "2").stderr
    exactly = ("receipts", "verify", saved, "--key", key, "--exact", "--verify", "recheck")
    assert vcp(*exactly, "--scratch-mb", "1").returncode == 0
    assert b"vcp: limits: " in vcp(*exactly).stderr
    replayed = vcp("receipts", "replay", task["task_id"])
    assert replayed.returncode == 0 and b"the same" in replayed.stdout, replayed


@pytest.mark.usefixtures("real_node")
def test_python_asks_for_it_and_checks_the_receipt(server: Any) -> None:
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file) as mesh:
        answer = mesh.run(overwriting("data").encode(), files={"data": b"o"}, limits=SCRATCH)
        assert answer.bytes == b"o"
        mesh.receipt(answer).check()


@pytest.mark.usefixtures("real_node")
def test_a_result_is_reused_only_with_the_same_scratch_space(client: Any) -> None:
    reused = [
        "reused_from" in tasks.completed(client, modules.echo(), limits=limits, reuse=True)
        for limits in ({}, SCRATCH, {"scratch_bytes": 1}, SCRATCH, {"scratch_bytes": 0})
    ]
    assert reused == [False, False, False, True, True]


def test_a_node_without_the_feature_gets_no_such_task(client: Any, make_node: Any) -> None:
    node = make_node(features=["files", "output_files", "seed", "segments"])
    task = node.submit(client, limits=SCRATCH)
    explained = ok(client.get(f"tasks/{task['task_id']}/explain"))
    assert "too old for tasks with scratch" in explained["explanation"]


def test_only_wasi_programs_can_have_it(client: Any) -> None:
    body = tasks.body(tasks.upload(client, modules.reactor()), limits=SCRATCH)
    invalid(client.post("tasks", json=body), "/limits/scratch_bytes")
    invalid(client.post("tasks", json={**body, "limits": {"dev_null": 1}}), "/limits/dev_null")


def deep_files(count: int) -> list[dict[str, str]]:
    """Returns empty files that have 500 names each, with their directories."""
    return [{"path": f"{index}{'/d' * 499}", "text": ""} for index in range(count)]


def test_it_is_refused_if_the_input_has_too_many_names(client: Any) -> None:
    body = tasks.body(tasks.upload(client, modules.echo()), files=deep_files(101), limits=SCRATCH)
    refused = client.post("tasks", json=body)
    invalid(refused, "/limits/scratch_bytes")
    assert b"has 50500 files and directories" in refused.body


@pytest.mark.usefixtures("real_node")
def test_names_from_other_tasks_count_too(client: Any) -> None:
    lender = tasks.completed(client, modules.writing("x", size=1), limits={"files_bytes": 1})
    files = [*deep_files(100), {"path": "in", "from": lender["task_id"]}]
    task = tasks.submit(client, tasks.upload(client, modules.echo()), files=files, limits=SCRATCH)
    ended = ok(client.get(f"tasks/{task['task_id']}?wait=30"))
    assert ended["status"] == "cancelled" and "has 50002 files and directories" in json.dumps(ended)


def test_the_operator_and_the_node_bound_it(start_daemon: Any, start_node: Any) -> None:
    daemon = start_daemon(args=["--max-scratch-mb", 8])
    client = daemon.admin
    module = tasks.upload(client, overwriting("tmp/a", 4 * MIB + 1))
    too_much = {"scratch_bytes": 8 * MIB + 1}
    refused = client.post("tasks", json=tasks.body(module, limits=too_much))
    invalid(refused, "/limits/scratch_bytes")
    assert b"max_scratch_mb" in refused.body

    # Each of the two threads gets a quarter of the disk space.
    small = start_node(daemon, node_id="small", args=["--disk-mb", 16])
    allowed = {"scratch_bytes": 8 * MIB}
    tasks.completed(client, overwriting("tmp/a", 4 * MIB), limits=allowed)
    task = tasks.submit(client, module, limits=allowed)["task_id"]
    explain = f"tasks/{task}/explain"
    eventually(lambda: b"more scratch space" in client.get(explain).body, "a hand-back")
    start_node(daemon, node_id="large")
    ended = ok(client.get(f"tasks/{task}?wait=30"))
    assert ended["status"] == "completed" and ended["answers"][-1]["node_id"] != small.node_id

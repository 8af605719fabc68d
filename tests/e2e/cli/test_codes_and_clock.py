# SPDX-License-Identifier: Apache-2.0
"""Two options for existing programs: successful exit codes, and a running clock."""

import hashlib
import json
import struct
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

import ambient_vcp
from harness import modules, tasks
from harness.expect import invalid, ok, output_of
from harness.node import FakeNode

pytestmark = pytest.mark.usefixtures("real_node")

Wat = Callable[[str], Path]
BOTH: dict[str, Any] = {"success_codes": [10, 20], "running_clock": True}
FLAGS = ("--success-codes", "20,10", "--running-clock")
YEAR_2000_NS = 946_684_800 * 10**9


def exiting(code: int) -> str:
    program: str = modules.printing("answer", then=f"(call $proc_exit (i32.const {code}))")
    return program


def ended(client: Any, task_id: str) -> Any:
    return ok(client.get(f"tasks/{task_id}?wait=30"))


@pytest.fixture
def mesh(server: Any) -> Iterator[ambient_vcp.Mesh]:
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file) as opened:
        yield opened


# --- Exit codes


@pytest.mark.parametrize("command", ["submit", "run"])
def test_zero_and_the_listed_codes_succeed(vcp: Any, wat: Wat, command: str) -> None:
    for code, expected in {0: 0, 10: 0, 20: 0, 11: 1, 266: 1}.items():
        run = vcp(command, "--success-codes", "10,20", wat(exiting(code)))
        assert (run.returncode, run.stdout) == (expected, b"answer"), run
    for wrong in ("256", "ten", "-1", "1.5", ""):
        run = vcp(command, wat(exiting(0)), "--success-codes", wrong)
        assert run.returncode == 2 and b"--success-codes" in run.stderr, run
    assert b"WASI command" in vcp(command, wat(modules.reactor()), "--success-codes", 1).stderr


def test_the_next_task_gets_the_files(client: Any) -> None:
    creates = """(drop (call $path_open (i32.const 3) (i32.const 0) (i32.const 64) (i32.const 5)
      (i32.const 1) (i64.const 64) (i64.const 0) (i32.const 0) (i32.const 12)))
      (call $proc_exit (i32.const 20))"""
    path = '(data (i32.const 64) "out/a")'
    module = tasks.upload(client, modules.command(creates, ["path_open", "proc_exit"], data=path))
    first = tasks.submit(client, module, limits={"files_bytes": 1}, **BOTH)["task_id"]
    tasks.completed(client, modules.echo(), files=[{"path": "a", "from": first, "from_path": "a"}])


def test_the_last_segment_may_end_with_a_listed_code(mesh: ambient_vcp.Mesh) -> None:
    program = modules.counting_in_state(2).removesuffix("))") + "(call $proc_exit (i32.const 10))))"
    answer = mesh.run(program.encode(), segments=3, success_codes=[10])
    assert (answer.bytes, answer.exit_code) == (b"\2", 10)
    assert answer.receipt.check().receipts == 2


def test_replicas_must_agree_on_the_exact_code(client: Any, make_node: Any) -> None:
    labels = {"test": "exact-code"}
    nodes = [make_node(labels=labels, features=[*BOTH]) for _ in range(2)]
    quorum = {"mode": "quorum", "adaptive": False, "max_replicas": 2}
    wanted = tasks.requirements(labels=labels)
    task = tasks.submit(client, requirements=wanted, verification=quorum, **BOTH)
    for node, code in zip(nodes, (10, 20), strict=True):
        ok(node.result(node.lease_one(), exit_code=code))
    assert ended(client, task["task_id"])["failure"]["reason"] == "no_agreement"


def test_a_node_cannot_call_another_code_a_success(client: Any, make_node: Any) -> None:
    node = make_node(features=[*BOTH])
    lease = node.leased(client, **BOTH)
    ok(node.result(lease, status="ok", exit_code=1))
    assert ended(client, lease["task_id"])["failure"]["reason"] == "exit_code"


def test_tables_show_the_code_on_request(
    vcp: Any, wat: Wat, mesh: ambient_vcp.Mesh, tmp_path: Path
) -> None:
    (tmp_path / "sweep.toml").write_text(
        f'program = "{wat(exiting(20))}"\ncount = 1\n'
        "success_codes = [10, 20]\nrunning_clock = true\n"
    )
    for flags, lines in {
        (): ["index,status,failure,output", "0,completed,,answer"],
        ("--exit-codes",): ["index,status,failure,output,exit_code", "0,completed,,answer,20"],
    }.items():
        run = vcp("sets", "submit", "sweep.toml", "--csv", "table.csv", *flags, cwd=tmp_path)
        assert run.returncode == 0, run
        assert (tmp_path / "table.csv").read_text().splitlines() == lines
    made = mesh.sets.submit(exiting(20).encode(), args=[[]], **BOTH)
    [usual] = mesh.sets.table(made.id)
    assert "exit_code" not in usual
    assert mesh.sets.table(made.id, exit_codes=True) == [{**usual, "exit_code": 20}]


def test_a_sweep_can_name_its_module_instead_of_a_file(vcp: Any, tmp_path: Path) -> None:
    for folder in ("build", "formulas"):
        (tmp_path / folder).mkdir()
    (tmp_path / "build/solver").write_bytes(modules.binary())
    (tmp_path / "formulas/rows.csv").write_text("n\n1\n2\n")
    command = ["sets", "submit", "build/solver", "--parameters-file=formulas/rows.csv"]
    run = vcp(*command, "--function=add", "--args=[{n},5]", cwd=tmp_path)
    assert (run.returncode, run.stdout.split()) == (0, [b"[6]", b"[7]"]), run
    run = vcp(*command, "--program=other", cwd=tmp_path)
    assert run.returncode == 2 and b"--program cannot name another" in run.stderr, run


def test_an_index_with_codes_is_recognised_as_a_result(vcp: Any, wat: Wat, tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data/a").write_text("a")
    (tmp_path / "sweep.toml").write_text(f'program = "{wat(exiting(0))}"\nfile = ["data"]\n')
    for _ in range(2):
        run = vcp("sets", "submit", "sweep.toml", "--out=data/out", "--exit-codes", cwd=tmp_path)
        assert run.returncode == 0, run


def test_python_takes_any_collection_of_codes(mesh: ambient_vcp.Mesh) -> None:
    program = exiting(10).encode()
    for codes in ({10, 20}, range(256)):
        answer = mesh.run(program, success_codes=codes)
        assert answer.exit_code == 10
        assert "success_codes" not in answer.receipt.check().not_compared
    for wrong in (10, "10,20", b"10", iter([10])):
        with pytest.raises(TypeError, match="a list of numbers"):
            mesh.run(program, success_codes=wrong)


def test_a_native_program_is_referred_to_vcp_build(vcp: Any) -> None:
    assert b"with vcp-build in a clean source tree" in vcp("run", "/bin/true").stderr


# --- The clock


def test_the_clock_follows_from_the_seed_and_the_gas(client: Any, vcp: Any, wat: Wat) -> None:
    program = modules.solver()
    for seed in (1, 2):
        task = tasks.completed(client, program, seed=seed, **BOTH)
        realtime, monotonic, cpu = struct.unpack("<3Q", output_of(task))
        drawn = int.from_bytes(hashlib.sha256(f"{seed}/0".encode()).digest()[:8], "big")
        read_ns = 1_004  # A read takes a microsecond, and four instructions lead to the next.
        assert realtime == YEAR_2000_NS + drawn % (10**9 << 30) + cpu - 2 * read_ns
        assert monotonic == drawn % 2**50 + cpu - read_ns
        assert 0.9 * cpu < task["result"]["gas_used"] < cpu < 1_100_000
    for command, *more in (["run"], ["submit", "--checkpoint-gas", "300000"]):
        assert vcp(command, wat(program), "--seed", 2, *FLAGS, *more).stdout == output_of(task)


def test_sleeping_until_a_time_uses_the_running_clock(client: Any) -> None:
    # The subscription is at 128, with its timeout at 152 and the flag for absolute time at 168.
    body = f"""(drop (call $clock_time_get (i32.const 0) (i64.const 0) (i32.const 64)))
      (i64.store (i32.const 152) (i64.add (i64.load (i32.const 64)) (i64.const 1000000000)))
      (i32.store16 (i32.const 168) (i32.const 1))
      (drop (call $poll_oneoff (i32.const 128) (i32.const 256) (i32.const 1) (i32.const 8)))
      (drop (call $clock_time_get (i32.const 0) (i64.const 0) (i32.const 72)))
      {modules.write(1, 64, 16)}"""
    program = modules.command(body, ["clock_time_get", "poll_oneoff", "fd_write"])
    before, after = struct.unpack("<2Q", output_of(tasks.completed(client, program, **BOTH)))
    assert after - before == 10**9 + 1_004


@pytest.mark.parametrize("command", ["submit", "run"])
@pytest.mark.parametrize("saves", [False, True])
def test_a_timeout_points_to_the_running_clock(
    vcp: Any, wat: Wat, tmp_path: Path, command: str, saves: bool
) -> None:
    arguments = [command, wat(modules.solver(2**60)), "--max-time-sec", 1]
    if command == "submit":
        arguments += ["--max-retries", 0]
    if saves:
        arguments += ["--checkpoint-gas", "1e8"]
    if saves and command == "run":
        arguments += ["--state", tmp_path / "state"]
    assert b"--running-clock" in vcp(*arguments).stderr
    if command == "run":
        again = vcp(*arguments, "--running-clock").stderr
        assert (b"cannot continue" if saves else b"timeout") in again
        assert b"running_clock" not in again


# --- Both options


@pytest.mark.parametrize("saving", [(), ("--checkpoint-gas", "300000")])
def test_the_receipt_states_them_and_can_be_replayed(
    server: Any, vcp: Any, wat: Wat, tmp_path: Path, saving: tuple[str, ...]
) -> None:
    terms = ("--verify", "recheck", *saving)
    task = json.loads(vcp("submit", wat(modules.solver()), "--json", *terms, *FLAGS).stdout)
    saved = tmp_path / "receipt.json"
    saved.write_bytes(vcp("receipts", "get", task["task_id"]).stdout)
    receipt = json.loads(saved.read_text())["receipt"]
    assert receipt == {**receipt, **BOTH, "version": 7, "exit_code": 10}
    key = server.anonymous.get("/log/key").body.decode().strip()
    verify = ("receipts", "verify", saved, "--key", key, *terms)
    assert vcp(*verify, "--exact", *FLAGS).returncode == 0
    for flags, name in {
        ("--exact", "--running-clock"): b"success_codes",
        ("--module", task["module_id"]): b"success_codes",
        ("--success-codes", "10"): b"success_codes",
        ("--exact", "--success-codes", "10,20"): b"running_clock",
    }.items():
        refused = vcp(*verify, *flags)
        assert refused.returncode == 1 and name in refused.stderr, refused
    assert b"the same" in vcp("receipts", "replay", task["task_id"]).stdout


def test_python_asks_for_them_and_checks_the_receipt(mesh: ambient_vcp.Mesh) -> None:
    answer = mesh.run(modules.solver().encode(), success_codes=(20, 0, 10), running_clock=True)
    assert answer.exit_code == 10
    assert BOTH.keys().isdisjoint(answer.receipt.check().not_compared)
    with pytest.raises(TypeError, match="success_codes"):
        mesh.function(abs, success_codes=[1])


def test_each_counts_for_reuse(client: Any) -> None:
    for options, is_reused in [
        ({}, False),
        ({"success_codes": [10, 20]}, False),
        ({"success_codes": [10]}, False),
        ({"running_clock": True}, False),
        ({"success_codes": [20, 10, 0, 10]}, True),
        ({"success_codes": [0], "running_clock": False}, True),
    ]:
        task = tasks.completed(client, modules.echo(), reuse=True, **options)
        assert ("reused_from" in task) == is_reused, options


def test_they_survive_a_restart_and_a_retry_and_avoid_older_nodes(start_daemon: Any) -> None:
    daemon = start_daemon()
    waiting, cancelled = (tasks.submit(daemon.admin, **BOTH)["task_id"] for _ in range(2))
    ok(daemon.admin.post(f"tasks/{cancelled}/cancel"))
    daemon.restart()
    ok(daemon.admin.post(f"tasks/{cancelled}/retry"), 201)
    for feature in BOTH:
        assert not FakeNode(daemon, f"only-{feature}", features=[feature]).lease()
    assert "too old" in ok(daemon.admin.get(f"tasks/{waiting}/explain"))["explanation"]
    leases = FakeNode(daemon, "new", features=[*BOTH], slots=2).lease(2, wait=10)
    assert [{name: lease[name] for name in BOTH} for lease in leases] == [BOTH, BOTH]


def test_what_cannot_follow_them_is_refused_by_name(client: Any) -> None:
    module = tasks.upload(client, modules.echo())
    proof = {"mode": "proof", "circuit_id": module}
    cases: list[tuple[str, dict[str, Any]]] = [
        ("/running_clock", {"running_clock": True, "segments": 2}),
        ("/success_codes", {"success_codes": [75], "segments": 2}),
        ("/success_codes", {**BOTH, "requirements": tasks.requirements(min_nodes=2)}),
        ("/success_codes", {**BOTH, "verification": proof}),
        ("/success_codes", {"success_codes": 10}),
        *(("/success_codes/1", {"success_codes": [1, code]}) for code in (256, -1, "2", None)),
    ]
    for pointer, options in cases:
        invalid(client.post("tasks", json=tasks.body(module, **options)), pointer)

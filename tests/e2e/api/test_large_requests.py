# SPDX-License-Identifier: Apache-2.0
"""Time and memory are linear in the size of a request.

Each size is such that quadratic work would exceed the memory bound or the timeout many times.
"""

import json
import random
import tracemalloc
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest

import ambient_vcp
from ambient_vcp.tasks import submission
from ambient_vcp.tasks.files import listed
from ambient_vcp.tasks.result_folder import ResultFolder
from harness import modules, tasks
from harness.expect import ok, output_of, problem
from harness.models import job_body
from harness.node import FakeNode
from harness.programs import HEARTBEAT_INTERVAL, LEASE_TTL

Vcp = Callable[..., CompletedProcess[bytes]]

MAX_FILES = 10_000
DEEP = "a/" * 508
# A fake node sends no heartbeats, and long lists can keep a slow machine busy for minutes.
PATIENT = {HEARTBEAT_INTERVAL: "600000", LEASE_TTL: "3600000"}


def deep_files(count: int, top: str = "") -> list[dict[str, str]]:
    """Returns files at the maximum depth that have no folder in common."""
    folders = DEEP[len(top):]
    return [{"path": f"{top}{i:04}/{folders}a", "text": f"{i}."} for i in range(count)]


def reading_all(count: int) -> str:
    """Returns a program that opens all of `deep_files` and prints the last file."""
    path = deep_files(1)[0]["path"]
    digits = "".join(f"""
      (i32.store8 (i32.const {64 + place}) (i32.add (i32.const 48)
        (i32.rem_u (i32.div_u (local.get $i) (i32.const {1000 // 10**place})) (i32.const 10))))"""
                     for place in range(4))
    return modules.command(f"""
      (loop $again {digits}
        (if (call $path_open (i32.const 3) (i32.const 0) (i32.const 64) (i32.const {len(path)})
              (i32.const 0) (i64.const 2) (i64.const 0) (i32.const 0) (i32.const 16))
          (then unreachable))
        (i32.store (i32.const 0) (i32.const 2048)) (i32.store (i32.const 4) (i32.const 16))
        (drop (call $fd_read (i32.load (i32.const 16)) (i32.const 0) (i32.const 1) (i32.const 4)))
        (drop (call $fd_close (i32.load (i32.const 16))))
        (br_if $again (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1)))
                                (i32.const {count}))))
      (drop (call $fd_write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))""",
                           ["path_open", "fd_read", "fd_close", "fd_write"],
                           data=f'(data (i32.const 64) "{path}")', locals_="(local $i i32)")


def nesting(depth: int, files: int) -> str:
    """Returns a program that nests long directory names under /out, with files in the innermost."""
    def opened(address: int, size: int, flags: int) -> str:
        return f"""
        (if (call $path_open (local.get $at) (i32.const 0) (i32.const {address}) (i32.const {size})
              (i32.const {flags}) (i64.const 0) (i64.const 0) (i32.const 0) (i32.const 16))
          (then unreachable))"""

    def until(count: int) -> str:
        return f"""(br_if 0 (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1)))
                                      (i32.const {count})))"""

    return modules.command(f"""
      (local.set $at (i32.const 3)) {opened(32, 3, 2)}
      (local.set $at (i32.load (i32.const 16)))
      (memory.fill (i32.const 64) (i32.const 100) (i32.const 255))
      (loop
        (drop (call $path_create_directory (local.get $at) (i32.const 64) (i32.const 255)))
        {opened(64, 255, 2)}
        (drop (call $fd_close (local.get $at)))
        (local.set $at (i32.load (i32.const 16))) {until(depth)})
      (loop
        (i32.store8 (i32.const 64) (i32.add (i32.const 48) (i32.and (local.get $i) (i32.const 63))))
        (i32.store8 (i32.const 65) (i32.add (i32.const 48)
          (i32.and (i32.shr_u (local.get $i) (i32.const 6)) (i32.const 63))))
        {opened(64, 2, 1)}
        (drop (call $fd_close (i32.load (i32.const 16)))) {until(depth + files)})""",
                           ["path_open", "path_create_directory", "fd_close"],
                           data='(data (i32.const 32) "out")',
                           locals_="(local $i i32) (local $at i32)")


# --- the server and the node ---------------------------------------------------------------------

def test_the_deepest_paths_take_little_memory(start_daemon: Any, start_node: Any) -> None:
    daemon = start_daemon()
    node = start_node(daemon)
    client = daemon.submitter()
    before = daemon.peak_mb(), node.peak_mb()
    info = tasks.completed(client, reading_all(3_000), files=deep_files(MAX_FILES), wait=300,
                           requirements=tasks.requirements(max_execution_time_sec=300))
    assert output_of(info) == b"2999."
    daemon.assert_peak_below(before[0] + 600)
    node.assert_peak_below(before[1] + 400)


def test_deep_state_and_deep_results_take_little_memory(start_daemon: Any, start_node: Any) -> None:
    daemon = start_daemon()
    node = start_node(daemon)
    client = daemon.submitter()
    before = node.peak_mb()
    state = deep_files(4_000, "state/")
    info = tasks.completed(client, modules.echo(), files=state, segments=1, wait=300)
    assert [f"state/{file['path']}" for file in info["result"]["files"]] == [
        file["path"] for file in state]
    info = tasks.failed(client, nesting(4_000, 1_000), "output_too_large", wait=300,
                        limits={"files_bytes": 1})
    assert "more than 1024 bytes" in info["failure"]["detail"]
    node.assert_peak_below(before + 400)


def first_clash(paths: list[str]) -> tuple[int, str] | None:
    """Finds the first path that collides with an earlier file or folder, by brute force."""
    known: dict[str, tuple[str, bool]] = {}
    for index, path in enumerate(paths):
        names = path.split("/")
        for end in range(1, len(names) + 1):
            part, is_folder = "/".join(names[:end]), end < len(names)
            other = known.get(part.casefold())
            if other is not None and not (is_folder and other == (part, True)):
                return index, other[0]
            known[part.casefold()] = part, is_folder
    return None


def test_every_clash_of_paths_is_found(client: Any) -> None:
    chance = random.Random(1)
    names = ["a", "a", "a", "A", "a.b", "a-", "b", "b", "ss", "\u00df"]
    lists = [["/".join(chance.choices(names, k=chance.randint(1, 4))) for _ in range(5)]
             for _ in range(400)]
    module = tasks.upload(client, modules.echo())
    answers = tasks.batch(client, tasks.lines(*(
        tasks.parked(module, files=[{"path": path, "text": ""} for path in paths])
        for paths in lists)))
    for paths, answer in zip(lists, answers, strict=True):
        if (clash := first_clash(paths)) is None:
            assert "task_id" in answer, paths
        else:
            assert answer["problem"]["errors"][0] == {
                "pointer": f"/files/{clash[0]}/path",
                "detail": f'clashes with "{clash[1]}" on some systems'}, paths


def test_a_task_that_lends_thousands_of_files_is_read_once(start_daemon: Any) -> None:
    daemon = start_daemon(env=PATIENT)
    client = daemon.submitter()
    node = FakeNode(daemon, "lender", features=["files", "output_files"])
    paths = [f"{i:04}" + "x" * 250 for i in range(MAX_FILES // 2)]
    lenders = []
    for _ in range(2):
        node.submit(client, limits={"files_bytes": 1})
        lease = node.lease_one()
        leave_files(node, lease, paths)
        lenders.append(lease["task_id"])
    daemon.restart()  # Their records are now only on disk.
    files = [{"path": f"{number}/{i}", "from": lender, "from_path": path}
             for i, path in enumerate(paths) for number, lender in enumerate(lenders)]
    node.submit(daemon.submitter(), files=files, after=lenders * 500)
    given = node.lease_one(wait=30)["files"]
    assert [file["path"] for file in given] == sorted(file["path"] for file in files)


def long_paths(count: int) -> list[str]:
    return [f"{i:04}" + ("/" + "x" * 250) * 4 for i in range(count)]


def leave_files(node: FakeNode, lease: dict[str, Any], paths: list[str], **changes: Any) -> None:
    report = node.result_body(lease, files=[{"path": path, "size": 0} for path in paths], **changes)
    ok(node.client.send("POST", f"tasks/{lease['task_id']}/result/files",
                        "application/octet-stream", json.dumps(report).encode() + b"\n"))


def test_a_response_with_leases_is_bounded_by_bytes(start_daemon: Any) -> None:
    daemon = start_daemon(env=PATIENT)
    client = daemon.submitter()
    node = FakeNode(daemon, "n", features=["files"], slots=8)
    files = [{"path": path, "text": ""} for path in long_paths(8_000)]
    ids = [node.submit(client, files=files[:count])["task_id"]
           for count in (8_000, 4_000, 4_000, 1, 1)]
    for first, end in ((0, 1), (1, 3), (3, 5)):
        assert ok(client.get(f"tasks/{ids[first]}"))["status"] == "pending"
        assert [lease["task_id"] for lease in node.lease(8)] == ids[first:end]


def lend_long_paths(node: FakeNode, client: Any) -> str:
    """Returns the id of a task whose list of output files is about 2 MiB long."""
    lease = node.leased(client, limits={"files_bytes": 1})
    leave_files(node, lease, long_paths(2_000))
    return str(lease["task_id"])


def test_only_the_next_tasks_hold_the_list_of_a_borrowed_folder(start_daemon: Any) -> None:
    daemon = start_daemon(env=PATIENT)
    client = daemon.submitter()
    node = FakeNode(daemon, "n", features=["files", "output_files"])
    files = [{"path": "in", "from": lend_long_paths(node, client)}]
    module = tasks.upload(client, modules.echo())
    before = daemon.peak_mb()
    parked = tasks.batch(client, tasks.lines(*[tasks.parked(module, files=files)] * 1_000))
    assert all("task_id" in answer for answer in parked)
    # Tasks that no node can run do not hold up others.
    node.submit(client, files=files)
    assert len(node.lease_one(wait=60)["files"]) == 2_000
    daemon.assert_peak_below(before + 800)


def test_tasks_that_wait_for_a_borrowed_folder_all_get_it(start_daemon: Any) -> None:
    daemon = start_daemon(env=PATIENT)
    client = daemon.submitter()
    node = FakeNode(daemon, "n", features=["files", "output_files"], slots=64)
    body = tasks.body(tasks.upload(client, modules.echo()), requirements=node.requirements(),
                      files=[{"path": "in", "from": lend_long_paths(node, client)}])
    ids = [answer["task_id"] for answer in tasks.batch(client, tasks.lines(*[body] * 40))]
    for cancelled in (ids.pop(), ids.pop(0)):
        ok(client.post(f"tasks/{cancelled}/cancel"))
    leased = []
    while len(leased) < len(ids):
        leases = node.lease(64, wait=60)
        assert {len(lease["files"]) for lease in leases} == {2_000}
        leased += [lease["task_id"] for lease in leases]
        for lease in leases:
            ok(node.result(lease))
    assert sorted(leased) == ids


def test_a_set_that_is_retried_never_lends_a_part_of_its_files(start_daemon: Any) -> None:
    daemon = start_daemon(env=PATIENT)
    client = daemon.submitter()
    lender = FakeNode(daemon, "lender", features=["files", "output_files"])
    node = FakeNode(daemon, "n", features=["files"])
    set_id = ok(client.post("sets", json={"tasks": 2}), 201)["set_id"]
    members = {"set_id": set_id, "limits": {"files_bytes": 1}}
    leave_files(lender, lender.leased(client, **members), long_paths(2_000))
    leave_files(lender, lender.leased(client, **members), ["f"], status="exit_code", exit_code=1)
    body = tasks.body(tasks.upload(client, modules.echo()), requirements=node.requirements(),
                      files=[{"path": "in", "from": set_id}], after_failure="run")
    ids = [answer["task_id"] for answer in tasks.batch(client, tasks.lines(*[body] * 40))]
    ok(client.post(f"sets/{set_id}/retry"))
    for cancelled in ids[:-1]:
        ok(client.post(f"tasks/{cancelled}/cancel"))
    assert node.lease() == []
    leave_files(lender, lender.lease_one(), ["again"])
    assert node.lease_one(wait=60)["files"][-1]["path"] == "in/1/again"


def test_pages_of_a_set_with_large_records_have_every_task(client: Any) -> None:
    module = tasks.upload(client, modules.echo())
    set_id = ok(client.post("sets", json={"tasks": 6}), 201)["set_id"]
    body = tasks.parked(module, set_id=set_id, files=deep_files(4_000))
    tasks.batch(client, tasks.lines(*[body] * 6), timeout=300)
    assert len(ok(client.get(f"sets/{set_id}/tasks"))["items"]) < 6
    assert [task["set_index"] for task in client.items(f"sets/{set_id}/tasks")] == [*range(6)]


def test_a_strategy_with_countless_members_is_refused(client: Any) -> None:
    strategy = {"name": "fedavg", **{f"p{i}": 0 for i in range(70_000)}}
    answer = client.post("fl/jobs", json=job_body(strategy=strategy))
    problem(answer, 422)
    assert "/strategy: must have at most 256 members" in answer.json()["detail"]


# --- vcp -----------------------------------------------------------------------------------------

def refusal_of_sweep(vcp: Vcp, folder: Path, settings: str, table: str) -> str:
    (folder / "p.wat").write_text(modules.echo())
    (folder / "t.csv").write_text(table)
    (folder / "s.toml").write_text(f'program = "p.wat"\nparameters_file = "t.csv"\n{settings}')
    done = vcp("sets", "submit", "s.toml", "--no-wait", cwd=folder)
    assert done.returncode == 1, done
    return done.stderr.decode()


def test_a_table_with_too_many_columns_is_refused_in_one_line(vcp: Vcp, tmp_path: Path) -> None:
    table = ",".join(f"c{i}" for i in range(300_000)) + "\n" + ",".join(["5%"] * 300_000)
    told = refusal_of_sweep(vcp, tmp_path, "", table)
    assert "t.csv: has too many columns: a task can have at most 64 parameters, not 300000" in told
    assert len(told) < 300


def test_placeholders_do_not_multiply_a_long_value(vcp: Vcp, tmp_path: Path) -> None:
    settings = 'argv = ["' + "{a}" * 20_000 + '"]'
    told = refusal_of_sweep(vcp, tmp_path, settings, "a\n" + "x" * 50_000)
    assert "the values of its placeholders have more than 64 MiB" in told


def test_a_table_of_results_can_have_100_000_columns(server: Any, vcp: Vcp, tmp_path: Path) -> None:
    client, count = server.admin, 1_600
    module = tasks.upload(client, modules.echo())
    set_id = ok(client.post("sets", json={"tasks": count}), 201)["set_id"]
    tasks.batch(client, tasks.lines(*(
        tasks.parked(module, set_id=set_id, parameters={f"p{i}-{k:02}": "v" for k in range(64)})
        for i in range(count))), timeout=300)
    ok(client.post(f"sets/{set_id}/cancel"))
    vcp("sets", "output", set_id, "--csv", tmp_path / "r.csv", timeout=120)
    with (tmp_path / "r.csv").open() as table:
        assert table.readline().count(",") == 64 * count + 3
        for i in range(count):
            cells = "," * (64 * i) + ",v" * 64 + "," * (64 * (count - 1 - i))
            assert table.readline() == f"{i}{cells},cancelled,cancelled,\n"
    (tmp_path / "r.csv").unlink()


def test_deep_results_of_an_earlier_run_are_removed(vcp: Vcp, tmp_path: Path) -> None:
    out = tmp_path / "out"
    save(out, [f"{i}/{DEEP}f" for i in range(2)])
    (out / "1/a/mine").write_text("")
    (tmp_path / "p.wat").write_text(modules.writing("x"))
    assert vcp("run", tmp_path / "p.wat", "--out", out).returncode == 0
    assert sorted(path.relative_to(out).as_posix() for path in out.rglob("*")) == [
        ".vcp-results", "1", "1/a", "1/a/mine", "x"]


# --- Python --------------------------------------------------------------------------------------

def save(root: Path, paths: list[str]) -> None:
    folder = ResultFolder.at(root)
    for path in paths:
        with folder.writing(path, f"sha256:{sha256().hexdigest()}"):
            pass
    folder.finish(paths, remove_earlier=False)


def test_python_saves_and_lists_deep_folders(tmp_path: Path) -> None:
    paths = [f"{i}/{DEEP}f" for i in range(2)]
    tracemalloc.start()
    try:
        save(tmp_path, paths)
        assert tracemalloc.get_traced_memory()[1] < 2 << 20
    finally:
        tracemalloc.stop()
    assert [name for name, _ in listed({"d": tmp_path})] == [f"d/{path}" for path in paths]
    with pytest.warns(ambient_vcp.MeshWarning, match="removed results"):
        ResultFolder(tmp_path).finish([], remove_earlier=True)
    assert not list(tmp_path.iterdir())


def test_python_splits_batches_that_repeat_large_files(
    start_daemon: Any, start_node: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(submission, "BATCH_BYTES", 300_000)
    daemon = start_daemon(args=["--max-batch-mb", "1"])
    start_node(daemon)
    files = {f"{i}": b"x" * 4_000 for i in range(20)}
    inputs = [f"input {i}" for i in range(20)]
    program = modules.echo().encode()
    with ambient_vcp.Mesh(daemon.url, daemon.token("submitter"), ca_file=daemon.ca_file) as mesh:
        assert [each.text for each in mesh.map(program, inputs=inputs, files=files)] == inputs
        assert mesh.sets.submit(program, inputs=inputs, files=files).data["submitted"] == 20

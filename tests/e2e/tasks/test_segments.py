# SPDX-License-Identifier: Apache-2.0
"""Segmented runs: each segment resumes from the previous segment's state, on any node."""

import json
import signal

import pytest

from harness import modules, tasks
from harness.expect import b64, invalid, ok, problem, status
from harness.node import FakeNode
from harness.wait import eventually

FEATURES = ["files", "output_files", "seed", "segments"]


@pytest.fixture
def node(make_node):
    return make_node(features=FEATURES)


def state(files):
    """Returns the file list of a result, and the files' bytes."""
    listed = [{"path": path, "size": len(content)} for path, content in sorted(files.items())]
    return listed, b"".join(files[each["path"]] for each in listed)


def end(node, lease, files, goes_on=True, clock=1_000, output=b"out", **changes):
    """Ends a segment as a node would if its program had left these files."""
    listed, content = state(files)
    body = node.result_body(lease, output, "exit_code" if goes_on else "ok",
                            exit_code=75 if goes_on else 0, clock_ns=clock, files=listed, **changes)
    return node.client.send(
        "POST", f"tasks/{lease['task_id']}/result/files", "application/octet-stream",
        json.dumps(body).encode() + b"\n" + content)


def begin(node, client, **changes):
    task = node.submit(client, **{"segments": 5, **changes})
    return task, node.lease_one()


def test_a_segment_goes_on_from_the_state_of_the_one_before(client, node):
    first, lease = begin(node, client, seed=7, files=[{"path": "data", "text": "given"}])
    assert (lease["clock_ns"], lease["seed"], first["set_index"]) == (0, 7, 0)
    assert [file["path"] for file in lease["files"]] == ["data"]
    status(end(node, lease, {"run": b"1", "progress": b"a fifth\n"}, clock=500), 200)
    ended = ok(client.get(f"tasks/{first['task_id']}"))
    assert (ended["status"], ended["run_progress"]) == ("completed", "a fifth")

    second = node.lease_one()
    assert second["task_id"] == ended["next_segment"]
    assert second["clock_ns"] == 500 and second["seed"] != 7
    assert [file["path"] for file in second["files"]] == ["data", "state/progress", "state/run"]
    assert ok(client.get(f"tasks/{second['task_id']}"))["set_index"] == 1


def test_a_run_ends_with_the_segment_that_wants_no_other(client, node):
    first, lease = begin(node, client)
    of = first["set_id"]
    status(end(node, lease, {"run": b"1"}), 200)
    assert ok(client.get(f"sets/{of}"))["status"] == "running"
    last = node.lease_one()
    status(end(node, last, {"result": b"42"}, goes_on=False), 200)
    run = ok(client.get(f"sets/{of}"))
    assert (run["status"], run["tasks"], run["completed"]) == ("completed", 2, 2)
    assert client.get(f"tasks/{last['task_id']}/files/result").body == b"42"


def test_other_tasks_read_the_files_of_a_run(client, node):
    first, lease = begin(node, client)
    reader = node.submit(client, files=[{"path": "run", "from": first["set_id"]}])
    status(end(node, lease, {"n": b"1"}), 200)
    status(end(node, node.lease_one(), {"n": b"2"}, goes_on=False), 200)
    given = node.lease_one()
    assert given["task_id"] == reader["task_id"]
    assert [file["path"] for file in given["files"]] == ["run/n"]


def test_only_the_newest_state_is_kept(client, node):
    _, lease = begin(node, client)
    large = b"x" * 100_000
    for number in range(3):
        status(end(node, lease, {"run": large + b"%d" % number}), 200)
        previous, lease = lease, node.lease_one()
        problem(client.get(f"tasks/{previous['task_id']}/files"), 409)
        problem(client.post(f"tasks/{previous['task_id']}/retry"), 409)
    stored = ok(client.get("usage"))["items"][0]["stored_bytes"]
    assert stored < 2 * len(large)


def test_a_run_may_not_have_more_segments_than_it_asked_for(client, node):
    first, lease = begin(node, client, segments=1)
    status(end(node, lease, {}), 200)
    failed = ok(client.get(f"tasks/{first['task_id']}"))
    assert (failed["status"], failed["failure"]["reason"]) == ("failed", "exit_code")


def test_a_lost_node_costs_one_segment(client, node):
    _, lease = begin(node, client)
    status(end(node, lease, {"run": b"1"}), 200)
    lost = node.lease_one()
    status(node.register(), 200)
    again = node.lease_one()
    assert (again["task_id"], again["files"]) == (lost["task_id"], lost["files"])


def test_a_failed_segment_is_run_again_with_its_set(client, node):
    first, lease = begin(node, client)
    status(end(node, lease, {"run": b"1"}), 200)
    status(node.result(node.lease_one(), status="trap"), 200)
    assert ok(client.get(f"sets/{first['set_id']}"))["status"] == "failed"
    ok(client.post(f"sets/{first['set_id']}/retry"))
    again = node.lease_one()
    assert [file["path"] for file in again["files"]] == ["state/run"]
    status(end(node, again, {"run": b"2"}), 200)
    assert node.lease_one()["files"]


def test_a_cancelled_run_does_not_go_on(client, node):
    first, lease = begin(node, client)
    ok(client.post(f"sets/{first['set_id']}/cancel"))
    problem(end(node, lease, {"run": b"1"}), 409)
    assert node.lease(wait=0) == []


def test_a_run_ends_when_its_segment_is_cancelled_and_a_retry_continues_it(client, node):
    first, _ = begin(node, client)
    run = f"sets/{first['set_id']}"
    ok(client.post(f"tasks/{first['task_id']}/cancel"))
    assert ok(client.get(run))["status"] == "cancelled"
    ok(client.post(f"{run}/retry"))
    ok(end(node, node.lease_one(), {}))
    assert "never_submitted" not in ok(client.post(f"{run}/cancel"))
    ok(client.post(f"{run}/retry"))
    ok(end(node, node.lease_one(), {}, goes_on=False))
    assert ok(client.get(run))["status"] == "completed"


def test_vcp_cancels_and_awaits_a_run_by_its_first_segment(server, node, vcp, wat, tmp_path):
    first, lease = begin(node, server.admin)
    ok(end(node, lease, {}))
    program, sweep = wat(modules.echo()), tmp_path / "sweep.toml"
    sweep.write_text(f'program = "{program}"\n')
    after = ["--after", first["task_id"], "--no-wait"]
    task = vcp("submit", program, *after).stdout.decode().strip()
    of = vcp("sets", "submit", sweep, *after).stdout.decode().strip()
    assert b"the run has no result" in vcp("tasks", "files", first["task_id"]).stderr
    cancelled = json.loads(vcp("tasks", "cancel", first["task_id"], "--json").stdout)
    assert (cancelled["status"], cancelled["set_index"]) == ("cancelled", 1)
    for path in (f"sets/{first['set_id']}", f"tasks/{task}", f"sets/{of}"):
        assert ok(server.admin.get(f"{path}?wait=30"))["status"] == "cancelled"


def test_vcp_takes_the_files_of_a_run_by_its_first_segment(server, node, vcp, wat, tmp_path):
    first, lease = begin(node, server.admin)
    task = first["task_id"]
    vcp("submit", wat(modules.echo()), "--no-wait",
        "--file-from", f"all={task}", "--file-from", f"{task}/7/last")
    ok(end(node, lease, {"early": b"1"}))
    ok(end(node, node.lease_one(), {"7/last": b"2"}, goes_on=False))
    reader = node.lease_one()
    ok(node.result(reader))
    assert [file["path"] for file in reader["files"]] == ["7/last", "all/7/last"]
    assert vcp("tasks", "files", task, "--out", tmp_path / "files").returncode == 0
    assert (tmp_path / "files/7/last").read_bytes() == b"2"
    for name in (task, first["set_id"]):
        assert vcp("sets", "output", name, "--out", tmp_path / name).returncode == 0
        assert (tmp_path / name / "1/7/last").read_bytes() == b"2"


@pytest.mark.parametrize("changes, pointer", [
    ({"segments": 0}, "/segments"),
    ({"segments": 100_000, "requirements": tasks.requirements(max_execution_time_sec=3600)},
     "/segments"),
    ({"segments": 2, "reuse": True}, "/segments"),
    ({"segments": 2, "requirements": tasks.requirements(min_nodes=2)}, "/segments"),
    ({"segments": 2, "files": [{"path": "state", "text": ""}]}, "/files/0/path"),
])
def test_what_no_run_can_be_is_refused(client, changes, pointer):
    module = tasks.upload(client, modules.echo())
    invalid(client.post("tasks", json=tasks.body(module, **changes)), pointer)


def test_old_nodes_get_no_segments(client, make_node):
    old = make_node(features=["files", "output_files", "seed"])
    old.submit(client, segments=2)
    assert old.lease(wait=0) == []


# --- real nodes -----------------------------------------------------------------------------------

@pytest.mark.clock
def test_a_run_outlives_its_nodes_and_a_lie(start_daemon, start_node, wat):
    """Runs twelve segments under a quorum of two, on nodes that come and go. The fake node lies
    about the state after its third segment."""
    daemon = start_daemon(args=["--lease-ttl-ms", "2000"])
    nodes = [start_node(daemon, node_id="node-0")]
    liar = FakeNode(daemon, "liar", features=FEATURES)
    program = wat(modules.counting_in_state(12, rounds=20_000_000))
    body = tasks.body(tasks.upload(daemon.admin, program.read_text()), segments=20,
                      verification={"mode": "quorum"})
    of = ok(daemon.admin.post("tasks", json=body), 201)["set_id"]
    for counted in (1, 2, 99):
        lease = liar.lease_one()
        status(end(liar, lease, {"n": bytes([counted])}, clock=0, output=b""), 200)

    def done():
        return ok(daemon.admin.get(f"sets/{of}"))["completed"]

    nodes.append(start_node(daemon, node_id="node-1"))
    for number, count in enumerate((4, 8)):
        eventually(lambda wanted=count: done() >= wanted, "some segments")
        nodes[number].signal(signal.SIGKILL)
        nodes.append(start_node(daemon, node_id=f"node-{number + 2}"))
    run = ok(daemon.admin.get(f"sets/{of}?wait=60", timeout=90))
    assert (run["status"], run["completed"]) == ("completed", 12)
    segments = daemon.admin.items(f"sets/{of}/tasks")
    assert segments[-1]["result"]["output"] == b64(b"\x0c")
    for segment in segments:
        judged = sorted(answer["judgement"] for answer in segment["answers"])
        repeated = ["disputed"] if segment["task_id"] == lease["task_id"] else []
        assert judged == ["accepted", "accepted", *repeated], segment

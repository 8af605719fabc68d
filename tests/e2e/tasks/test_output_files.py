# SPDX-License-Identifier: Apache-2.0
"""Files that a program writes under /out."""

import hashlib
import io
import json
import tarfile

import pytest

from harness import modules, tasks
from harness.expect import ok, output_of, problem

BYTES = "application/octet-stream"
KEPT = {"files_bytes": 1 << 20}


def listed(**files):
    """Returns the file list as it appears in results, and its hash."""
    entries = [{"path": path, "sha256": "sha256:" + hashlib.sha256(content).hexdigest(),
                "size": len(content)} for path, content in sorted(files.items())]
    text = json.dumps(entries, separators=(",", ":"), ensure_ascii=False)
    return entries, "sha256:" + hashlib.sha256(text.encode()).hexdigest()


# --- on a real node -----------------------------------------------------------------------------

@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("size", [1, 5_000, 300_000])
def test_they_are_part_of_the_result(client, size):
    info = tasks.completed(client, modules.writing("x", "y", size=size), limits=KEPT)
    files, digest = listed(x=b"a" * size, y=b"b" * size)
    assert output_of(info) == b"done"
    assert info["result"]["files"] == files
    assert info["result"]["files_sha256"] == digest == info["answers"][0]["files_sha256"]

    path = f"tasks/{info['task_id']}/files"
    assert ok(client.get(path))["items"] == files
    first = ok(client.get(path + "?limit=1"))
    assert [file["path"] for file in first["items"]] == ["x"]
    rest = ok(client.get(f"{path}?limit=1&cursor={first['next_cursor']}"))
    assert [file["path"] for file in rest["items"]] == ["y"] and rest["next_cursor"] is None

    assert client.get(path + "/y").body == b"b" * size
    part = client.get(path + "/y", headers={"Range": "bytes=0-0"})
    assert (part.status, part.body) == (206, b"b")
    with tarfile.open(fileobj=io.BytesIO(client.get(path + ".tar").body)) as archive:
        assert {member.name: archive.extractfile(member).read() for member in archive} == {
            "x": b"a" * size, "y": b"b" * size}
    problem(client.get(path + "/z"), 404)


@pytest.mark.usefixtures("real_node")
def test_a_program_that_writes_none_has_an_empty_list(client):
    info = tasks.completed(client, modules.writing(), limits=KEPT)
    assert info["result"]["files"] == [] and info["result"]["files_sha256"] == listed()[1]
    with tarfile.open(fileobj=io.BytesIO(
            client.get(f"tasks/{info['task_id']}/files.tar").body)) as archive:
        assert archive.getnames() == []


@pytest.mark.usefixtures("real_node")
def test_without_the_limit_there_is_no_folder(client):
    info = tasks.failed(client, modules.writing("x"), "exit_code")
    assert "files" not in info["result"]
    problem(client.get(f"tasks/{info['task_id']}/files"), 409)


@pytest.mark.usefixtures("real_node")
def test_too_much_is_a_failure_that_names_the_limit(client):
    info = tasks.failed(client, modules.writing("x", size=2_000), "output_too_large",
                        limits={"files_bytes": 1_000})
    assert "x" in info["failure"]["detail"]


@pytest.mark.usefixtures("real_node")
def test_the_coordinator_gets_the_same_when_it_runs_the_task_again(client):
    info = tasks.completed(client, modules.writing("x", size=100_000), limits=KEPT,
                           verification={"mode": "recheck", "probability": 1})
    assert info["answers"][0]["judgement"] == "accepted"


@pytest.mark.usefixtures("real_node")
def test_an_equal_task_has_the_same_files(client):
    first = tasks.completed(client, modules.writing("x", size=9_000), limits=KEPT, reuse=True)
    second = tasks.completed(client, modules.writing("x", size=9_000), limits=KEPT, reuse=True)
    assert second["reused_from"] == first["task_id"]
    assert client.get(f"tasks/{second['task_id']}/files/x").body == b"a" * 9_000
    other = tasks.completed(client, modules.writing("x", size=9_000),
                            limits={"files_bytes": 1 << 21}, reuse=True)
    assert "reused_from" not in other


@pytest.mark.usefixtures("real_node")
def test_a_receipt_names_them_and_can_be_replayed(client, vcp):
    info = tasks.completed(client, modules.writing("x"), limits=KEPT)
    receipt = ok(client.get(f"tasks/{info['task_id']}/receipt"))["receipt"]
    assert receipt["version"] == 2
    assert receipt["output_files"] == {"sha256": listed(x=b"aaaaa")[1], "size": 5}
    assert receipt["limits"]["files_bytes"] == 1 << 20
    same = vcp("receipts", "replay", info["task_id"])
    assert same.returncode == 0 and b"the same" in same.stdout, same


@pytest.mark.usefixtures("real_node")
def test_vcp_puts_them_into_a_folder(vcp, wat, tmp_path):
    run = vcp("submit", wat(modules.writing("x", "y" * 50, size=70_000)),
              "--out", tmp_path / "results")
    assert (run.returncode, run.stdout) == (0, b"done"), run
    assert (tmp_path / "results" / "x").read_bytes() == b"a" * 70_000
    assert (tmp_path / "results" / ("y" * 50)).read_bytes() == b"b" * 70_000


def test_vcp_submits_nothing_if_it_cannot_keep_the_files(vcp, wat, tmp_path):
    (tmp_path / "taken").touch()
    run = vcp("submit", wat(modules.writing("x")), "--out", tmp_path / "taken")
    assert run.returncode == 1 and b"taken: Not a directory" in run.stderr, run


@pytest.mark.usefixtures("real_node")
def test_vcp_puts_those_of_a_set_into_a_folder_each(vcp, wat, tmp_path):
    (tmp_path / "sweep.toml").write_text(
        f'program = "{wat(modules.writing("x"))}"\ncount = 2\nout_mb = 1\n')
    run = vcp("sets", "submit", "sweep.toml", "--out", "results", cwd=tmp_path)
    assert run.returncode == 0, run
    for task in ("0", "1"):
        assert (tmp_path / "results" / task / "x").read_bytes() == b"aaaaa"
        assert (tmp_path / "results" / f"{task}.stdout").read_bytes() == b"done"


# --- as a node reports them ---------------------------------------------------------------------

def hand_in(node, lease, files, content=None, **changes):
    """Reports a result with these files, or with a list that does not match them."""
    body = node.result_body(lease, **changes)
    body["files"] = [{"path": path, "size": len(each)} for path, each in files]
    content = b"".join(each for _, each in files) if content is None else content
    return node.client.send("POST", f"tasks/{lease['task_id']}/result/files", BYTES,
                            json.dumps(body).encode() + b"\n" + content)


@pytest.fixture
def node(make_node):
    return make_node(features=["output_files"])


@pytest.fixture
def module(client):
    return tasks.upload(client, modules.writing("x"))


def test_they_go_to_nodes_that_know_of_them(client, make_node, module):
    old = make_node(features=["files"])
    old.submit(client, module, limits=KEPT)
    assert old.lease() == []


def test_a_lease_says_how_much_may_be_written(client, node, module):
    node.submit(client, module, limits=KEPT)
    assert node.lease_one()["limits"]["files_bytes"] == 1 << 20
    node.submit(client, module)
    assert "files_bytes" not in node.lease_one()["limits"]


@pytest.mark.parametrize("files, content, pointer", [
    ([("b", b"1"), ("a", b"2")], None, "/files/1/path"),
    ([("a", b"1"), ("a", b"2")], None, "/files/1/path"),
    ([("../a", b"1")], None, "/files/0/path"),
    ([("a", b"12")], b"1", "/files"),
    ([("a", b"12")], b"123", "/files"),
    ([("a", b"x" * ((1 << 20) + 1))], b"", "/files"),
], ids=["order", "twice", "leaves", "short", "long", "limit"])
def test_what_does_not_fit_is_refused(client, node, module, files, content, pointer):
    node.submit(client, module, limits=KEPT)
    lease = node.lease_one()
    errors = problem(hand_in(node, lease, files, content), 422)["errors"]
    assert [error["pointer"] for error in errors] == [pointer]
    ok(hand_in(node, lease, [("a", b"1"), ("b/c", b"")]))


def test_files_beyond_the_limit_end_the_task(client, node, module):
    """Nodes up to release 0.2.0 send them if the program made hard links."""
    task = node.submit(client, module, limits=KEPT)
    linked = b"x" * 600_000
    ok(hand_in(node, node.lease_one(), [("a", linked), ("b", linked)]))
    failure = ok(client.get(f"tasks/{task['task_id']}"))["failure"]
    assert failure["reason"] == "output_too_large" and "the task's limit" in failure["detail"]


def test_the_same_files_again_are_200_and_others_409(client, node, module):
    task = node.submit(client, module, limits=KEPT)
    lease = node.lease_one()
    for _ in range(2):
        ok(hand_in(node, lease, [("a", b"1" * 9_000)]))
    problem(hand_in(node, lease, [("a", b"2" * 9_000)]), 409)
    assert client.get(f"tasks/{task['task_id']}/files/a").body == b"1" * 9_000


def test_a_quorum_compares_them(client, make_node, module):
    nodes = [make_node(features=["output_files"]) for _ in range(3)]
    labels = {"quorum": module[-8:]}
    for each in nodes:
        each.register(features=["output_files"], labels=labels)
    task = tasks.submit(client, module, limits=KEPT,
                        requirements=tasks.requirements(labels=labels),
                        verification={"mode": "quorum", "agree": 2, "adaptive": False})
    for each, content in zip(nodes, (b"right", b"wrong", b"right"), strict=True):
        ok(hand_in(each, each.lease_one(), [("a", content)]))
    info = ok(client.get(f"tasks/{task['task_id']}?wait=10"))
    assert info["status"] == "completed"
    assert client.get(f"tasks/{task['task_id']}/files/a").body == b"right"
    assert sorted(answer["judgement"] for answer in info["answers"]) == [
        "accepted", "accepted", "disputed"]


# --- invalid requests ---------------------------------------------------------------------------

@pytest.mark.parametrize("changes, pointer", [
    ({"files": [{"path": "out/a", "text": ""}]}, "/files/0/path"),
    ({"requirements": tasks.requirements(min_nodes=2)}, "/limits/files_bytes"),
], ids=["in the way", "gang"])
def test_a_task_that_cannot_have_them_is_refused(client, module, changes, pointer):
    answer = client.post("tasks", json=tasks.body(module, limits=KEPT, **changes))
    assert pointer in {error["pointer"] for error in problem(answer, 422)["errors"]}


def test_only_wasi_programs_have_them(client):
    module = tasks.upload(client, modules.calculator())
    answer = client.post("tasks", json=tasks.body(module, function="add", args=[1, 2],
                                                  limits=KEPT))
    assert "/limits/files_bytes" in str(problem(answer, 422)["errors"])

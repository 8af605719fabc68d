# SPDX-License-Identifier: Apache-2.0
"""Input files of programs."""

import base64
import hashlib

import pytest

from harness import modules, tasks
from harness.expect import ok, output_of, problem

BYTES = "application/octet-stream"


def reader(path="data/in.txt"):
    """Returns a program that prints one of its files, or exits with the errno of opening it."""
    return modules.command(f"""
      (if (local.tee $error (call $path_open (i32.const 3) (i32.const 0) (i32.const 64)
                              (i32.const {len(path)}) (i32.const 0) (i64.const 2) (i64.const 0)
                              (i32.const 0) (i32.const 16)))
        (then (call $proc_exit (local.get $error))))
      (loop $again
        (i32.store (i32.const 0) (i32.const 1024)) (i32.store (i32.const 4) (i32.const 32768))
        (drop (call $fd_read (i32.load (i32.const 16)) (i32.const 0) (i32.const 1) (i32.const 8)))
        (i32.store (i32.const 4) (i32.load (i32.const 8)))
        (drop (call $fd_write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 12)))
        (br_if $again (i32.load (i32.const 8))))""",
                           ["path_open", "fd_read", "fd_write", "proc_exit"],
                           data=f'(data (i32.const 64) "{path}")', locals_="(local $error i32)")


def upload(client, content):
    return ok(client.send("POST", "blobs", BYTES, content), 200, 201)["blob_id"]


def text(path="data/in.txt", content="content"):
    return {"path": path, "text": content}


# --- on a real node -----------------------------------------------------------------------------

@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("content", [b"", b"text", b"\0\xff" * 10, b"x" * 5_000, b"y" * 200_000],
                         ids=len)
def test_a_program_reads_them(client, content):
    sent = {"path": "data/in.txt", "base64": base64.b64encode(content).decode()}
    others = [text("a", "before"), text("z", "behind" * 1_000)]
    info = tasks.completed(client, reader(), files=[others[1], sent, others[0]])
    assert output_of(info) == content
    blob = {"path": "data/in.txt", "blob_id": upload(client, content)}
    info = tasks.completed(client, reader(), files=[blob, *others, {**blob, "path": "copy"}])
    assert output_of(info) == content


@pytest.mark.usefixtures("real_node")
def test_a_program_without_files_has_no_directory(client):
    tasks.failed(client, reader(), "exit_code")


@pytest.mark.usefixtures("real_node")
def test_the_coordinator_has_them_too_when_it_runs_the_task_again(client):
    blob = {"path": "data/in.txt", "blob_id": upload(client, b"large" * 10_000)}
    info = tasks.completed(client, reader(), files=[blob, text("b")],
                           verification={"mode": "recheck", "probability": 1})
    assert info["answers"][0]["judgement"] == "accepted"


@pytest.mark.usefixtures("real_node")
def test_a_task_is_repeated_with_its_files(client):
    blob = upload(client, b"x" * 100_000)
    info = tasks.completed(client, reader(), files=[{"path": "data/in.txt", "blob_id": blob}])
    assert client.delete(f"blobs/{blob}").status == 204
    again = ok(client.post(f"tasks/{info['task_id']}/retry"), 201)
    ended = ok(client.get(f"tasks/{again['task_id']}?wait=30", timeout=60))
    assert ended["status"] == "completed", ended
    assert output_of(ended) == b"x" * 100_000


@pytest.mark.usefixtures("real_node")
def test_equal_tasks_have_equal_files(client):
    def run(*files):
        return tasks.completed(client, reader(), files=files, reuse=True)

    first = run(text())
    blob = upload(client, b"content")
    assert run({"path": "data/in.txt", "blob_id": blob})["reused_from"] == first["task_id"]
    assert run(text(content="other")).get("reused_from") is None


@pytest.mark.usefixtures("real_node")
def test_a_receipt_names_them(client, vcp, tmp_path):
    content = b"content"
    info = tasks.completed(client, reader(), files=[text()])
    receipt = ok(client.get(f"tasks/{info['task_id']}/receipt"))["receipt"]
    digest = "sha256:" + hashlib.sha256(content).hexdigest()
    listed = f'[{{"path":"data/in.txt","sha256":"{digest}","size":7}}]'
    assert receipt["files"] == {"sha256": "sha256:" + hashlib.sha256(listed.encode()).hexdigest(),
                                "size": 7}
    assert receipt["version"] == 2
    without = tasks.completed(client, modules.echo())
    receipt = ok(client.get(f"tasks/{without['task_id']}/receipt"))["receipt"]
    assert receipt["version"] == 1 and "files" not in receipt

    (tmp_path / "in").write_bytes(content)
    replay = ["receipts", "replay", info["task_id"]]
    same = vcp(*replay, "--file", f"data/in.txt={tmp_path / 'in'}")
    assert same.returncode == 0 and b"the same" in same.stdout, same
    missing = vcp(*replay)
    assert missing.returncode == 1 and b"--file" in missing.stderr, missing


@pytest.mark.usefixtures("real_node")
def test_vcp_submits_files_and_folders(vcp, wat, tmp_path):
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "in.txt").write_bytes(b"z" * 100_000)
    (tmp_path / "small").write_text("s")
    for _ in range(2):  # The second time, the blob already exists.
        run = vcp("submit", wat(reader()), "--file", "data", "--file", "small", cwd=tmp_path)
        assert (run.returncode, run.stdout) == (0, b"z" * 100_000), run


# --- eligible nodes -----------------------------------------------------------------------------

def test_they_go_to_nodes_that_know_of_them(client, make_node):
    old, new = make_node(), make_node(features=["files"])
    module = tasks.upload(client, reader())
    task = old.submit(client, module, files=[text()])
    assert old.lease() == []
    explained = ok(client.get(f"tasks/{task['task_id']}/explain"))
    assert explained["waiting_for"] == "eligible_nodes"
    assert "too old for tasks with files" in explained["explanation"]
    assert {"constraint": "features", "nodes_removed": 1} in [
        {**each, "nodes_removed": 1} for each in explained["constraints"]
        if each["nodes_removed"] > 0]

    blob = upload(client, b"x" * 10_000)
    new.submit(client, module, files=[text("b", "1"), {"path": "a", "blob_id": blob},
                                      text("c", "23")])
    lease = new.lease_one()
    assert lease["files"] == [{"path": "a", "content": 1, "offset": 0, "size": 10_000},
                              {"path": "b", "content": 0, "offset": 0, "size": 1},
                              {"path": "c", "content": 0, "offset": 1, "size": 2}]
    assert lease["file_contents"] == [{"bytes": base64.b64encode(b"123").decode()},
                                      {"blob_id": blob}]
    assert new.client.get(f"blobs/{blob}/content").body == b"x" * 10_000
    problem(client.delete(f"blobs/{blob}"), 409)
    ok(new.result(lease))
    plain = new.leased(client)
    assert "files" not in plain and "file_contents" not in plain


# --- invalid requests ---------------------------------------------------------------------------

@pytest.mark.parametrize("files, pointer, words", [
    ([text("/etc/passwd")], "/files/0/path", "absolute"),
    ([text("a"), text("../b")], "/files/1/path", "leaves its folder"),
    ([text("")], "/files/0/path", "1 to 1024"),
    ([text("a/")], "/files/0/path", "empty"),
    ([text("x" * 256)], "/files/0/path", "255"),
    ([text("x/" * 600 + "x")], "/files/0/path", "1024"),
    ([text("a"), text("a")], "/files/1/path", '"a"'),
    ([text("Data/a"), text("data/b")], "/files/1/path", '"Data"'),
    ([text("\u00e4"), text("a\u0308")], "/files/1/path", "clashes"),
    ([text("a"), text("a/b")], "/files/1/path", '"a"'),
    ([{"path": "a"}], "/files/0", "one of"),
    ([{"path": "a", "text": "x", "base64": "eA=="}], "/files/0", "one of"),
    ([{"text": "x"}], "/files/0/path", "missing"),
    ([{"path": "a", "txt": "x"}], "/files/0/txt", "unknown"),
    ([{"path": "a", "blob_id": "sha256:" + "0" * 64}], "/files/0/blob_id", "no such blob"),
    ("data", "/files", "array"),
    ([text(str(number)) for number in range(10_001)], "/files", "10000"),
], ids=lambda value: value if isinstance(value, str) else "")
def test_bad_files_are_named(client, files, pointer, words):
    module = tasks.upload(client, reader())
    answer = client.post("tasks", json=tasks.body(module, files=files))
    errors = {error["pointer"]: error["detail"] for error in problem(answer, 422)["errors"]}
    assert words in errors.get(pointer, ""), errors


def test_only_wasi_programs_have_files(client):
    module = tasks.upload(client, modules.calculator())
    answer = client.post("tasks", json=tasks.body(module, function="add", args=[1, 2],
                                                  files=[text()]))
    assert "/files" in str(problem(answer, 422)["errors"])


def test_thousands_of_small_files_are_one_content(client, make_node):
    node = make_node(features=["files"])
    files = [text(f"data/{number}.txt", str(number) * 10) for number in range(5_000)]
    node.submit(client, tasks.upload(client, reader()), files=files)
    lease = node.lease_one()
    assert len(lease["files"]) == 5_000 and len(lease["file_contents"]) == 1

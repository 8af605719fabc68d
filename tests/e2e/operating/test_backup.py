# SPDX-License-Identifier: Apache-2.0
"""Backups of a running server, and servers that are restored from them."""

import hashlib
import os
import shutil
import signal
import subprocess
import tarfile
import threading

import pytest

from harness import modules, tasks
from harness.events import Stream
from harness.expect import ok, problem, status
from harness.node import FakeNode
from harness.wait import eventually

BYTES = "application/octet-stream"


@pytest.fixture
def back_up(programs):
    """Runs `vcp backup` against a server, and checks that it succeeds."""
    def run(daemon, file):
        done = programs.run("vcp", "--server", daemon.url, "--token-file", daemon.token_file(),
                            "backup", file)
        assert done.returncode == 0, done
        return done
    return run


@pytest.fixture
def restore(make_daemon, tmp_path, names):
    """Starts a server from a backup, as the operator's manual describes."""
    def start(file, **options):
        directory = tmp_path / names("restored")
        directory.mkdir(mode=0o700)
        subprocess.run(["tar", "-xf", file, "-C", directory], check=True)
        return make_daemon(data_dir=directory, **options).start()
    return start


def complete(client, node, output, **changes):
    """Makes the node complete a task, and returns the task's id."""
    lease = node.leased(client, **changes)
    status(node.result(lease, output), 200)
    return lease["task_id"]


def log_of(daemon, prefix="/log"):
    """Returns the checkpoint's origin, size and root."""
    note = status(daemon.anonymous.get(f"{prefix}/checkpoint"), 200).body.decode()
    return note.split("\n")[:3]


# --- contents -------------------------------------------------------------------------------------

def test_what_was_acknowledged_before_is_in_it_though_work_goes_on(start_daemon, back_up, restore,
                                                                   tmp_path):
    daemon = start_daemon()
    client = daemon.submitter()
    module = tasks.upload(client, modules.echo())
    blob = os.urandom(3 * 2**20 + 1)
    blob_id = ok(client.send("POST", "blobs", BYTES, blob), 201)["blob_id"]
    acknowledged, before = {}, {}
    stop = threading.Event()

    def work(number):
        node = FakeNode(daemon, f"worker-{number}")
        while not stop.is_set():
            output = os.urandom(20 if number % 2 else 10_000)
            acknowledged[complete(client, node, output, module_id=module)] = output

    workers = [threading.Thread(target=work, args=(number,)) for number in range(4)]
    for worker in workers:
        worker.start()
    try:
        eventually(lambda: len(acknowledged) > 100, "some work")
        for number in range(3):
            before = dict(acknowledged)
            back_up(daemon, tmp_path / f"{number}.tar")
            eventually(lambda before=before: len(acknowledged) > len(before) + 20,
                       "work that goes on")
    finally:
        stop.set()
        for worker in workers:
            worker.join()
    daemon.terminate()

    restored = restore(tmp_path / "2.tar")
    assert "trusted again" in restored.log() and "vcp sets check" in restored.log()
    again = restored.client(client.token)
    for task, output in before.items():
        found = ok(again.get(f"tasks/{task}"))
        assert found["status"] == "completed"
        assert status(again.get(f"tasks/{task}/output"), 200).body == output
    assert status(again.get(f"blobs/{blob_id}/content"), 200).body == blob
    assert complete(again, FakeNode(restored, "new"), b"more", module_id=module)


def test_what_is_deleted_meanwhile_is_in_it_and_goes_later(start_daemon, tmp_path):
    daemon = start_daemon()
    client = daemon.submitter()
    blobs = [os.urandom(2**20) for _ in range(40)]
    ids = [ok(client.send("POST", "blobs", BYTES, blob), 201)["blob_id"] for blob in blobs]
    with daemon.admin.download("backup") as answer, (tmp_path / "all.tar").open("wb") as file:
        file.write(answer.read(1000))
        for blob in ids:
            status(client.delete(f"blobs/{blob}"), 204)
        shutil.copyfileobj(answer, file)
    with tarfile.open(tmp_path / "all.tar") as archive:
        for blob in blobs:
            name = hashlib.sha256(blob).hexdigest()
            assert archive.extractfile(f"content/{name[:2]}/{name}").read() == blob
    content = daemon.data_dir / "content"
    eventually(lambda: files_in(content) == [content / "mesh"], "the blobs are gone")


def files_in(directory):
    return [path for path in directory.rglob("*") if path.is_file()]


def test_a_damaged_content_is_told_of_and_the_rest_is_saved(start_daemon, back_up, restore,
                                                            tmp_path):
    daemon = start_daemon()
    client = daemon.submitter()
    ids = [ok(client.send("POST", "blobs", BYTES, os.urandom(10_000)), 201)["blob_id"]
           for _ in range(3)]
    names = [blob.removeprefix("sha256:") for blob in ids]
    (daemon.data_dir / "content" / names[0][:2] / names[0]).unlink()
    (daemon.data_dir / "content" / names[1][:2] / names[1]).write_bytes(bytes(10_000))
    done = back_up(daemon, tmp_path / "all.tar")
    assert b"2 files are damaged" in done.stderr
    assert ids[0] in daemon.log() and ids[1] in daemon.log() and ids[2] not in daemon.log()
    again = restore(tmp_path / "all.tar").client(client.token)
    assert [again.get(f"blobs/{blob}/content").status for blob in ids] == [500, 500, 200]


# --- atomicity ------------------------------------------------------------------------------------

def test_a_file_is_replaced_once_all_is_there(start_daemon, programs, back_up, tmp_path):
    daemon = start_daemon()
    client = daemon.submitter()
    for _ in range(16):
        ok(client.send("POST", "blobs", BYTES, os.urandom(2**22)), 201)
    file = tmp_path / "folder" / "all.tar"
    file.parent.mkdir()
    file.write_bytes(b"the last one")
    running = subprocess.Popen(
        [programs.path("vcp"), "--server", daemon.url, "--token-file", daemon.token_file(),
         "backup", file], env=programs.environment(), stderr=subprocess.PIPE)
    while len(list(file.parent.iterdir())) == 1:  # until the temporary file appears
        assert running.poll() is None
    running.send_signal(signal.SIGSTOP)
    daemon.kill()
    running.send_signal(signal.SIGCONT)
    assert running.wait(60) == 1
    assert b"vcp: " in running.stderr.read()
    assert file.read_bytes() == b"the last one"
    assert list(file.parent.iterdir()) == [file]

    daemon.start()
    assert not (daemon.data_dir / "backup").exists()
    back_up(daemon, file)
    assert list(file.parent.iterdir()) == [file]
    before, _, seal = file.read_bytes().rpartition(b"backup.sha256")
    assert seal[512 - 13:].startswith(hashlib.sha256(before).hexdigest().encode())


def test_what_was_unpacked_only_in_part_does_not_start(start_daemon, back_up, make_daemon,
                                                       tmp_path):
    daemon = start_daemon()
    client = daemon.submitter()
    ok(client.send("POST", "blobs", BYTES, os.urandom(2**20)), 201)
    back_up(daemon, tmp_path / "all.tar")
    os.truncate(tmp_path / "all.tar", (tmp_path / "all.tar").stat().st_size - 2**19)
    (tmp_path / "part").mkdir()
    assert subprocess.run(["tar", "-xf", tmp_path / "all.tar", "-C", tmp_path / "part"],
                          check=False, capture_output=True).returncode != 0
    started = make_daemon(data_dir=tmp_path / "part")
    started.launch_only()
    assert started.wait(30) == 1
    assert "acknowledged" in started.log()


def test_one_at_a_time_and_a_client_that_breaks_off_leaves_nothing(start_daemon, back_up,
                                                                   tmp_path):
    daemon = start_daemon()
    client = daemon.submitter()
    for _ in range(10):
        ok(client.send("POST", "blobs", BYTES, os.urandom(2**22)), 201)
    with daemon.admin.download("backup"):
        assert (daemon.data_dir / "backup").exists()
        problem(daemon.admin.get("backup"), 409)
    eventually(lambda: not (daemon.data_dir / "backup").exists(), "the copy is gone")
    back_up(daemon, tmp_path / "all.tar")


def test_a_server_that_stops_does_not_wait_for_a_client_that_does_not_read(start_daemon):
    daemon = start_daemon(env={"VCP_DRAIN_TIMEOUT_MS": "1000"})
    client = daemon.submitter()
    for _ in range(10):
        ok(client.send("POST", "blobs", BYTES, os.urandom(2**22)), 201)
    with daemon.admin.download("backup"):
        assert daemon.terminate() == 0


# --- restored servers -----------------------------------------------------------------------------

@pytest.mark.parametrize("named", [[], ["--log-name", "log.example"]], ids=["random", "named"])
def test_a_restored_server_begins_a_log_that_goes_on_from_the_old_one(
        start_daemon, back_up, restore, programs, tmp_path, named):
    daemon = start_daemon(args=named)
    client = daemon.submitter()
    node = FakeNode(daemon, "n")
    done = [complete(client, node, b"answer") for _ in range(3)]
    old_key = daemon.anonymous.get("/log/key").body.decode().strip()
    early = tmp_path / "early.json"
    early.write_bytes(status(client.get(f"tasks/{done[0]}/receipt"), 200).body)
    back_up(daemon, tmp_path / "all.tar")
    complete(client, node, b"only there")
    assert "log.key" not in tarfile.open(tmp_path / "all.tar").getnames()

    restored = restore(tmp_path / "all.tar", args=named)
    other = restore(tmp_path / "all.tar", args=named)
    assert len({log_of(each)[0] for each in (daemon, restored, other)}) == 3
    again = restored.client(client.token)
    other_node = FakeNode(restored, "m")
    for _ in range(3):
        complete(again, other_node, b"only here")
    new_key = restored.anonymous.get("/log/key").body.decode().strip()

    def verifies(file, key):
        return programs.run("vcp", "receipts", "verify", file, "--key", key).returncode == 0

    late = tmp_path / "late.json"
    late.write_bytes(status(again.get(f"tasks/{done[0]}/receipt"), 200).body)
    assert verifies(early, old_key) and verifies(late, new_key)
    assert not verifies(late, old_key)

    assert restored.anonymous.get("/log/ended/0/key").body.decode().strip() == old_key
    origin, size, _ = log_of(restored, "/log/ended/0")
    assert [origin, size] == [log_of(daemon)[0], "3"]
    entries = restored.anonymous.get("/log/ended/0/tile/entries/000.p/3").body
    assert entries == daemon.anonymous.get("/log/tile/entries/000.p/3").body
    problem(restored.anonymous.get("/log/ended/1/key"), 404)
    problem(daemon.anonymous.get("/log/ended/0/key"), 404)

    restored.restart()
    assert log_of(restored)[0] != log_of(daemon)[0]


def test_numbers_of_the_original_mean_nothing_else_in_a_restored_server(start_daemon, back_up,
                                                                        restore, tmp_path):
    daemon = start_daemon()
    client = daemon.submitter()
    node = FakeNode(daemon, "n", slots=4)
    node.leased(client)
    held = tasks.park(client)
    back_up(daemon, tmp_path / "all.tar")
    later = node.leased(client)
    with Stream(daemon.admin, after=0) as events:
        events.until(lambda event: event.data.get("task_id") == later["task_id"])
        seen = events.last_id

    restored = restore(tmp_path / "all.tar")
    node.daemon = restored
    problem(node.result(later, b"late"), 404)
    again = restored.client(client.token)
    assert ok(again.get(f"tasks/{held['task_id']}"))["status"] == "pending"
    status(node.heartbeat([]), 200)
    assert node.leased(again)["epoch"] > later["epoch"] + 1_000_000
    with Stream(restored.admin, after=seen) as events:
        assert events.next().name == "gap"


def test_an_answer_that_was_kept_is_given_again(start_daemon, back_up, restore, tmp_path):
    daemon = start_daemon()
    client = daemon.submitter()
    body = tasks.parked(tasks.upload(client, modules.echo()))
    kept = ok(client.post("tasks", json=body, headers={"Idempotency-Key": "before"}), 201)
    back_up(daemon, tmp_path / "all.tar")
    lost = ok(client.post("tasks", json=body, headers={"Idempotency-Key": "after"}), 201)
    again = restore(tmp_path / "all.tar").client(client.token)
    answer = ok(again.post("tasks", json=body, headers={"Idempotency-Key": "before"}), 201)
    assert answer["task_id"] == kept["task_id"]
    answer = ok(again.post("tasks", json=body, headers={"Idempotency-Key": "after"}), 201)
    assert answer["task_id"] != lost["task_id"]

# SPDX-License-Identifier: Apache-2.0
"""A coordinator with its content in a bucket loses nothing, whatever else uses the bucket."""

import hashlib
import itertools
import os
import re
import shlex
import shutil
import socket
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import modules, tasks
from harness.expect import b64, ok, problem, status
from harness.fakes.relay import Relay
from harness.node import FakeNode
from harness.postgresql.meshes import Databases, add_work, give_key, serves_blob
from harness.postgresql.shared import ready, stands_by_for
from harness.programs import Daemon
from harness.stretches import program
from harness.tools.s3 import Bucket
from harness.wait import eventually

AT_ONCE = ["--content-delete-after-sec", "0"]
both_stores = pytest.mark.parametrize("store", ["rocksdb", "postgresql"], indirect=True)


def s3_error(code, name):
    body = f"<Error><Code>{name}</Code></Error>"
    return (f"HTTP/1.1 {code} Error\r\nConnection: close\r\nContent-Length: {len(body)}\r\n\r\n"
            f"{body}").encode()


@pytest.fixture(scope="module")
def databases():
    made = Databases()
    yield made
    made.server.end()


@pytest.fixture
def store(request):
    if getattr(request, "param", "rocksdb") == "rocksdb":
        return "rocksdb"
    server = request.getfixturevalue("databases")
    return server.url(server.create())


@pytest.fixture
def relay(s3):
    made = Relay(s3.port)
    yield made
    made.close()


class Mesh:
    """A data directory and a store, which reach their bucket through a relay."""

    def __init__(self, programs, make_daemon, data_dir, store, bucket, relay):
        self.programs, self.make_daemon = programs, make_daemon
        self.data_dir, self.store = data_dir, store
        self.url = bucket.url()
        self.env = bucket.env(relay.url) | {"AWS_MAX_ATTEMPTS": "1"}

    def arguments(self, more, content):
        content = self.url if content is None else content
        return ["--store", self.store, *(["--content", content] if content else []), *more]

    def make(self, *more, content=None):
        return self.make_daemon(data_dir=self.data_dir, args=self.arguments(more, content),
                                env=self.env)

    def start(self, *more, content=None):
        return ready(self.make(*more, content=content).start())

    def run(self, *more, content=None):
        return self.programs.run("vcpd", "--data-dir", self.data_dir, "--listen", "127.0.0.1:0",
                                 *self.arguments(more, content), env=self.env, timeout=30)

    def command(self, *more, content=None):
        done = self.run(*more, content=content)
        assert done.returncode == 0, done

    def refusal(self, *more, content=None):
        done = self.run(*more, content=content)
        assert done.returncode == 1, done
        return done.stderr.decode().splitlines()[-1]

    def follow(self, message: str) -> subprocess.CompletedProcess[bytes]:
        """Runs the first command that a message advises, with nothing but the bucket's keys."""
        words = shlex.split(re.findall("`(vcpd [^`]*)`", message)[0])
        return self.programs.run(*(self.store if word == "URL" else word for word in words),
                                 env=self.env, timeout=30)

    def cached(self):
        return list(self.data_dir.glob("content/??/*"))


@pytest.fixture
def make_mesh(programs, make_daemon, tmp_path, store, bucket, relay):
    numbers = itertools.count()
    return lambda: Mesh(programs, make_daemon, tmp_path / f"mesh-{next(numbers)}", store, bucket,
                        relay)


@pytest.fixture
def mesh(make_mesh):
    return make_mesh()


def path_of(blob):
    return f"blobs/sha256:{hashlib.sha256(blob).hexdigest()}"


def send(daemon, blob):
    return daemon.admin.send("POST", "blobs", "application/octet-stream", blob)


def upload(daemon, size=20_000):
    blob = os.urandom(size)
    ok(send(daemon, blob), 201)
    return blob


def lease_reading(node, daemon, blob):
    return node.leased(daemon.admin, input_blob=path_of(blob).removeprefix("blobs/"), max_retries=0)


def status_after_error(node, daemon, lease):
    ok(node.result(lease, status="node_error", detail="in any words"))
    return ok(daemon.admin.get(f"tasks/{lease['task_id']}"))["status"]


def keys_of(bucket, blob):
    return [key for key in bucket.sizes("mesh/content/") if hashlib.sha256(blob).hexdigest() in key]


def claims(bucket):
    return {key for key in bucket.sizes("mesh/claims/") if "-" in key}


def next_round(daemon, bucket):
    """Makes the coordinator look at the bucket, which it shows with a new claim."""
    before = claims(bucket)
    upload(daemon)
    eventually(lambda: claims(bucket) - before, "a new claim")


def metric(daemon, name):
    lines = daemon.admin.get("/metrics").body.decode().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(name + " "))


# --- the cache ------------------------------------------------------------------------------------

@both_stores
def test_the_cache_keeps_its_limit_and_may_be_lost(mesh, bucket):
    daemon = mesh.start("--content-cache-mb", "1")
    blobs = [upload(daemon, size) for size in (5_000_000, 0, 400_000, 400_000, 400_000)]
    assert [bucket.get(*keys_of(bucket, blob)) for blob in blobs] == blobs
    assert sum(file.stat().st_size for file in mesh.cached()) == 800_000
    daemon.kill()
    shutil.rmtree(mesh.data_dir / "content")
    ready(daemon.start())
    with ThreadPoolExecutor(4) as pool:
        assert all(pool.map(lambda blob: serves_blob(daemon, blob), [blobs[0]] * 3 + blobs))


def test_partial_output_is_read_from_a_state_that_is_not_cached(mesh):
    daemon = mesh.start("--local-slots", "1")
    task_id = program.submit(daemon.admin, program.program(5, ending="unreachable"))
    assert program.shown(daemon.admin, task_id, wait=60)["status"] == "failed"
    written = daemon.admin.get(f"tasks/{task_id}/partial/output").body
    for copy in mesh.cached():
        copy.unlink()
    ready(daemon.restart())
    assert len(written) == 24
    assert daemon.admin.get(f"tasks/{task_id}/partial/files/trace").body == written


def test_tasks_run_on_content_that_is_not_cached(mesh):
    daemon = mesh.start("--local-slots", "1", "--content-cache-mb", "1")
    text = os.urandom(30_000)
    module = tasks.upload(daemon.admin, modules.echo())
    blob_id = ok(send(daemon, text), 201)["blob_id"]
    upload(daemon, 2_000_000)
    assert len(mesh.cached()) <= 1
    task = ok(daemon.admin.post("tasks?wait=30", json=tasks.body(module, input_blob=blob_id)), 201)
    upload(daemon, 2_000_000)
    assert daemon.admin.get(f"tasks/{task['task_id']}/output").body == text


def test_a_damaged_copy_is_fetched_again_and_a_damaged_object_is_uploaded_again(mesh, bucket):
    daemon = mesh.start()
    blob = upload(daemon)
    mesh.cached()[0].write_bytes(bytes(len(blob)))
    problem(daemon.admin.get(f"{path_of(blob)}/content"), 503)
    assert serves_blob(daemon, blob)
    [key] = keys_of(bucket, blob)
    bucket.put(key, bytes(len(blob)))
    mesh.cached()[0].unlink()
    refused = problem(daemon.admin.get(f"{path_of(blob)}/content"), 500)
    assert "damaged in s3://" in refused["detail"]
    ok(send(daemon, blob), 200)
    assert bucket.get(key) == blob


# --- deleting -------------------------------------------------------------------------------------

def test_unused_objects_go_after_the_delay_and_foreign_ones_never(mesh, bucket):
    daemon = mesh.start()
    kept, deleted = upload(daemon), upload(daemon)
    status(daemon.admin.delete(path_of(deleted)), 204)
    next_round(daemon, bucket)
    assert daemon.terminate() == 0
    assert keys_of(bucket, deleted)
    [key] = keys_of(bucket, kept)
    abandoned, foreign = key.rpartition("-")[0] + "-1", key + ".txt"
    bucket.put(abandoned, kept)
    bucket.put(foreign, b"not ours")
    daemon = mesh.start(*AT_ONCE)
    eventually(lambda: upload(daemon) and not bucket.sizes(abandoned).get(abandoned),
               "the abandoned upload is deleted", interval=0.3)
    assert not keys_of(bucket, deleted)
    assert keys_of(bucket, kept) == [key, foreign]


def test_an_object_that_cannot_be_deleted_holds_up_no_other(mesh: Mesh, bucket: Bucket,
                                                            relay: Relay) -> None:
    daemon = mesh.start(*AT_ONCE)
    held, other = upload(daemon), upload(daemon)
    relay.answer_some(hashlib.sha256(held).hexdigest().encode(), s3_error(403, "AccessDenied"))
    status(daemon.admin.delete(path_of(held)), 204)
    eventually(lambda: upload(daemon) and "AccessDenied" in daemon.log(), "refused", interval=0.3)
    status(daemon.admin.delete(path_of(other)), 204)
    eventually(lambda: upload(daemon) and not keys_of(bucket, other), "deleted", interval=0.3)


@pytest.mark.parametrize("store", ["postgresql"], indirect=True)
def test_a_late_delete_misses_what_the_next_leader_stored_again(mesh, make_mesh, bucket):
    leader = mesh.start(*AT_ONCE)
    blob = upload(leader)
    [old_key] = keys_of(bucket, blob)
    other = make_mesh()
    give_key(mesh.data_dir, other.data_dir)
    assert "the setting `content` is missing" in other.refusal(content="")
    standby = other.make().start()
    eventually(lambda: stands_by_for(standby, leader), "a standby")
    status(leader.admin.delete(path_of(blob)), 204)
    leader.terminate()
    ok(send(ready(standby), blob), 201)
    bucket.delete(old_key)
    other.cached()[0].unlink()
    assert serves_blob(standby, blob)


# --- other users of the prefix, and wrong settings ------------------------------------------------

def test_wrong_settings_and_a_second_mesh_are_refused(mesh, make_mesh, bucket):
    daemon = mesh.start()
    blob = upload(daemon)
    daemon.terminate()
    before = bucket.sizes()
    assert "belongs to another mesh" in make_mesh().refusal()
    assert f"is in {mesh.url}, but the setting `content` is missing" in mesh.refusal(content="")
    assert f"is in {mesh.url}" in mesh.refusal(content=bucket.url("other"))
    assert mesh.run("--content-cache-mb", "5", content="").returncode == 2
    right = mesh.env
    mesh.env = right | {"AWS_SECRET_ACCESS_KEY": "wrong"}
    assert bucket.name in mesh.refusal()
    mesh.env = right
    assert bucket.sizes() == before
    [mark] = set(bucket.sizes("mesh/claims/")) - claims(bucket)
    bucket.delete(mark)
    assert "does not hold this mesh's content" in mesh.refusal()
    bucket.put(mark, b"")
    assert serves_blob(mesh.start(content=mesh.url + "/"), blob)


def test_an_old_copy_is_refused_until_it_takes_its_content_out_or_begins_a_new_log(mesh, make_mesh,
                                                                                   bucket):
    daemon = mesh.start()
    old = add_work(daemon)
    daemon.terminate()
    first, second = make_mesh(), make_mesh()
    for copy in (first, second):
        shutil.copytree(mesh.data_dir, copy.data_dir, ignore=shutil.ignore_patterns("content"))
    new = upload(daemon.start())
    daemon.terminate()
    assert "is used by a newer copy" in first.refusal(*AT_ONCE)
    first.command("--new-log")
    first.command("--move-out")
    assert serves_blob(first.start(content=""), old)

    second.command("--new-log")
    restored = second.start(*AT_ONCE)
    status(restored.admin.delete(path_of(old)), 204)
    next_round(restored, bucket)
    eventually(lambda: "so nothing is deleted" in restored.log(), "an error in the log")
    assert keys_of(bucket, old)
    assert keys_of(bucket, new)
    delete_as_advised(bucket, restored.log())
    eventually(lambda: upload(restored) and metric(restored, "vcp_bucket_contested") == 0,
               "the copy has replaced the original", interval=0.3)


def test_a_copy_of_a_running_store_stops_all_deleting_until_it_is_gone(mesh, bucket):
    daemon = mesh.start(*AT_ONCE)
    blob = upload(daemon)
    rival = eventually(lambda: claims(bucket), "a claim").pop().partition("-")[0] + "-1-1"
    bucket.put(rival, b"")
    status(daemon.admin.delete(path_of(blob)), 204)
    next_round(daemon, bucket)
    eventually(lambda: f"delete the object s3://{bucket.name}/{rival}" in daemon.log(), "advice")
    assert metric(daemon.restart(), "vcp_bucket_contested") == 1
    assert keys_of(bucket, blob)
    bucket.delete(rival)
    eventually(lambda: upload(daemon) and not keys_of(bucket, blob), "deleted", interval=0.3)


# --- a bucket that is away, full or slow ----------------------------------------------------------

def test_a_bucket_that_is_away_or_full_refuses_only_what_needs_it(mesh, relay):
    daemon = mesh.start()
    lost = upload(daemon)
    [copy] = mesh.cached()
    cached = upload(daemon)
    node = FakeNode(daemon, "node", slots=2)
    needy, served = (lease_reading(node, daemon, blob) for blob in (lost, cached))
    copy.unlink()
    relay.answer(s3_error(503, "SlowDown"))
    daemon.crash()
    assert "bucket" in problem(send(daemon, b"new"), 503)["detail"]
    problem(daemon.admin.get(f"{path_of(lost)}/content"), 503)
    assert serves_blob(daemon, cached)
    assert metric(daemon, "vcp_bucket_up") == 0
    assert status_after_error(node, daemon, served) == "failed"
    assert status_after_error(node, daemon, needy) == "pending"
    relay.answer(None)
    eventually(lambda: serves_blob(daemon, lost), "the bucket is used again")

    relay.answer_some(b"PUT ", s3_error(507, "XMinioStorageFull"))
    problem(send(daemon, b"new"), 507)
    status(daemon.admin.get(path_of(b"new")), 404)
    relay.answer_some(None, None)
    ok(send(daemon, b"new"), 201)
    assert mesh.env["AWS_SECRET_ACCESS_KEY"].encode() not in daemon.all_logs()


def test_a_bucket_that_hangs_holds_up_neither_small_tasks_nor_a_stop(mesh, relay):
    daemon = mesh.start("--pool-threads", "1", "--io-threads", "1", "--drain-timeout-ms", "0")
    module = tasks.upload(daemon.admin, modules.echo())
    cached = upload(daemon)
    node = FakeNode(daemon, "node")
    with socket.create_server(("127.0.0.1", 0)) as silent, ThreadPoolExecutor(20) as pool:
        relay.lead_to(silent.getsockname()[1])
        stuck = [pool.submit(send, daemon, os.urandom(5_000)) for _ in range(20)]
        silent.settimeout(15)
        with silent.accept()[0]:
            ok(node.result(node.leased(daemon.admin, module_id=module, input=b64(b"x")), b"x"))
            assert serves_blob(daemon, cached)
            assert not any(each.done() for each in stuck)
            assert daemon.terminate(8) == 0


def test_one_slow_file_takes_one_thread_and_excuses_only_its_own_tasks(mesh, relay):
    daemon = mesh.start("--drain-timeout-ms", "0")
    cold = upload(daemon)
    [copy] = mesh.cached()
    node = FakeNode(daemon, "node", slots=2)
    needy, served = (lease_reading(node, daemon, blob) for blob in (cold, upload(daemon)))
    copy.unlink()
    ready(daemon.restart())  # The cache learns that the copy is gone.
    eventually(lambda: send(daemon, os.urandom(5_000)).status == 201, "the bucket is used again")
    with socket.create_server(("127.0.0.1", 0)) as silent, ThreadPoolExecutor(25) as pool:
        relay.lead_to(silent.getsockname()[1])
        readers = [pool.submit(daemon.admin.get, f"{path_of(cold)}/content") for _ in range(24)]
        silent.settimeout(8)
        waiting = []

        def await_request(verb):
            while True:  # Other requests concern the claim.
                waiting.append(silent.accept()[0])
                line = waiting[-1].recv(4096).partition(b"\r\n")[0]
                if line.startswith(verb) and b"/content/" in line:
                    return

        await_request(b"GET")
        assert status_after_error(node, daemon, served) == "failed"
        assert status_after_error(node, daemon, needy) == "pending"
        pool.submit(send, daemon, os.urandom(5_000))
        await_request(b"PUT")
        assert not any(each.done() for each in readers)
        daemon.terminate(8)
        for connection in waiting:
            connection.close()


# --- backups and moves ----------------------------------------------------------------------------

def restore_into(restored: Mesh, daemon: Daemon) -> str:
    """Unpacks a new backup of the daemon, and returns the warnings of `vcp backup`."""
    done = restored.programs.run("vcp", "--server", daemon.url, "--token-file", daemon.token_file(),
                                 "backup", "-")
    assert done.returncode == 0, done.stderr
    restored.store = "rocksdb"
    restored.data_dir.mkdir(mode=0o700)
    subprocess.run(["tar", "-xC", restored.data_dir], input=done.stdout, check=True)
    return done.stderr.decode()


def delete_as_advised(bucket: Bucket, message: str) -> None:
    [key] = re.findall(rf"delete the object s3://{bucket.name}/(\S+)", message)
    bucket.delete(key)


@both_stores
def test_a_restored_mesh_returns_to_its_prefix_by_following_the_messages(
        mesh: Mesh, make_mesh: Callable[[], Mesh], bucket: Bucket, databases: Databases) -> None:
    daemon, restored = mesh.start(), make_mesh()
    blob = add_work(daemon)
    restore_into(restored, daemon)
    later = upload(daemon)
    daemon.terminate()
    if mesh.store != "rocksdb":
        restored.store = databases.url(databases.create())
        moved = restored.follow(restored.refusal())
        assert moved.returncode == 0, moved
    advice = restored.refusal()
    delete_as_advised(bucket, restored.follow(advice).stderr.decode())
    moved = restored.follow(advice)
    assert moved.returncode == 0, moved
    shutil.rmtree(restored.data_dir / "content")
    daemon = restored.start(*AT_ONCE)
    eventually(lambda: upload(daemon) and not keys_of(bucket, later), "deleted", interval=0.3)
    assert serves_blob(daemon, blob)
    assert metric(daemon, "vcp_bucket_contested") == 0
    assert "is used by a newer copy" in mesh.refusal()


@both_stores
def test_a_restored_mesh_moves_to_a_new_prefix_beside_the_original(
        mesh: Mesh, make_mesh: Callable[[], Mesh], bucket: Bucket, databases: Databases) -> None:
    daemon, restored = mesh.start(), make_mesh()
    blob = add_work(daemon)
    restore_into(restored, daemon)
    restored.url = bucket.url("restored")
    if mesh.store != "rocksdb":
        restored.store = databases.url(databases.create())
    restored.command("--move-in")
    shutil.rmtree(restored.data_dir / "content")
    assert serves_blob(restored.start(), blob)
    next_round(daemon, bucket)
    assert metric(daemon, "vcp_bucket_contested") == 0


@pytest.mark.parametrize("name", ["InvalidObjectState", "KMS.DisabledException"])
def test_an_object_that_cannot_be_read_stops_nothing_else(
        mesh: Mesh, make_mesh: Callable[[], Mesh], relay: Relay, name: str) -> None:
    daemon, restored = mesh.start(), make_mesh()
    unreadable, other = upload(daemon), upload(daemon)
    for copy in mesh.cached():
        copy.unlink()
    relay.answer_some(hashlib.sha256(unreadable).hexdigest().encode(), s3_error(403, name))
    assert name in problem(daemon.admin.get(f"{path_of(unreadable)}/content"), 500)["detail"]
    upload(daemon)
    assert "1 file is damaged" in restore_into(restored, daemon)
    assert "bucket for content cannot be used" not in daemon.log()
    daemon.terminate()
    assert "--accept-data-loss" in mesh.refusal("--move-out")
    mesh.command("--move-out", "--accept-data-loss")
    assert serves_blob(mesh.start(content=""), other)
    restored.url += "-restored"
    assert "--accept-data-loss" in restored.refusal("--move-in")
    restored.command("--move-in", "--accept-data-loss")
    assert serves_blob(restored.start(), other)


def test_a_result_waits_for_a_full_bucket_beyond_its_time_limit(mesh: Mesh, relay: Relay) -> None:
    daemon = mesh.start("--lease-ttl-ms", "9000", "--heartbeat-interval-ms", "3000")
    node, idler = FakeNode(daemon, "finished"), FakeNode(daemon, "idler")
    lease, later = (each.leased(daemon.admin, max_retries=0,
                                requirements=each.requirements(max_execution_time_sec=1))
                    for each in (node, idler))
    output = os.urandom(8_000)
    relay.answer_some(b"/content/", s3_error(403, "QuotaExceeded"))
    problem(node.result(lease, output), 507)

    def has_later_lease_expired() -> bool:
        assert not ok(node.heartbeat([lease]))["cancelled"]
        return bool(ok(idler.heartbeat([later]))["cancelled"])

    eventually(has_later_lease_expired, "the end of the lease without a result", timeout=30)
    path = f"tasks/{lease['task_id']}"
    assert "coordinator's storage" in ok(daemon.admin.get(f"{path}/explain"))["explanation"]
    relay.answer_some(None, None)
    ok(node.result(lease, output))
    assert ok(daemon.admin.get(path))["status"] == "completed"


def test_a_backup_fails_if_no_content_may_be_read(mesh: Mesh, relay: Relay) -> None:
    daemon = mesh.start()
    upload(daemon)
    upload(daemon)
    for copy in mesh.cached():
        copy.unlink()
    relay.answer_some(b"/content/", s3_error(403, "AccessDenied"))
    done = mesh.programs.run("vcp", "--server", daemon.url, "--token-file", daemon.token_file(),
                             "backup", "-")
    assert done.returncode != 0
    assert "bucket for content cannot be used" in daemon.log()


def test_keys_that_may_read_nothing_are_no_loss_to_accept(mesh: Mesh, relay: Relay) -> None:
    daemon = mesh.start()
    upload(daemon)
    daemon.terminate()
    shutil.rmtree(mesh.data_dir / "content")
    relay.answer_some(b"/mesh/", s3_error(403, "AccessDenied"))
    assert "cannot be used" in mesh.refusal("--move-out", "--accept-data-loss")


@both_stores
def test_a_backup_has_all_content_and_needs_no_bucket(mesh, make_mesh):
    daemon, restored = mesh.start("--content-cache-mb", "1"), make_mesh()
    blobs = [upload(daemon, 700_000) for _ in range(3)]
    restore_into(restored, daemon)
    assert len(mesh.cached()) == 1
    assert "is used by a newer copy" in restored.refusal("--move-in")
    daemon = restored.start(content="")
    assert all(serves_blob(daemon, blob) for blob in blobs)


@both_stores
def test_content_moves_in_and_out_although_both_moves_are_interrupted(mesh, bucket, relay):
    daemon = mesh.start(content="")
    blobs = [upload(daemon) for _ in range(12)]
    daemon.terminate()
    assert "--move-in" in mesh.refusal()

    def interrupt(flag):
        relay.answer_some(hashlib.sha256(blobs[5]).hexdigest().encode(), s3_error(503, "SlowDown"))
        assert bucket.name in mesh.refusal(flag)
        relay.answer_some(None, None)

    def check(content):
        daemon = mesh.start(content=content)
        assert all(serves_blob(daemon, blob) for blob in blobs)
        daemon.terminate()

    interrupt("--move-in")
    assert "is not finished" in mesh.refusal()
    mesh.command("--move-in")
    shutil.rmtree(mesh.data_dir / "content")
    interrupt("--move-out")
    check(mesh.url)
    shutil.rmtree(mesh.data_dir / "content")
    mesh.command("--move-out")
    if mesh.store != "rocksdb":
        shutil.rmtree(mesh.data_dir / "content")
    check("")
    mesh.command("--move-in")


def test_records_move_between_stores_while_the_content_stays_in_the_bucket(mesh, databases):
    daemon = mesh.start(content="")
    blob = add_work(daemon)
    daemon.terminate()
    name = databases.create()
    mesh.store = databases.url(name)
    mesh.command("--move-in")
    assert databases.server.execute("select count(*) from vcp_content", name) == "0"
    mesh.command("--move-out", content="")
    mesh.store = "rocksdb"
    shutil.rmtree(mesh.data_dir / "content")
    assert serves_blob(mesh.start(), blob)


@both_stores
def test_moving_out_waits_for_missing_objects_unless_their_loss_is_accepted(mesh, bucket):
    daemon = mesh.start()
    returning, lost = upload(daemon), upload(daemon)
    daemon.terminate()
    shutil.rmtree(mesh.data_dir / "content")
    [key] = keys_of(bucket, returning)
    saved = bucket.get(key)
    for missing in (key, *keys_of(bucket, lost)):
        bucket.delete(missing)
    assert "2 files are missing" in mesh.refusal("--move-out")
    bucket.put(key, saved)
    assert "--accept-data-loss" in mesh.refusal("--move-out")
    mesh.command("--move-out", "--accept-data-loss")
    assert serves_blob(mesh.start(content=""), returning)


def test_moving_in_waits_for_a_damaged_file(mesh):
    daemon = mesh.start(content="")
    blob = upload(daemon)
    daemon.terminate()
    [file] = [file for file in mesh.cached() if file.read_bytes() == blob]
    file.chmod(0o600)
    file.write_bytes(bytes(len(blob)))
    assert "--accept-data-loss" in mesh.refusal("--move-in")
    file.write_bytes(blob)
    mesh.command("--move-in")
    shutil.rmtree(mesh.data_dir / "content")
    assert serves_blob(mesh.start(), blob)

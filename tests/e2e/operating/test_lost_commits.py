# SPDX-License-Identifier: Apache-2.0
"""A store that was rolled back never causes one key to sign two histories."""

import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from harness import tasks
from harness.postgresql.meshes import Databases, add_work, give_key, remove_labels, serves_blob
from harness.postgresql.shared import ready, stands_by_for
from harness.programs import Daemon, Programs
from harness.tlog.receipt_log import checked_log, checkpoint_of
from harness.wait import eventually

MakeDaemon = Callable[..., Daemon]
TIMEOUT_SEC = 90


@pytest.fixture(scope="module")
def databases() -> Iterator[Databases]:
    made = Databases()
    yield made
    made.server.end()


class Mesh:
    """The coordinators of one database, and an earlier copy of it that has one receipt."""

    def __init__(self, make_daemon: MakeDaemon, databases: Databases) -> None:
        self.make_daemon = make_daemon
        self.databases = databases
        self.name = databases.create()
        self.url = databases.url(self.name)
        self.first = ready(make_daemon(args=["--store", self.url]).start())
        self.old_blob = add_work(self.first)
        self.log = checkpoint_of(self.first)[0]
        assert self.first.terminate() == 0
        self.old_copy = databases.create(self.name)
        ready(self.first.start())

    def join(self) -> Daemon:
        """Creates a coordinator that has only the key, without starting it."""
        other = self.make_daemon(args=["--store", self.url])
        give_key(self.first.data_dir, other.data_dir)
        return other

    def restore(self) -> None:
        self.databases.replace(self.name, self.old_copy)


@pytest.fixture
def mesh(make_daemon: MakeDaemon, databases: Databases) -> Mesh:
    return Mesh(make_daemon, databases)


def keys_of(daemon: Daemon) -> list[str]:
    return daemon.anonymous.get("/log/key").body.decode().split()


def stand_by(standby: Daemon, leader: Daemon, receipts: int) -> Daemon:
    """Starts the standby, and waits until it has seen `receipts` receipts."""
    standby.start()
    seen = standby.data_dir / "checkpoint"
    eventually(lambda: stands_by_for(standby, leader) and seen.exists()
               and seen.read_text().split()[1] == str(receipts), "it follows", TIMEOUT_SEC)
    return standby


def leader_of_a_new_log(old_log: str, *daemons: Daemon) -> Daemon:
    def find() -> Daemon | None:
        for daemon in daemons:
            try:
                answer = daemon.anonymous.get("/log/checkpoint")
            except OSError:
                continue
            if answer.status == 200 and answer.body.decode().split()[0] != old_log:
                return daemon
        return None

    return eventually(find, "a new log begins", TIMEOUT_SEC)


def run_vcpd(daemon: Daemon, *arguments: str) -> str:
    done = daemon.programs.run("vcpd", "--data-dir", daemon.data_dir, *daemon.args, *arguments)
    assert done.returncode == 0, done.stderr
    return done.stdout.decode()


def test_after_a_restore_the_mesh_says_what_was_lost_and_goes_on(
        mesh: Mesh, programs: Programs) -> None:
    daemon = mesh.first
    add_work(daemon, receipts=2)
    entries, old_keys = checked_log(daemon), keys_of(daemon)
    daemon.kill()
    mesh.restore()

    ready(daemon.start(), TIMEOUT_SEC)

    (key,) = keys_of(daemon)
    assert key.split("+", 2)[2] != old_keys[0].split("+", 2)[2]
    errors = "\n".join(line for line in daemon.log().splitlines() if " error " in line)
    assert "2 receipts are lost" in errors
    assert key in errors
    assert checked_log(daemon) == entries[:1]
    assert daemon.anonymous.get("/log/ended/0/key").body.decode().split() == old_keys
    assert daemon.anonymous.get("/log/ended/0/checkpoint").body.decode().split()[:2] == [
        mesh.log, "1"]
    add_work(daemon)
    watched = programs.run("vcp", "--server", daemon.url, "receipts", "monitor", "--once", "--key",
                           key, "--state", daemon.work_dir / "state")
    assert watched.returncode == 0, watched.stderr
    dump = subprocess.run(["pg_dump", mesh.url], capture_output=True, check=True).stdout
    secret = (daemon.data_dir / "log.key").read_bytes().split()[0].split(b"+", 4)[4]
    assert secret not in dump
    assert secret.hex().encode() not in dump


def test_what_was_lost_can_be_read_from_the_copy_that_is_set_aside(
        mesh: Mesh, make_daemon: MakeDaemon) -> None:
    blob = add_work(mesh.first)
    task = tasks.park(mesh.first.admin)["task_id"]
    assert mesh.first.terminate() == 0
    mesh.restore()
    assert not serves_blob(ready(mesh.first.start()), blob)

    (kept,) = (mesh.first.data_dir / "set-aside").iterdir()
    give_key(mesh.first.data_dir, kept)
    rescue = make_daemon(data_dir=kept, args=["--store", "rocksdb"])
    run_vcpd(rescue, "--new-log")

    assert serves_blob(rescue.start(), blob)
    assert rescue.admin.get(f"tasks/{task}").status == 200
    assert checkpoint_of(rescue)[0] not in (mesh.log, checkpoint_of(mesh.first)[0])


def test_running_coordinators_notice_and_both_have_the_new_key(mesh: Mesh) -> None:
    add_work(mesh.first)
    second = stand_by(mesh.join(), mesh.first, receipts=2)

    mesh.restore()

    leader = leader_of_a_new_log(mesh.log, mesh.first, second)
    other = second if leader is mesh.first else mesh.first
    eventually(lambda: (other.data_dir / "checkpoint").read_text().split()[0] != mesh.log,
               "the other one follows the new log", TIMEOUT_SEC)
    name = (other.data_dir / "checkpoint").read_text().split()[0]
    assert leader.terminate() == 0
    assert checkpoint_of(ready(other, TIMEOUT_SEC))[0] == name
    assert other.anonymous.get("/log/ended/1/key").status == 404


def test_a_standby_that_alone_remembers_takes_over_under_a_new_log(mesh: Mesh) -> None:
    add_work(mesh.first)
    second = stand_by(mesh.join(), mesh.first, receipts=2)
    second.kill()
    mesh.first.kill()
    shutil.rmtree(second.data_dir / "replica")
    mesh.restore()

    assert checkpoint_of(ready(second.start(), TIMEOUT_SEC))[0] != mesh.log


def test_a_coordinator_that_comes_back_stops_a_fork(mesh: Mesh) -> None:
    add_work(mesh.first)
    assert mesh.first.terminate() == 0
    mesh.restore()
    unaware = ready(mesh.join().start())
    add_work(unaware, receipts=3)
    assert checkpoint_of(unaware)[0] == mesh.log

    mesh.first.start()

    leader = leader_of_a_new_log(mesh.log, mesh.first, unaware)
    assert "was continued without them" in mesh.first.log()
    assert len(checked_log(leader)) == 4


def test_a_second_restore_ends_the_log_again_and_only_once(mesh: Mesh) -> None:
    second = mesh.join()
    names = {mesh.log}
    for _ in range(2):
        add_work(mesh.first)
        assert stand_by(second, mesh.first, receipts=2).terminate() == 0
        assert mesh.first.terminate() == 0
        mesh.restore()
        names.add(checkpoint_of(ready(mesh.first.start(), TIMEOUT_SEC))[0])
    stand_by(second, mesh.first, receipts=1)
    assert len(names) == 3
    assert checkpoint_of(mesh.first)[0] in names


def test_a_standby_follows_a_mesh_into_another_database_without_a_new_log(mesh: Mesh) -> None:
    add_work(mesh.first)
    second = stand_by(mesh.join(), mesh.first, receipts=2)
    assert (second.terminate(), mesh.first.terminate()) == (0, 0)
    run_vcpd(mesh.first, "--move-out")
    mesh.first.args = second.args = ["--store", mesh.databases.url(mesh.databases.create())]
    run_vcpd(mesh.first, "--move-in")

    assert checkpoint_of(ready(second.start()))[:2] == (mesh.log, 2)


def test_a_store_from_before_the_database_is_not_served_when_the_setting_is_lost(
        make_daemon: MakeDaemon, databases: Databases, tmp_path: Path) -> None:
    """Release 0.2.0 left such a store behind if `store` was set without migrating the data."""
    daemon = make_daemon(args=["--store", "rocksdb"]).start()
    assert daemon.terminate() == 0
    shutil.copytree(daemon.data_dir / "store", tmp_path / "unused")
    daemon.args = ["--store", databases.url(databases.create())]
    run_vcpd(daemon, "--move-in")
    blob = add_work(ready(daemon.start()))
    assert daemon.terminate() == 0
    shutil.rmtree(daemon.data_dir / "store")
    shutil.copytree(tmp_path / "unused", daemon.data_dir / "store")
    remove_labels(daemon.data_dir)

    refused = daemon.programs.run("vcpd", "--data-dir", daemon.data_dir)

    assert (refused.returncode, b"Set `store`" in refused.stderr) == (1, True)
    assert serves_blob(ready(daemon.start()), blob)
    assert daemon.terminate() == 0
    run_vcpd(daemon, "--move-out")
    daemon.args = ["--store", "rocksdb"]
    assert serves_blob(daemon.start(), blob)


def test_nobody_leads_while_a_restore_is_under_way(mesh: Mesh) -> None:
    assert mesh.first.terminate() == 0
    psql = ["psql", "--no-psqlrc", "--quiet", mesh.url, "-c"]
    subprocess.run([*psql, "alter table vcp_snapshot drop constraint vcp_snapshot_pkey"],
                   check=True)

    mesh.first.start()

    eventually(lambda: "during a restore" in mesh.first.log(), "it says why it waits")
    assert not mesh.first.is_ready()
    subprocess.run([*psql, "alter table vcp_snapshot add primary key (number)"], check=True)
    assert checkpoint_of(ready(mesh.first))[0] == mesh.log


@pytest.mark.parametrize("another_leads", [False, True])
def test_an_operator_can_begin_a_new_log(mesh: Mesh, *, another_leads: bool) -> None:
    if not another_leads:
        assert mesh.first.terminate() == 0

    printed = run_vcpd(mesh.join(), "--new-log").split()

    if not another_leads:
        mesh.first.start()
    assert keys_of(leader_of_a_new_log(mesh.log, mesh.first)) == printed
    assert serves_blob(mesh.first, mesh.old_blob)


def test_a_new_log_can_replace_keys_that_are_lost(mesh: Mesh) -> None:
    assert mesh.first.terminate() == 0
    (mesh.first.data_dir / "log.key").unlink()

    run_vcpd(mesh.first, "--new-log-key", "--log-name", mesh.log)
    printed = run_vcpd(mesh.first, "--new-log").split()

    assert keys_of(ready(mesh.first.start())) == printed


def test_a_standby_without_a_key_in_use_names_the_file_to_copy(mesh: Mesh) -> None:
    second = mesh.join()
    key_file = mesh.first.data_dir / "log.key"
    added = run_vcpd(mesh.first, "--new-log-key").strip()
    ready(mesh.first.restart())

    second.start()

    eventually(lambda: added in second.log(), "the warning")
    assert f"copy log.key from the leader's data directory to {second.data_dir}" in second.log()
    give_key(mesh.first.data_dir, second.data_dir)
    assert mesh.first.terminate() == 0
    assert added in keys_of(ready(second, TIMEOUT_SEC))
    assert key_file.read_text().count("# mesh ") == 1


def test_a_local_store_that_is_older_than_its_directory_gets_a_new_log(
        make_daemon: MakeDaemon, tmp_path: Path) -> None:
    daemon = make_daemon(args=["--store", "rocksdb"]).start()
    add_work(daemon)
    log = checkpoint_of(daemon)[0]
    assert daemon.terminate() == 0
    shutil.copytree(daemon.data_dir / "store", tmp_path / "old")
    blob = add_work(daemon.start())
    daemon.kill()
    shutil.rmtree(daemon.data_dir / "store")
    shutil.copytree(tmp_path / "old", daemon.data_dir / "store")

    assert checkpoint_of(daemon.start())[0] != log

    assert blob in [path.read_bytes() for path in daemon.data_dir.glob("set-aside/*/content/*/*")]
    added = run_vcpd(daemon, "--new-log-key").strip()
    assert added in keys_of(daemon.restart())


def test_accepting_the_loss_of_the_whole_store_begins_a_new_log(make_daemon: MakeDaemon) -> None:
    daemon = make_daemon(args=["--store", "rocksdb"]).start()
    add_work(daemon)
    log = checkpoint_of(daemon)[0]
    assert daemon.terminate() == 0
    shutil.rmtree(daemon.data_dir / "store")
    (daemon.data_dir / "checkpoint").unlink()
    daemon.args += ["--accept-data-loss"]

    assert checkpoint_of(daemon.start())[0] != log


def test_a_mesh_can_move_in_and_out_again_and_again(
        make_daemon: MakeDaemon, databases: Databases) -> None:
    daemon = make_daemon(args=["--store", "rocksdb"]).start()
    blobs = [add_work(daemon)]
    log = checkpoint_of(daemon)[0]
    for _ in range(2):
        url = databases.url(databases.create())
        for command, store in (("--move-in", url), ("--move-out", "rocksdb")):
            assert daemon.terminate() == 0
            daemon.args = ["--store", url]
            run_vcpd(daemon, command)
            daemon.args = ["--store", store]
            blobs.append(add_work(ready(daemon.start())))
    assert all(serves_blob(daemon, blob) for blob in blobs)
    assert checkpoint_of(daemon)[:2] == (log, 5)


@pytest.mark.parametrize("has_arrived", [False, True])
def test_an_interrupted_move_in_is_finished_by_a_second_run(
        make_daemon: MakeDaemon, databases: Databases, *, has_arrived: bool) -> None:
    daemon = make_daemon(args=["--store", "rocksdb"]).start()
    blob, log = add_work(daemon), checkpoint_of(daemon)[0]
    assert daemon.terminate() == 0
    daemon.args = ["--store", databases.url(databases.create())]
    run_vcpd(daemon, "--move-in")
    (daemon.data_dir / "store/rocksdb.moved").rename(daemon.data_dir / "store/rocksdb")
    if not has_arrived:
        daemon.args = ["--store", databases.url(databases.create())]

    refused = daemon.programs.run("vcpd", "--data-dir", daemon.data_dir)
    run_vcpd(daemon, "--move-in")

    assert (refused.returncode, b"--move-in" in refused.stderr) == (1, True)
    assert serves_blob(ready(daemon.start()), blob)
    assert checkpoint_of(daemon)[0] == log


def test_an_interrupted_move_out_is_finished_by_a_second_run(mesh: Mesh) -> None:
    daemon = mesh.first
    assert daemon.terminate() == 0
    run_vcpd(daemon, "--move-out")
    (daemon.data_dir / "store").rename(daemon.data_dir / "store.new")

    for store in (mesh.url, "rocksdb"):
        refused = daemon.programs.run("vcpd", "--data-dir", daemon.data_dir, "--store", store)
        assert (refused.returncode, b"--move-out" in refused.stderr) == (1, True)
    run_vcpd(daemon, "--move-out")

    refused = daemon.programs.run("vcpd", "--data-dir", daemon.data_dir, *daemon.args)
    assert b"remove the setting `store`" in refused.stderr
    daemon.args = ["--store", "rocksdb"]
    assert serves_blob(daemon.start(), mesh.old_blob)


def test_content_that_is_already_lost_does_not_stop_a_move(
        make_daemon: MakeDaemon, databases: Databases) -> None:
    daemon = make_daemon(args=["--store", "rocksdb"]).start()
    lost, kept = add_work(daemon), add_work(daemon)
    assert daemon.terminate() == 0
    next(path for path in daemon.data_dir.glob("content/*/*") if path.read_bytes() == lost).unlink()
    daemon.args = ["--store", databases.url(databases.create())]

    run_vcpd(daemon, "--move-in")

    assert serves_blob(ready(daemon.start()), kept)

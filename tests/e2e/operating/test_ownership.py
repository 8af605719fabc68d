# SPDX-License-Identifier: Apache-2.0
"""Commands that root runs on a service's data directory, and files that it cannot access."""

import contextlib
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from harness import modules, tasks
from harness.identity import Identity
from harness.postgresql.shared import Database, ready
from harness.programs import Daemon, NodeAgent, Programs
from harness.wait import eventually

SERVICE = 61234  # Like the dynamic user of a stopped service, it has no passwd entry.


class Service(Daemon):
    """A vcpd that runs as SERVICE. It starts inside its directory, whose parent it cannot enter."""

    def launch(self, arguments: Sequence[object]) -> None:
        self.runs += 1
        words = ["." if word == self.data_dir else str(word) for word in arguments]
        with (self._file("out").open("wb") as out, self._file("err").open("wb") as err,
              Path(self.programs.path("vcpd")).open("rb") as program):
            self.process = subprocess.Popen(
                [f"/proc/self/fd/{program.fileno()}", *words], pass_fds=[program.fileno()],
                user=SERVICE, group=SERVICE, extra_groups=[], cwd=self.data_dir, umask=0o077,
                stdin=subprocess.DEVNULL, stdout=out, stderr=err,
                env=self.programs.environment({"HOME": "/"}))

    def refusal(self) -> str:
        """Waits for the start to fail, and returns the last line of the log."""
        self.launch_only()
        assert self.wait(60) == 1
        log: str = self.log()
        assert "damage" not in log
        assert "accept-data-loss" not in log
        return log.splitlines()[-1]


@pytest.fixture
def data(tmp_path: Path) -> Path:
    """A link to SERVICE's directory inside one that only root may enter, as systemd sets it up."""
    if os.geteuid() != 0:
        pytest.skip("no root")
    (tmp_path / "private").mkdir(mode=0o700)
    (tmp_path / "private/data").mkdir(mode=0o700)
    try:
        os.chown(tmp_path / "private/data", SERVICE, SERVICE)
    except OSError:  # root of a user namespace that has no other users
        pytest.skip("no root")
    (tmp_path / "data").symlink_to("private/data")
    return tmp_path / "data"


@pytest.fixture
def service(programs: Programs, data: Path, tmp_path: Path) -> Iterator[Service]:
    """A stopped service that has a mesh with a module."""
    daemon = Service(programs, tmp_path / "service", data_dir=data)
    daemon.start()
    tasks.upload(daemon.admin, modules.echo())
    assert daemon.terminate() == 0
    yield daemon
    programs.end(daemon)


@pytest.fixture
def by_root(programs: Programs, data: Path, tmp_path: Path) -> Iterator[Daemon]:
    """A vcpd that root can start on the service's directory."""
    daemon = Daemon(programs, tmp_path / "root", data_dir=data)
    yield daemon
    programs.end(daemon)


def foreign_files(directory: Path) -> list[Path]:
    return [path for path in directory.rglob("*")
            if (path.lstat().st_uid, path.lstat().st_gid) != (SERVICE, SERVICE)]


def assert_starts_with_its_module(service: Service) -> None:
    assert foreign_files(service.data_dir) == []
    assert len(list(ready(service.start()).admin.items("modules"))) == 1
    assert service.terminate() == 0


def secret_of_root(directory: Path) -> Path:
    secret = directory / "secret"
    secret.touch(mode=0o600)
    return secret


def test_a_server_that_root_starts_and_kills_leaves_only_files_of_the_service(
        service: Service, by_root: Daemon, tmp_path: Path) -> None:
    identity = Identity(tmp_path / "tls")  # only root can read its key
    by_root.ca_file = identity.certificate
    by_root.args += ["--tls-certificate", identity.certificate, "--tls-key", identity.key,
                     "--local-slots", 1, "--accept-data-loss"]
    tasks.completed(by_root.start().admin, modules.echo())
    by_root.kill()
    assert_starts_with_its_module(service)


def test_root_adds_a_log_key_that_the_service_can_read(programs: Programs,
                                                       service: Service) -> None:
    os.chown(service.data_dir / "log.key", 0, 0)
    done = programs.run("vcpd", "--data-dir", service.data_dir, "--new-log-key")
    assert done.returncode == 0, done.stderr
    (key,) = done.stdout.decode().splitlines()
    assert_starts_with_its_module(service)
    assert key in service.log()


def test_root_moves_a_mesh_in_and_out_with_its_own_database_login(programs: Programs,
                                                                  service: Service) -> None:
    database = Database()
    try:
        database.query("create role root login superuser")
        rules = database.directory / "data/pg_hba.conf"
        rules.write_text("local all root peer\n" + rules.read_text())
        database.query("select pg_reload_conf()")
        as_root = database.url.replace("user=vcp&", "")

        def move(flag: str) -> None:
            done = programs.run("vcpd", "--data-dir", service.data_dir, "--store", as_root, flag)
            assert done.returncode == 0, done.stderr

        move("--move-in")
        service.args = ["--store", database.url]
        assert_starts_with_its_module(service)
        move("--move-out")
    finally:
        database.end()
    service.args = []
    assert_starts_with_its_module(service)


def test_a_node_that_root_starts_leaves_only_files_of_the_service(
        programs: Programs, server: Daemon, data: Path, tmp_path: Path) -> None:
    node = NodeAgent(programs, tmp_path / "node", server)
    node.data_dir = data
    node.token_file.chmod(0o600)
    try:
        node.start()
        tasks.completed(server.admin, modules.echo())
        eventually((data / "activity.json").exists, "the node has a record")
    finally:
        programs.end(node)
    assert programs.run("vcp-node", "status", "--data-dir", data).returncode == 0
    assert (data / "node.token").exists()
    assert foreign_files(data) == []
    # The service can modify its compiled code, so root must neither run it nor add to it.
    assert not (data / "compiled").exists()


def test_the_service_names_a_file_of_root_its_owner_and_the_repair(service: Service) -> None:
    data = service.data_dir
    content = next((data / "content").glob("??/*"))
    for name in ["log.key", "admin.token", "store", "store/acknowledged", "store/log",
                 "store/rocksdb/CURRENT", str(content.relative_to(data))]:
        os.chown(data / name, 0, 0)
        refusal = service.refusal()
        assert f"{name}: Permission denied. It belongs to root" in refusal
        subprocess.run(refusal.partition("run: sudo ")[2].split(), check=True)
    assert_starts_with_its_module(service)


def test_the_service_names_a_file_of_its_own_that_it_cannot_read(service: Service) -> None:
    (service.data_dir / "admin.token").chmod(0)
    assert "admin.token: Permission denied. Its mode is 0000" in service.refusal()


def test_content_that_becomes_unreadable_is_not_called_damaged(
        programs: Programs, data: Path, tmp_path: Path) -> None:
    with tempfile.TemporaryDirectory() as reachable:  # a backup needs the absolute path
        os.chown(reachable, data.stat().st_uid, data.stat().st_gid)
        service = Service(programs, tmp_path / "service", data_dir=reachable)
        try:
            tasks.upload(service.start().admin, modules.echo())
            content = next((service.data_dir / "content").glob("??/*"))
            os.chown(content, 0, 0)
            answer = service.admin.get(f"modules/sha256:{content.name}/content")
            done = programs.run("vcp", "--server", service.url, "--token-file",
                                service.token_file(), "backup", tmp_path / "backup.tar")
        finally:
            programs.end(service)
    assert answer.status == 500
    assert b"Permission denied" in answer.body
    assert done.returncode != 0
    assert f"{content.name}: Permission denied" in service.log()
    assert "damage" not in service.log()


def test_a_link_to_a_missing_key_is_not_replaced(service: Service) -> None:
    key = service.data_dir / "log.key"
    key.unlink()
    key.symlink_to("not-mounted/log.key")
    assert "log.key: No such file or directory. It is a link" in service.refusal()
    assert key.is_symlink()


def test_other_files_of_root_do_not_stop_the_service(service: Service) -> None:
    (service.data_dir / "lost+found").mkdir(mode=0o700)
    (service.data_dir / "pgpass").touch(mode=0o600)
    assert "pgpass: Permission denied. It belongs to root" in service.start().log()


def test_a_run_as_root_repairs_what_an_earlier_release_left(service: Service,
                                                            by_root: Daemon) -> None:
    (service.data_dir / "pgpass").touch(mode=0o600)
    for path in service.data_dir.rglob("*"):
        os.chown(path, 0, 0)
    assert by_root.start().terminate() == 0
    assert_starts_with_its_module(service)


def test_root_gives_away_nothing_that_is_linked_in(programs: Programs, data: Path,
                                                   tmp_path: Path) -> None:
    outside = tmp_path / "outside"
    outside.mkdir()
    aside = data / "set-aside"
    aside.mkdir()
    (aside / "soft").symlink_to(secret_of_root(outside))
    (aside / "folder").symlink_to(outside)
    (aside / "hard").hardlink_to(secret_of_root(tmp_path))
    assert programs.run("vcpd", "--data-dir", data, "--new-log-key").returncode == 0
    assert {path.stat().st_uid for path in [outside, outside / "secret", aside / "hard"]} == {0}


def test_root_gives_away_only_the_programs_own_names(programs: Programs, data: Path) -> None:
    for name in ["project", "store.moved"]:
        (data / name).mkdir()
        secret_of_root(data / name)
    (data / "admin.token.new").touch()
    secret_of_root(data)
    assert programs.run("vcpd", "--data-dir", data, "--new-log-key").returncode == 0
    assert set(foreign_files(data)) == {data / "project", data / "project/secret", data / "secret"}


def take_out_secrets(data: Path, outside: Path) -> list[tuple[Path, Path]]:
    """Moves the key and the token to files owned by root. Returns each old and new path."""
    places = [(data / name, outside / name) for name in ["log.key", "admin.token"]]
    for old, new in places:
        old.rename(new)
        os.chown(new, 0, 0)
    return places


@pytest.mark.parametrize("mode", ["ro", "rw"])
def test_root_uses_mounted_secrets_and_keeps_them(service: Service, by_root: Daemon,
                                                  tmp_path: Path, mode: str) -> None:
    places = take_out_secrets(service.data_dir, tmp_path)
    with contextlib.ExitStack() as mounts:
        for old, new in places:
            old.touch()
            if subprocess.run(["mount", "-o", f"bind,{mode}", new, old], check=False).returncode:
                pytest.skip("no namespaces")
            mounts.callback(subprocess.run, ["umount", "-l", old], check=False)
        assert len(list(by_root.start().admin.items("modules"))) == 1
        assert by_root.terminate() == 0
    assert {new.stat().st_uid for _, new in places} == {0}


def test_root_follows_only_its_own_links_to_secrets(programs: Programs, service: Service,
                                                    by_root: Daemon, tmp_path: Path) -> None:
    data = service.data_dir
    (data / "secrets").symlink_to(tmp_path)
    for old, _ in take_out_secrets(data, tmp_path):
        old.symlink_to(f"secrets/{old.name}")
    assert len(list(by_root.start().admin.items("modules"))) == 1
    assert by_root.terminate() == 0
    for link in [data / "log.key", data / "secrets"]:
        os.lchown(link, SERVICE, SERVICE)
        done = programs.run("vcpd", "--data-dir", data, "--listen", "127.0.0.1:0")
        assert done.returncode == 1
        assert b"Permission denied. It is a link" in done.stderr
        os.lchown(link, 0, 0)


def test_root_refuses_a_link_to_what_the_owner_cannot_read(programs: Programs, data: Path,
                                                           tmp_path: Path) -> None:
    (data / "content").mkdir()
    (data / "content/link").symlink_to(secret_of_root(tmp_path))
    done = programs.run("vcpd", "--data-dir", data, "--listen", "127.0.0.1:0")
    assert done.returncode == 1
    assert b"content/link: Permission denied. It is a link" in done.stderr


def test_root_writes_nowhere_that_the_owner_cannot(programs: Programs, data: Path) -> None:
    outside = Path(tempfile.mkdtemp())
    try:
        outside.chmod(0o755)
        (data / "store").symlink_to(outside)
        done = programs.run("vcpd", "--data-dir", data, "--listen", "127.0.0.1:0")
        assert done.returncode == 1
        assert b"Permission denied" in done.stderr
        assert list(outside.iterdir()) == []
    finally:
        shutil.rmtree(outside)


def test_root_refuses_its_own_directory_if_a_service_of_its_group_uses_it(
        programs: Programs, service: Service) -> None:
    os.chown(service.data_dir, 0, SERVICE)
    service.data_dir.chmod(0o770)
    done = programs.run("vcpd", "--data-dir", service.data_dir, "--new-log-key")
    assert done.returncode == 1
    assert b"run the command as that user" in done.stderr
    assert_starts_with_its_module(service)

# SPDX-License-Identifier: Apache-2.0
"""Every state of a data directory against every state of the store: no data is ever lost."""

import re
import shutil
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from harness.postgresql.meshes import (
    Databases,
    add_work,
    files_of,
    give_key,
    remove_labels,
    serves_blob,
)
from harness.postgresql.shared import ready
from harness.programs import Daemon, Programs
from harness.tlog.receipt_log import checkpoint_of

MakeDaemon = Callable[..., Daemon]

# Three meshes are involved. "Local" has a local store. "Shared" and "other" are in databases.
STORES = ["no setting", "empty database", "shared", "old dump of shared", "other"]

# An outcome in capitals means that vcpd starts. Any other outcome is the part of its exit message
# that names the remedy.
NEW = "A NEW MESH"
LOCAL = "THE LOCAL MESH"
SHARED = "THE SHARED MESH"
OLD = "THE OLD DUMP, UNDER THE OLD LOG"  # Undetectable here; this case needs --new-log.
RESTORED = "THE OLD DUMP, UNDER A NEW LOG"
MOVE_IN = "--move-in"
MOVE_OUT = "--move-out"
COPY_KEY = "copy log.key"
JOIN = "holds only a copy of log.key"
RESTORE = "pg_restore"

MATRIX = {
    "empty": [NEW, NEW, COPY_KEY, COPY_KEY, COPY_KEY],
    "a key that was never used": [NEW, NEW, COPY_KEY, COPY_KEY, COPY_KEY],
    "only the key of shared": ["set `store`", RESTORE, SHARED, OLD, JOIN],
    "shared": [MOVE_OUT, RESTORE, SHARED, RESTORED, JOIN],
    "shared without its caches": [MOVE_OUT, RESTORE, SHARED, RESTORED, JOIN],
    "shared without labels": [MOVE_OUT, RESTORE, SHARED, RESTORED, COPY_KEY],
    "shared without labels, beside an unused store": [
        "Set `store`", MOVE_IN, SHARED, RESTORED, JOIN],
    "local": [LOCAL, MOVE_IN, JOIN, JOIN, JOIN],
    "local without labels": [LOCAL, MOVE_IN, JOIN, JOIN, JOIN],
    "local without its store": ["--accept-data-loss", RESTORE, JOIN, JOIN, JOIN],
    "local without its content": ["--accept-data-loss", MOVE_IN, JOIN, JOIN, JOIN],
    "local without its key": ["--new-log-key", MOVE_IN, JOIN, JOIN, JOIN],
    "local with the content of shared": ["own content back"] * 5,
    "local with the key of shared": ["own log.key back"] * 5,
    "local with another store": ["own store back", MOVE_IN, JOIN, JOIN, JOIN],
}

# Only the records show what is wrong here. Opening the store rewrites RocksDB's own files.
OPENS_THE_STORE = {"local without its content", "local without its key",
                   "shared without labels, beside an unused store"}


@dataclass
class Meshes:
    """The templates that the cells copy: stopped meshes, and the responses that they gave."""

    root: Path
    databases: Databases
    database_of: dict[str, str]
    blobs: dict[str, list[bytes]]
    logs: dict[str, str]


@pytest.fixture(scope="module")
def meshes(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Meshes]:
    databases = Databases()
    made = Meshes(tmp_path_factory.mktemp("meshes"), databases,
                  {name: databases.create() for name in ("empty database", "shared", "other")},
                  {}, {})

    def work_on(name: str) -> None:
        database = made.database_of.get(name)
        daemon = Daemon(programs, made.root / f"{name}-logs", data_dir=made.root / name,
                        args=["--store", databases.url(database) if database else "rocksdb"])
        made.blobs.setdefault(name, []).append(add_work(ready(daemon.start())))
        made.logs[name] = checkpoint_of(daemon)[0]
        assert daemon.terminate() == 0
        programs.end(daemon)

    for name in ("local", "another local", "shared", "other"):
        work_on(name)
    made.database_of["old dump of shared"] = databases.create(made.database_of["shared"])
    work_on("shared")
    yield made
    databases.server.end()


def make_directory(state: str, root: Path, data: Path, programs: Programs) -> None:
    def replace(part: str, source: str) -> None:
        shutil.rmtree(data / part, ignore_errors=True)
        shutil.copytree(root / source / part, data / part)

    if state.startswith(("local", "shared")):
        shutil.copytree(root / state.split(maxsplit=1)[0], data)
    else:
        data.mkdir(mode=0o700)
    changes: dict[str, Callable[[], object]] = {
        "never used": lambda: programs.run("vcpd", "--data-dir", data, "--new-log-key"),
        "the key of shared": lambda: give_key(root / "shared", data),
        "the content of shared": lambda: replace("content", "shared"),
        "unused store": lambda: replace("store", "local"),
        "another store": lambda: replace("store", "another local"),
        "without its caches": lambda: [shutil.rmtree(data / at) for at in ("replica", "content")],
        "without its store": lambda: shutil.rmtree(data / "store"),
        "without its content": lambda: shutil.rmtree(data / "content"),
        "without its key": (data / "log.key").unlink,
        "without labels": lambda: remove_labels(data),
    }
    for words, change in changes.items():
        if words in state:
            change()


def dump_of(url: str) -> bytes:
    dump = subprocess.run(["pg_dump", url], capture_output=True, check=True).stdout
    return re.sub(rb"(?m)^\\(un)?restrict .*$", b"", dump)  # These lines have a random key.


def without_store(files: dict[str, bytes]) -> dict[str, bytes]:
    return {name: data for name, data in files.items()
            if not name.startswith(("store/", "replica/"))}


def assert_serves(daemon: Daemon, outcome: str, meshes: Meshes) -> None:
    log = checkpoint_of(daemon)[0]
    if outcome == NEW:
        assert log not in meshes.logs.values()
        return
    name = "local" if outcome == LOCAL else "shared"
    assert (log == meshes.logs[name]) == (outcome != RESTORED)
    blobs = meshes.blobs[name][:1] if outcome in (OLD, RESTORED) else meshes.blobs[name]
    assert all(serves_blob(daemon, blob) for blob in blobs)


@pytest.mark.parametrize("store", STORES)
@pytest.mark.parametrize("state", MATRIX)
def test_cell(make_daemon: MakeDaemon, programs: Programs, meshes: Meshes, tmp_path: Path,
              state: str, store: str) -> None:
    outcome = MATRIX[state][STORES.index(store)]
    data = tmp_path / "data"
    make_directory(state, meshes.root, data, programs)
    template = meshes.database_of.get(store)
    url = meshes.databases.url(meshes.databases.create(template)) if template else None
    daemon = make_daemon(data_dir=data, args=["--store", url or "rocksdb"])
    files = files_of(data)

    if outcome.isupper():
        assert_serves(ready(daemon.start()), outcome, meshes)
        assert daemon.terminate() == 0
        content = {kept for name, kept in files.items() if re.match(r"content/../", name)}
        assert content <= set(files_of(data).values())
        assert_serves(ready(daemon.start()), outcome, meshes)
        assert "a new log" not in daemon.log()
        return

    dump = dump_of(url) if url else None
    daemon.launch_only()
    assert daemon.wait(60) == 1
    assert outcome in daemon.log().splitlines()[-1]
    if state in OPENS_THE_STORE and not url:
        assert without_store(files_of(data)) == without_store(files)
    else:
        assert files_of(data) == files
    assert not url or dump_of(url) == dump

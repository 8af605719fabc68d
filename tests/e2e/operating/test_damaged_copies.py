# SPDX-License-Identifier: Apache-2.0
"""With PostgreSQL, the files in `content/` are only copies, and a damaged one is fetched again."""

import contextlib
import http.client
import os
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from harness import modules, tasks
from harness.expect import ok, status
from harness.models import Job, model
from harness.postgresql.shared import Database, ready
from harness.programs import Daemon, Programs

SMALL, LARGE = 100_000, 5_000_000  # Only small content is verified before any of it is sent.

Damage = Callable[[bytes], bytes]


def flipped(content: bytes) -> bytes:
    return content[:-1] + bytes([content[-1] ^ 1])


def truncated(content: bytes) -> bytes:
    return content[: len(content) // 2]


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    started = Database()
    yield started
    started.end()


@pytest.fixture
def daemon(programs: Programs, database: Database, tmp_path: Path) -> Iterator[Daemon]:
    database.query("drop owned by vcp cascade")
    database.query("drop schema if exists public cascade; create schema public")
    started = Daemon(programs, tmp_path, args=["--store", database.url, "--local-slots", 1])
    yield ready(started.start())
    programs.end(started)


def damage_copies(daemon: Daemon, damage: Damage = flipped) -> None:
    copies = list(daemon.data_dir.glob("content/??/*"))
    assert copies
    for copy in copies:
        copy.write_bytes(damage(copy.read_bytes()))


def upload(daemon: Daemon, size: int) -> tuple[str, bytes]:
    content = os.urandom(size)
    sent = daemon.admin.send("POST", "blobs", "application/octet-stream", content)
    return ok(sent, 201)["blob_id"], content


@pytest.mark.parametrize("size, damage", [(SMALL, flipped), (SMALL, truncated), (LARGE, truncated)])
def test_the_first_download_is_whole(daemon: Daemon, size: int, damage: Damage) -> None:
    blob_id, content = upload(daemon, size)
    damage_copies(daemon, damage)
    assert status(daemon.admin.get(f"blobs/{blob_id}/content"), 200).body == content


def test_damage_that_shows_only_at_the_end_spoils_one_download(daemon: Daemon) -> None:
    blob_id, content = upload(daemon, LARGE)
    damage_copies(daemon)
    with pytest.raises(http.client.IncompleteRead):
        daemon.admin.get(f"blobs/{blob_id}/content")
    assert status(daemon.admin.get(f"blobs/{blob_id}/content"), 200).body == content


def test_damage_spoils_one_archive_of_files(daemon: Daemon) -> None:
    task = tasks.completed(
        daemon.admin, modules.writing("a", size=60_000), limits={"files_bytes": SMALL}
    )
    path = f"tasks/{task['task_id']}/files.tar"
    whole = status(daemon.admin.get(path), 200).body
    damage_copies(daemon)
    with contextlib.suppress(http.client.IncompleteRead):
        assert daemon.admin.get(path).status == 500
    assert status(daemon.admin.get(path), 200).body == whole


def test_the_local_node_gets_a_sound_module_and_input(daemon: Daemon) -> None:
    module_id = tasks.upload(daemon.admin, modules.echo())
    blob_id, content = upload(daemon, SMALL)
    damage_copies(daemon)
    body = tasks.body(module_id, input_blob=blob_id, max_retries=0)
    task = ok(daemon.admin.post("tasks?wait=25", json=body), 201)
    assert status(daemon.admin.get(f"tasks/{task['task_id']}/output"), 200).body == content


def test_a_round_aggregates_sound_updates(daemon: Daemon) -> None:
    job = Job(daemon.admin, model(w=[0.0]))
    ok(job.update(1, "a", model(w=[2.0])), 202)
    damage_copies(daemon)
    job.train(1, b=model(w=[4.0]))
    assert job.values() == {"w": [3.0]}


def test_a_mesh_moves_out_with_sound_content(
    programs: Programs, daemon: Daemon, database: Database
) -> None:
    blob_id, content = upload(daemon, SMALL)
    assert daemon.terminate() == 0
    damage_copies(daemon)
    moved = programs.run(
        "vcpd", "--data-dir", daemon.data_dir, "--store", database.url, "--move-out"
    )
    assert moved.returncode == 0, moved.stderr
    daemon.args = []
    assert status(daemon.start().admin.get(f"blobs/{blob_id}/content"), 200).body == content

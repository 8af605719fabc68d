# SPDX-License-Identifier: Apache-2.0
"""Stores written by earlier releases open intact, can be used, and are never half migrated."""

import hashlib
import json
import random
import tarfile
import time
from pathlib import Path

import pytest

from harness import tasks
from harness.expect import ok, output_of
from harness.stores import BLOB, answers, losses
from harness.wait import eventually

STORES = sorted((Path(__file__).parents[1] / "stores").glob("*.tar.gz"))

KEEP = ["--retain-ended-days", 0]  # The stored tasks get older with every run.

# Members that change with time or after a restart.
VOLATILE = {"status", "updated_at", "last_seen", "health_score", "expires_at", "closes_at",
            "extended"}


@pytest.fixture(params=STORES, ids=lambda path: path.name.removesuffix(".tar.gz"))
def store(request, tmp_path):
    """The data directory of a release, and its server's last responses."""
    with tarfile.open(request.param) as packed:
        packed.extractall(tmp_path, filter="tar")
    return tmp_path / "data", json.loads((tmp_path / "data" / "answers.json").read_text())


def assert_kept(before, now):
    assert list(losses(before, now, "", VOLATILE)) == []


def test_everything_is_there(start_daemon, store):
    data_dir, before = store
    assert_kept(before, answers(start_daemon(data_dir=data_dir, args=KEEP)))


def test_what_was_under_way_goes_on(start_daemon, start_node, store):
    data_dir, before = store
    daemon = start_daemon(data_dir=data_dir, args=KEEP)
    client = daemon.submitter()
    start_node(daemon)
    task = tasks.body(before["modules"][0]["module_id"],
                      input_blob=f"sha256:{hashlib.sha256(BLOB).hexdigest()}")
    assert output_of(ok(client.post("tasks?wait=30", json=task, timeout=60), 201)) == BLOB


def test_retention_keeps_what_ended_last(start_daemon, store):
    data_dir, before = store
    daemon = start_daemon(data_dir=data_dir, args=[*KEEP, "--retain-ended-tasks", 1])
    oldest = before["tasks"][-1]["task_id"]
    ok(daemon.admin.post(f"tasks/{oldest}/cancel"))
    ended = "tasks?status=completed,failed,cancelled"
    eventually(lambda: [it["task_id"] for it in daemon.admin.items(ended)] == [oldest],
               "the tasks that ended earlier are deleted")


def test_a_backup_of_it_has_everything(start_daemon, programs, store, tmp_path):
    data_dir, before = store
    daemon = start_daemon(data_dir=data_dir, args=KEEP)
    saved = programs.run("vcp", "--server", daemon.url, "--token-file", daemon.token_file(),
                         "backup", tmp_path / "all.tar")
    assert saved.returncode == 0, saved
    with tarfile.open(tmp_path / "all.tar") as packed:
        packed.extractall(tmp_path / "restored", filter="tar")
    restored = answers(start_daemon(data_dir=tmp_path / "restored", args=KEEP))
    restored["tokens"] = before["tokens"]  # The new administrator's token was added.
    for path, answer in before.items():
        if path.endswith("/receipt"):
            assert restored[path]["receipt"] == answer["receipt"]
            restored[path] = answer  # Its evidence is from a different log.
    assert_kept(before, restored)


def test_a_start_that_is_killed_at_any_moment_leaves_a_store_that_opens(make_daemon, store):
    data_dir, before = store
    moments = random.Random(6)
    for _ in range(6):
        daemon = make_daemon(data_dir=data_dir, args=KEEP)
        daemon.launch_only()
        time.sleep(moments.uniform(0, 0.15))
        daemon.kill()
    assert_kept(before, answers(make_daemon(data_dir=data_dir, args=KEEP).start()))

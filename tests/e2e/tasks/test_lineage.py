# SPDX-License-Identifier: Apache-2.0
"""A receipt names the earlier tasks that its result depends on."""

import hashlib
import json

import pytest

from harness import modules, tasks
from harness.expect import invalid, ok

pytestmark = pytest.mark.usefixtures("real_node")
KEPT = {"files_bytes": 1 << 20}


def receipt_of(client, task):
    return ok(client.get(f"tasks/{task}/receipt"))["receipt"]


def link_to(client, task):
    text = json.dumps(receipt_of(client, task), sort_keys=True, separators=(",", ":"))
    return {"receipt_id": "sha256:" + hashlib.sha256(text.encode()).hexdigest(), "task_id": task}


def segments_of(client, **changes):
    """Completes a run of three segments, and returns their ids."""
    module = tasks.upload(client, modules.counting_in_state(3))
    ids = [tasks.submit(client, module, segments=5, **changes)["task_id"]]
    while True:
        info = ok(client.get(f"tasks/{ids[-1]}?wait=60", timeout=90))
        assert info["status"] == "completed"
        if not info.get("next_segment"):
            assert len(ids) == 3
            return ids
        ids.append(info["next_segment"])


def test_a_segment_names_the_one_before(client):
    first, second, third = segments_of(client)
    assert receipt_of(client, first)["previous"] is None
    assert receipt_of(client, second)["previous"] == link_to(client, first)
    assert receipt_of(client, third)["previous"] == link_to(client, second)


@pytest.mark.parametrize("keep, status", [(True, 200), (False, 409)])
def test_the_state_of_a_continued_segment_is_kept_on_request(client, keep, status):
    for segment in segments_of(client, keep_state=keep)[:-1]:
        answer = client.get(f"tasks/{segment}/files")
        assert answer.status == status
        for file in answer.json()["items"] if keep else []:
            assert len(client.get(f"tasks/{segment}/files/{file['path']}").body) == file["size"]


def test_only_a_run_has_state_to_keep(client):
    body = tasks.body(tasks.upload(client, modules.echo()), keep_state=True)
    invalid(client.post("tasks", json=body), "/keep_state")


def test_a_task_names_those_whose_files_it_read(client):
    writers = [tasks.completed(client, modules.writing("x", "y"), limits=KEPT)["task_id"]
               for _ in range(2)]
    given = [{"path": "a", "from": writers[1], "from_path": "x"},
             {"path": "b", "from": writers[1], "from_path": "y"},
             {"path": "c", "from": writers[0]}]
    reader = tasks.completed(client, modules.reading("a"), files=given)["task_id"]
    assert receipt_of(client, reader)["sources"] == [link_to(client, each) for each in writers]
    assert link_to(client, reader)["receipt_id"] == ok(client.get(f"tasks/{reader}"))["receipt_id"]


def test_a_failed_task_of_a_set_is_named_without_a_receipt(client):
    of = ok(client.post("sets", json={"tasks": 2}), 201)["set_id"]
    good = tasks.completed(client, modules.writing("x"), limits=KEPT, set_id=of)["task_id"]
    bad = tasks.failed(client, modules.trapping(), "trap", limits=KEPT, set_id=of)["task_id"]
    reader = tasks.completed(client, modules.reading("in/0/x"), after_failure="run",
                             files=[{"path": "in", "from": of}])["task_id"]
    assert receipt_of(client, reader)["sources"] == [link_to(client, good),
                                                     {"receipt_id": None, "task_id": bad}]

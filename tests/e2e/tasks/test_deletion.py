# SPDX-License-Identifier: Apache-2.0
"""Content counts once against its owner, who can free it by deleting tasks, sets and blobs."""

import json
import os
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from urllib.parse import quote

import pytest

import ambient_vcp
from harness import modules, tasks
from harness.expect import b64, invalid_parameter, ok, problem, status
from harness.node import FakeNode
from harness.wait import eventually

MIB = 2**20
KEPT = {"files_bytes": 4 * MIB}
FEATURES = ["files", "output_files", "seed", "segments"]
NOWHERE = {"requirements": {"labels": {"placed": "never"}}}


def stored(client):
    return client.items("usage")[0]["stored_bytes"]


def upload(client, content):
    answer = client.send("POST", "blobs", "application/octet-stream", content)
    return ok(answer, 200, 201)["blob_id"]


def cancelled(client, module, **changes):
    task = tasks.park(client, module, **changes)["task_id"]
    ok(client.post(f"tasks/{task}/cancel"))
    return task


def new_set(client, size, **changes):
    return ok(client.post("sets", json={"tasks": size, **changes}), 201)["set_id"]


def listed(client, path="tasks"):
    return {task["task_id"] for task in client.items(path)}


def leave_file(node, lease, content, **changes):
    """Reports that the program wrote the file `f`."""
    body = node.result_body(lease, files=[{"path": "f", "size": len(content)}], **changes)
    ok(node.client.send("POST", f"tasks/{lease['task_id']}/result/files",
                        "application/octet-stream", json.dumps(body).encode() + b"\n" + content))


@pytest.fixture
def module(client):
    return tasks.upload(client, modules.echo())


@pytest.fixture
def node(make_node):
    return make_node(features=FEATURES)


@pytest.fixture
def limited(start_daemon):
    """A server where ann may store 2 MiB."""
    return start_daemon(args=["--owners", "ann:max_stored_mb=2"])


# --- counting -----------------------------------------------------------------------------------

def test_content_that_the_owner_has_needs_no_room_however_it_arrives(limited):
    ann, node = limited.submitter("ann"), FakeNode(limited, "n", features=FEATURES)
    module = tasks.upload(ann, modules.echo())
    content = os.urandom(3 * MIB // 2)
    blob = upload(ann, content)
    before = stored(ann)
    assert upload(ann, content) == blob
    tasks.park(ann, module, input_blob=blob, files=[{"path": "a", "blob_id": blob}])
    tasks.park(ann, module, input=b64(content))
    lease = node.leased(ann, module_id=module, limits=KEPT)
    leave_file(node, lease, content)
    assert ok(ann.get(f"tasks/{lease['task_id']}"))["status"] == "completed"
    lease = node.leased(ann, module_id=module, limits=KEPT, max_retries=0)
    leave_file(node, lease, content[1:])
    assert ok(ann.get(f"tasks/{lease['task_id']}"))["status"] == "failed"
    problem(ann.send("POST", "blobs", "application/octet-stream", content[1:]), 507)
    limited.crash()
    assert stored(ann) == before


def test_an_owner_above_the_limit_is_told_how_to_free_space_and_can(limited):
    ann, node = limited.submitter("ann"), FakeNode(limited, "n")
    module = tasks.upload(ann, modules.echo())
    blob = upload(ann, os.urandom(2 * MIB - 50_000))
    lease = node.leased(ann, module_id=module, input_blob=blob)
    ok(node.result(lease, os.urandom(100_000)))
    told = problem(ann.post("tasks", json=tasks.parked(module)), 507)["detail"]
    assert "vcp tasks rm" in told and "vcp blobs rm --orphaned" in told and "--unused" in told
    status(ann.delete(f"tasks/{lease['task_id']}"), 204)
    assert ok(ann.post("blobs/delete?which=orphaned"))["deleted"] == 1
    assert stored(ann) == ann.items("modules")[0]["size"]
    tasks.park(ann, module)


# --- tasks --------------------------------------------------------------------------------------

def test_a_deleted_task_is_gone_from_everywhere_but_the_log(server, client, module, node):
    before = stored(client)
    lease = node.leased(client, module_id=module, input=b64(os.urandom(9000)), tags={"a": "b"})
    ok(node.result(lease, os.urandom(9000)))
    path = f"tasks/{lease['task_id']}"
    ok(client.get(f"{path}/receipt"))
    checkpoint = server.anonymous.get("/log/checkpoint").body
    failed = node.leased(client, module_id=module, max_retries=0)
    ok(node.result(failed, status="trap"))
    status(client.delete(path), 204)
    status(server.admin.delete(f"tasks/{failed['task_id']}"), 204)
    for gone in (path, f"{path}/output", f"{path}/input", f"{path}/receipt"):
        problem(client.get(gone), 404)
    problem(client.delete(path), 404)
    assert not listed(client) | listed(client, "tasks?tag=a=b") | listed(client, "tasks/dead")
    assert stored(client) == before
    assert server.anonymous.get("/log/checkpoint").body == checkpoint


def test_delete_neither_cancels_nor_reaches_other_owners(server, client, module, names):
    task = tasks.park(client, module)["task_id"]
    assert "has not ended" in problem(client.delete(f"tasks/{task}"), 409)["detail"]
    ok(client.post(f"tasks/{task}/cancel"))
    problem(client.post(f"tasks/{task}/cancel"), 409)
    other, owner = server.submitter(names("other")), ok(client.get("whoami"))["owner"]
    problem(other.delete(f"tasks/{task}"), 404)
    problem(other.post(f"tasks/delete?all=true&owner={owner}"), 403)
    ok(other.post("tasks/delete?all=true"))
    ok(server.admin.post("tasks/delete?all=true"))
    assert listed(client) == {task}
    assert ok(server.admin.post(f"tasks/delete?all=true&owner={owner}"))["deleted"] == 1


def test_a_repeated_submission_does_not_run_a_deleted_task_again(client, module):
    request = {"json": tasks.parked(module), "headers": {"Idempotency-Key": str(uuid.uuid4())}}
    task = ok(client.post("tasks", **request), 201)["task_id"]
    ok(client.post(f"tasks/{task}/cancel"))
    status(client.delete(f"tasks/{task}"), 204)
    assert ok(client.post("tasks", **request), 201)["task_id"] == task
    assert not listed(client)


def test_other_owners_and_reused_results_keep_their_content(server, client, module, node, names):
    content = os.urandom(9000)
    other = server.submitter(names("other"))
    blob = upload(other, content)
    lease = node.leased(client, module_id=module, reuse=True)
    ok(node.result(lease, content))
    copy = node.submit(client, module, reuse=True)["task_id"]
    status(client.delete(f"tasks/{lease['task_id']}"), 204)
    assert client.get(f"tasks/{copy}/output").body == content
    status(client.delete(f"tasks/{copy}"), 204)
    assert other.get(f"blobs/{blob}/content").body == content


@pytest.mark.parametrize("named", ["task", "set", "task of a set"])
def test_files_stay_until_the_task_that_waits_for_them_has_them(client, module, node, named):
    content = os.urandom(9000)
    place = {} if named == "task" else {"set_id": new_set(client, 1)}
    lease = node.leased(client, module_id=module, limits=KEPT, **place)
    leave_file(node, lease, content)
    path = f"sets/{place['set_id']}" if place else f"tasks/{lease['task_id']}"
    lender = place["set_id"] if named == "set" else lease["task_id"]
    blocker = tasks.park(client, module)["task_id"]
    reader = node.submit(client, module, files=[{"path": "in", "from": lender}], after=[blocker],
                         after_failure="run")["task_id"]
    assert "unfinished tasks need" in problem(client.delete(path), 409)["detail"]
    assert ok(client.post(f"{path.split('/')[0]}/delete?all=true"))["needed"] == 1
    ok(client.post(f"tasks/{blocker}/cancel"))
    given, = node.lease_one()["files"]
    status(client.delete(path), 204)
    assert client.get(f"tasks/{reader}/files/{given['path']}?given=true").body == content


def test_many_tasks_are_deleted_by_filter(client, module):
    early = cancelled(client, module)
    cancelled(client, module, tags={"study": "pilot"})
    member = cancelled(client, module, set_id=new_set(client, 1))
    kept = {tasks.park(client, module)["task_id"], member}
    invalid_parameter(client.post("tasks/delete"), "all")
    invalid_parameter(client.post("tasks/delete?all=false"), "all")
    invalid_parameter(client.post("tasks/delete?all=true&name="), "name")
    invalid_parameter(client.post("tasks/delete?all=true&limit=1"), "limit")
    assert ok(client.post("tasks/delete?ended_before=2001-01-01T00:00:00Z"))["deleted"] == 0
    assert ok(client.post("tasks/delete?tag=study=pilot"))["deleted"] == 1
    assert listed(client) == kept | {early}
    assert ok(client.post("tasks/delete?all=true")) == {
        "deleted": 1, "unfinished": 1, "in_sets": 1, "needed": 0}
    assert listed(client) == kept


def test_more_tasks_than_one_page_are_deleted_in_one_request(client, module):
    first = tasks.park(client, module)["task_id"]
    tasks.batch(client, tasks.lines(*[tasks.parked(module, after=[first])] * 1100))
    ok(client.post(f"tasks/{first}/cancel"))
    eventually(lambda: not ok(client.get("tasks?status=pending&limit=1"))["items"], "their ends")
    assert ok(client.post("tasks/delete?all=true"))["deleted"] == 1101
    assert not listed(client)


# --- sets ---------------------------------------------------------------------------------------

def test_a_set_goes_with_all_of_its_tasks_and_no_others(client, module):
    before = stored(client)
    of = new_set(client, 2)
    member = cancelled(client, module, set_id=of, input=b64(os.urandom(9000)))
    between = cancelled(client, module)
    assert "has not ended" in problem(client.delete(f"sets/{of}"), 409)["detail"]
    cancelled(client, module, set_id=of)
    ok(client.post(f"sets/{of}/retry"))
    ok(client.post(f"sets/{of}/cancel"))
    assert of in problem(client.delete(f"tasks/{member}"), 409)["detail"]
    assert len(listed(client)) == 5
    status(client.delete(f"sets/{of}"), 204)
    problem(client.get(f"sets/{of}"), 404)
    assert listed(client) == {between}
    assert stored(client) == before


@pytest.mark.parametrize("keep_state", [False, True])
def test_segments_stay_until_their_run_is_deleted(client, module, node, keep_state):
    before = stored(client)
    first = node.submit(client, module, segments=3, keep_state=keep_state)
    leave_file(node, node.lease_one(), os.urandom(9000), status="exit_code", exit_code=75,
               clock_ns=1)
    problem(client.delete(f"tasks/{first['task_id']}"), 409)
    assert stored(client) == before + 9000
    leave_file(node, node.lease_one(), os.urandom(5000), clock_ns=2)
    status(client.delete(f"sets/{first['set_id']}"), 204)
    assert not listed(client)
    assert stored(client) == before


def test_many_sets_are_deleted_by_filter(client):
    for name in ("a", "b"):
        ok(client.post(f"sets/{new_set(client, 1, name=name)}/cancel"))
    running = new_set(client, 1)
    invalid_parameter(client.post("sets/delete"), "all")
    assert ok(client.post("sets/delete?name=a"))["deleted"] == 1
    assert ok(client.post("sets/delete?all=true")) == {"deleted": 1, "unfinished": 1, "needed": 0}
    assert [each["set_id"] for each in client.items("sets")] == [running]


# --- retries ------------------------------------------------------------------------------------

def test_a_retry_does_without_a_deleted_predecessor(client, module, node):
    first, second = new_set(client, 1), new_set(client, 1)
    ok(node.result(node.leased(client, module_id=module, set_id=first), b""))
    task = cancelled(client, module, set_id=second, after=[first])
    status(client.delete(f"sets/{first}"), 204)
    ok(client.post(f"tasks/{task}/retry"), 201)
    assert ok(client.post(f"sets/{second}/retry"))["pending"] == 1


@pytest.mark.parametrize("needs", ["success", "files"])
def test_a_retry_is_refused_without_a_predecessor_that_it_needs(client, module, node, needs):
    first = tasks.park(client, module, limits=KEPT)["task_id"]
    if needs == "success":
        task = tasks.park(client, module, after=[first])["task_id"]
    else:
        task = cancelled(client, module, files=[{"path": "in", "from": first}], after_failure="run")
    ok(client.post(f"tasks/{first}/cancel"))
    status(client.delete(f"tasks/{first}"), 204)
    assert "no such task" in str(problem(client.post(f"tasks/{task}/retry"), 422))


def test_a_repeated_retry_gets_the_first_response(client, module):
    task, headers = cancelled(client, module), {"Idempotency-Key": str(uuid.uuid4())}
    first = ok(client.post(f"tasks/{task}/retry", headers=headers), 201)
    status(client.delete(f"tasks/{task}"), 204)
    assert ok(client.post(f"tasks/{task}/retry", headers=headers), 201) == first

    of, headers = new_set(client, 1), {"Idempotency-Key": str(uuid.uuid4())}
    cancelled(client, module, set_id=of)
    first = ok(client.post(f"sets/{of}/retry", headers=headers))
    ok(client.post(f"sets/{of}/cancel"))
    assert ok(client.post(f"sets/{of}/retry", headers=headers)) == first
    assert ok(client.get(f"sets/{of}"))["status"] == "cancelled"


def test_reads_that_race_a_deletion_are_no_server_errors(client, server, module, node):
    of = new_set(client, 10)
    for _ in range(10):
        ok(node.result(node.leased(client, module_id=module, set_id=of), os.urandom(200_000)))
    reader = server.submitter(ok(client.get("whoami"))["owner"])
    with ThreadPoolExecutor(1) as pool:
        deleted = pool.submit(client.delete, f"sets/{of}")
        while not deleted.done():
            assert reader.get(f"sets/{of}/tasks").status in (200, 404)
    status(deleted.result(), 204)


# --- blobs --------------------------------------------------------------------------------------

def test_only_blobs_of_deleted_tasks_are_orphaned(client, module):
    used, orphan, fresh, again = (upload(client, b"x" * size) for size in (1, 2, 3, 4))
    cancelled(client, module, input_blob=used)
    for blob in (orphan, again):
        status(client.delete(f"tasks/{cancelled(client, module, input_blob=blob)}"), 204)
    upload(client, b"x" * 4)  # as a submission in progress does
    blobs = {each["blob_id"]: each for each in client.items("blobs", 1)}
    assert {blob: (each["in_use"], each["orphaned"]) for blob, each in blobs.items()} == {
        used: (True, False), orphan: (False, True), fresh: (False, False), again: (False, False)}

    invalid_parameter(client.post("blobs/delete"), "which")
    for query in ("which=orphaned&dry_run=true", "which=orphaned"):
        assert ok(client.post(f"blobs/delete?{query}")) == {"deleted": 1, "bytes": 2}
    since = quote(blobs[fresh]["used_at"])
    assert ok(client.post(f"blobs/delete?which=unused&used_before={since}"))["deleted"] == 0
    assert ok(client.post("blobs/delete?which=unused")) == {"deleted": 2, "bytes": 7}
    assert [each["blob_id"] for each in client.items("blobs")] == [used]


def test_a_renewed_blob_is_not_orphaned(server, client, module):
    blob = upload(client, os.urandom(10))
    status(client.delete(f"tasks/{cancelled(client, module, input_blob=blob)}"), 204)
    ok(client.get(f"blobs/{blob}"))
    problem(server.admin.get(f"blobs/{blob}?renew=true"), 404)
    assert ok(client.post("blobs/delete?which=orphaned&dry_run=true"))["deleted"] == 1
    ok(client.get(f"blobs/{blob}?renew=true"))
    assert ok(client.post("blobs/delete?which=orphaned"))["deleted"] == 0


def test_an_administrator_keeps_to_its_own_blobs(server, client, programs, names, tmp_path):
    content, owner = os.urandom(100_000), ok(client.get("whoami"))["owner"]
    blob, token = upload(client, content), server.token("admin", names("boss"))
    (tmp_path / "data").write_bytes(content)
    module, boss = tasks.upload(client, modules.echo()), server.client(token)
    problem(boss.get(f"modules/{module}?own=true"), 404)
    tasks.upload(boss, modules.echo())
    ok(boss.get(f"modules/{module}?own=true"))

    def vcp(*arguments):
        return programs.run("vcp", "--server", server.url, "--token-file", server.token_file(token),
                            *arguments, cwd=tmp_path)

    run = vcp("submit", module, "--file", "data", "--label", "placed=never", "--no-wait")
    assert run.returncode == 0, run
    vcp("tasks", "cancel", run.stdout.decode().strip())
    assert [vcp("blobs", "rm", blob).returncode for _ in range(2)] == [0, 1]
    with ambient_vcp.Mesh(server.url, token, ca_file=server.ca_file) as mesh:
        for _ in range(2):
            mesh.submit(module, files={"data": content}, **NOWHERE).cancel()
            mesh.blobs.delete(blob)
        with pytest.raises(ambient_vcp.ApiError, match="no such blob"):
            mesh.blobs.delete(blob)
    problem(server.submitter(names("other")).delete(f"blobs/{blob}?owner={owner}"), 404)
    ok(client.get(f"blobs/{blob}"))
    assert vcp("blobs", "rm", blob, "--owner", owner).returncode == 0
    problem(client.get(f"blobs/{blob}"), 404)


# --- vcp and Python -----------------------------------------------------------------------------

def test_vcp_frees_the_space_of_submitted_files(server, programs, names, tmp_path):
    token = server.token("submitter", names("ann"))
    ann, token_file = server.client(token), server.token_file(token)

    def vcp(*arguments, code=0):
        run = programs.run("vcp", "--server", server.url, "--token-file", token_file, *arguments,
                           cwd=tmp_path)
        assert run.returncode == code, run
        return (run.stdout + run.stderr).decode()

    module, on_purpose = tasks.upload(ann, modules.echo()), upload(ann, b"on purpose")
    before = stored(ann)
    (tmp_path / "data").write_bytes(os.urandom(100_000))
    task = vcp("submit", module, "--file", "data", "--label", "placed=never", "--no-wait").strip()
    assert "has not ended" in vcp("tasks", "rm", task, code=1)
    vcp("tasks", "cancel", task)
    cancelled(ann, module, tags={"a": "b", "c": "d"})
    cancelled(ann, module, tags={"a": "b"}, set_id=new_set(ann, 1))
    for wrong in ([], [task, "--all"], ["--all", "--limit", "1"], ["--older-than", "3"],
                  ["--all=false"]):
        vcp("tasks", "rm", *wrong, code=2)
    vcp("tasks", "--status", "failed", "rm", "--all", code=2)
    vcp("tasks", "rm", "--all", "--name", "", code=1)
    hint = ("vcp: all unused uploads take 10 bytes in 1 blob; to free that space, run "
            "`vcp blobs rm --unused`\n")
    assert vcp("tasks", "rm", "--older-than", "1h") == "Deleted 0 tasks.\n" + hint
    assert vcp("tasks", "rm", "--tag", "a=b", "--tag", "c=d") == "Deleted 1 task.\n" + hint
    assert "vcp sets rm" in vcp("tasks", "rm", "--tag", "a=b")
    assert json.loads(vcp("sets", "rm", "--all", "--json").removesuffix(hint))["deleted"] == 1
    assert "vcp blobs rm --orphaned" in vcp("tasks", "rm", task)
    assert "orphaned" in vcp("blobs")
    assert vcp("blobs", "rm", "--orphaned") == "Deleted 1 blob with 100000 bytes.\n"
    assert stored(ann) == before
    vcp("blobs", "rm", code=2)
    vcp("blobs", "rm", on_purpose.removeprefix("sha256:")[:8])
    assert not ann.items("blobs")


def test_python_frees_the_space_of_submitted_files(server, names):
    token = server.token("submitter", names("ann"))
    program, files = modules.echo().encode(), {"data": os.urandom(100_000)}
    with ambient_vcp.Mesh(server.url, token, ca_file=server.ca_file) as mesh:
        made = [mesh.submit(program, files=files, tags={"n": str(n)}, **NOWHERE) for n in range(3)]
        for task in made:
            task.cancel()
        of = mesh.sets.submit(program, args=["a"], files=files, **NOWHERE)
        mesh.sets.cancel(of.id)
        with pytest.raises(ambient_vcp.ApiError, match="all"):
            mesh.delete_tasks(tags={})
        assert mesh.delete_tasks(older_than=timedelta(hours=1))["deleted"] == 0
        mesh.delete_task(made[0].id)
        assert mesh.delete_tasks(tags={"n": "1"})["deleted"] == 1
        assert mesh.delete_tasks(all=True)["deleted"] == 1
        assert mesh.sets.delete_many(name="other")["deleted"] == 0
        assert [(blob.size, blob.in_use) for blob in mesh.blobs.list()] == [(100_000, True)]
        assert mesh.blobs.delete_unused()["deleted"] == 0
        mesh.sets.delete(of.id)
        assert mesh.blobs.delete_orphaned() == {"deleted": 1, "bytes": 100_000}
        mesh.submit(program, files=files, **NOWHERE).cancel()  # uploads the file again
        mesh.blobs.delete(mesh.blobs.list()[0].id)
        assert not mesh.blobs.list()


def test_filters_in_a_body_are_refused_and_not_ignored(client):
    task = tasks.park(client)["task_id"]
    ok(client.post(f"tasks/{task}/cancel"))
    assert client.post("tasks/delete?all=true", json={"name": "another"}).status == 422
    assert client.get(f"tasks/{task}").status == 200


def test_older_routes_still_ignore_parameters_that_they_do_not_know(client, monkeypatch):
    blob = ok(client.send("POST", "blobs", "application/octet-stream", b"bytes"), 201)["blob_id"]
    module = tasks.park(client)["module_id"]
    # The OpenAPI document does not list these parameters, so skip its check for these requests.
    monkeypatch.setattr(type(client).document, "check", lambda *_: None)
    assert client.get(f"modules/{module}?_=1").status == 200
    assert client.get(f"blobs/{blob}?_=1").status == 200
    assert client.delete(f"blobs/{blob}?_=1").status == 204

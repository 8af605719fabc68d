# SPDX-License-Identifier: Apache-2.0
"""What responses say about a task's settings, replays, sets, nodes, owners and the leader."""

from collections.abc import Callable

from harness import modules, tasks
from harness.expect import b64, invalid_parameter, ok, problem, status
from harness.node import FakeNode
from harness.programs import Daemon
from harness.rest import Client


def test_a_module_and_its_arguments_are_a_whole_submission(client: Client, node: FakeNode) -> None:
    status(client.send("POST", "modules?name=echo", "text/wat", modules.echo().encode()), 201)
    task = ok(client.post("tasks", json={"module": "echo", "argv": ["-c", "print(1)"]}), 201)
    assert task["task_type"] == "wasm_execution"
    settings = ok(client.get(f"tasks/{task['task_id']}/settings"))
    assert settings["requirements"] == {"min_nodes": 1, "max_execution_time_sec": 60}
    assert ok(node.result(node.lease_one()))["status"] == "completed"


def test_settings_show_what_was_asked(server: Daemon, client: Client) -> None:
    source = tasks.park(client, limits={"files_bytes": 10})["task_id"]
    files = [{"path": "in", "from": source, "from_path": "x"}]
    wanted = {"regions": ["moon"], "labels": {"ssd": True}, "require_gpu": True}
    task = tasks.submit(
        client, requirements=wanted, limits={"memory_mb": 7}, input=b64(b"abc"), files=files
    )
    path = f"tasks/{task['task_id']}/settings"
    settings = ok(client.get(path))
    assert settings["requirements"] == {"min_nodes": 1, "max_execution_time_sec": 60, **wanted}
    assert (settings["limits"]["memory_mb"], settings["input_size"]) == (7, 3)
    assert settings["awaited_files"] == files
    problem(server.submitter("other").get(path), 404)


def test_a_repeated_request_says_that_it_was_replayed(client: Client) -> None:
    body = tasks.parked(tasks.upload(client, modules.echo()))
    group = ok(client.post("sets", json={"tasks": 1}), 201)["set_id"]
    for path, sent in [
        ("tasks", body),
        ("sets", {"tasks": 1}),
        ("tokens", {"role": "reader"}),
        (f"sets/{group}/retry", {}),
        (f"sets/{group}/retry/dependents", {}),
    ]:
        both = [client.post(path, json=sent, headers={"Idempotency-Key": path}) for _ in range(2)]
        assert [each.header("Idempotent-Replayed") for each in both] == [None, "true"], both


def test_a_batch_marks_replayed_lines_on_request(client: Client) -> None:
    line = tasks.lines(tasks.parked(tasks.upload(client, modules.echo())))
    key = {"Idempotency-Key": "batch"}
    [first] = tasks.batch(client, line, headers=key)
    path = "tasks/batch?mark_replays=true"
    old, new = client.send("POST", path, "application/x-ndjson", line * 2, headers=key).ndjson()
    assert old == {**first, "replayed": True}
    assert new.keys() == {"index", "task_id"}


def test_the_etag_of_a_running_set_changes_only_with_it(client: Client, node: FakeNode) -> None:
    group = ok(client.post("sets", json={"tasks": 1000}), 201)["set_id"]
    status(node.result(node.leased(client, set_id=group)), 200)
    path = f"sets/{group}"
    etag = client.get(path).header("ETag")
    status(client.get(f"{path}?wait=0.05", headers={"If-None-Match": etag}), 304)
    tasks.park(client, set_id=group)
    changed = status(client.get(path, headers={"If-None-Match": etag}), 200).header("ETag")
    problem(client.post(f"{path}/cancel", headers={"If-Match": etag}), 412)
    status(client.post(f"{path}/cancel", headers={"If-Match": changed}), 200)


def test_the_tasks_of_a_set_can_be_listed_without_outputs(client: Client, node: FakeNode) -> None:
    group = ok(client.post("sets", json={"tasks": 1}), 201)["set_id"]
    status(node.result(node.leased(client, set_id=group), b"long"), 200)
    [task] = client.items(f"sets/{group}/tasks?outputs=false")
    assert "output" not in task["result"]


def test_the_load_of_a_node_is_measured_against_its_threads(
    client: Client, make_node: Callable[..., FakeNode]
) -> None:
    half, full = make_node(slots=2, threads=2), make_node(slots=1024, threads=1)
    for node in (half, full, full):
        node.leased(client)
    busiest = client.items("nodes?sort=load", 1)[0]
    assert (busiest["node_id"], busiest["running"], busiest["leases"]) == (full.node_id, 1, 2)


def test_usage_shows_owners_with_their_quotas(start_daemon: Callable[..., Daemon]) -> None:
    server = start_daemon(args=["--max-pending-per-owner", "7"])
    ann, bob = server.submitter("ann"), server.submitter("bob")
    tasks.park(ann)
    status(ann.post(f"tasks/{tasks.park(ann)['task_id']}/cancel"), 200)
    owners = {each["owner"]: each for each in server.admin.items("usage?all=true")}
    assert list(owners) == ["ann", "bob", "default"]
    expected = {"objects": 1, "active_tasks": 1, "max_pending": 7, "max_stored_bytes": None}
    assert owners["ann"].items() >= expected.items()
    assert bob.items("usage?all=true") == [owners["bob"]]


def test_an_administrator_deletes_the_module_of_one_owner(server: Daemon, client: Client) -> None:
    path = f"modules/{tasks.upload(client, modules.calculator())}"
    tasks.upload(server.admin, modules.calculator())
    problem(client.delete(f"{path}?owner=default"), 404)
    status(server.admin.delete(f"{path}?owner={ok(client.get(path))['owner']}"), 204)
    problem(client.get(path), 404)
    assert ok(server.admin.get(path))["owner"] == "default"


def test_the_leader_names_itself(server: Daemon, client: Client) -> None:
    assert ok(client.get("cluster/leader"))["url"] == server.url


def test_the_history_reaches_back_a_day(client: Client) -> None:
    assert ok(client.get("cluster/history?hours=24"))["interval_ms"] == 12 * 60 * 1000
    invalid_parameter(client.get("cluster/history?hours=25"), "hours")

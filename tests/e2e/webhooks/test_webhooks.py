# SPDX-License-Identifier: Apache-2.0
"""Managing webhooks, and which events they get."""

import json

import pytest

from harness import tasks
from harness.expect import invalid, invalid_parameter, ok, problem, status
from harness.fakes.receiver import Hook, stock_library
from harness.models import Job, model
from harness.wait import eventually


def cancel_one(client, **members):
    task_id = tasks.park(client, **members)["task_id"]
    ok(client.post(f"tasks/{task_id}/cancel"))
    return task_id


# --- Events

def test_the_end_of_a_task_is_posted_and_signed(client, node, receiver):
    hook = Hook(client, receiver, url=f"{receiver.url}/in/?key=a%20b")
    lease = node.leased(client, name='"größe"', tags={"a": "1"})
    assert hook.deliveries() == []
    ok(node.result(lease, b"output"))
    event = hook.event()
    assert event["type"] == "task.completed"
    assert event["data"] == {"task_id": lease["task_id"], "name": '"größe"', "status": "completed",
                             "reason": None, "tags": {"a": "1"}, "set_id": None, "set_index": None}
    assert hook.call.target == "/in/?key=a%20b"
    assert hook.call.headers["Content-Type"] == "application/json"
    hook.drain()
    [delivery] = hook.deliveries()
    assert (delivery["status"], delivery["payload"]) == ("delivered", event)
    assert delivery["delivery_id"] == hook.call.headers["webhook-id"]

    another = stock_library().Webhook(Hook(client, receiver).info["secret"])
    with pytest.raises(stock_library().WebhookVerificationError):
        another.verify(hook.call.body, hook.call.headers)


def test_only_the_chosen_types_are_sent(client, node, receiver):
    hook = Hook(client, receiver, events=["task.failed"])
    cancel_one(client)
    ok(node.result(node.leased(client), status="trap"))
    assert hook.types() == ["task.failed"]
    assert hook.event()["data"]["reason"] == "trap"


def test_a_task_needs_all_tags_of_the_webhook(client, receiver):
    hook = Hook(client, receiver, tags={"b": "2", "a": "1"})
    assert hook.info["events"] == ["task.completed", "task.failed", "task.cancelled",
                                   "set.completed", "set.failed", "set.cancelled"]
    for tags in ({}, {"a": "1"}, {"a": "1", "b": "3"}):
        cancel_one(client, tags=tags)
    wanted = cancel_one(client, tags={"c": "3", "b": "2", "a": "1"})
    assert hook.types() == ["task.cancelled"]
    assert hook.event()["data"]["task_id"] == wanted


def test_tags_select_sets_unless_events_are_named(client, make_receiver):
    tagged = Hook(client, make_receiver(), tags={"a": "1"})
    named = Hook(client, make_receiver(), tags={"a": "1"}, events=["set.cancelled"])
    for tags in ({"a": "2"}, {"a": "1"}):
        set_id = ok(client.post("sets", json={"tasks": 3}), 201)["set_id"]
        for each in ({}, tags, {}):
            cancel_one(client, set_id=set_id, tags=each)
    assert (tagged.types(), named.types()) == (["set.cancelled"], ["set.cancelled"] * 2)
    assert tagged.event()["data"]["set_id"] == set_id


def test_a_reused_result_is_an_end_too(client, make_node, receiver):
    node = make_node(features=["seed"])
    ok(node.result(node.leased(client, reuse=True)))
    hook = Hook(client, receiver)
    task = node.submit(client, reuse=True)
    assert hook.event()["data"]["task_id"] == task["task_id"]


def test_a_set_sends_one_event_each_time_it_ends(client, node, make_receiver):
    hook, each = Hook(client, make_receiver()), Hook(client, make_receiver(), set_tasks=True)
    set_id = ok(client.post("sets", json={"tasks": 2, "name": "pair"}), 201)["set_id"]
    ok(node.result(node.leased(client, set_id=set_id)))
    ok(node.result(node.leased(client, set_id=set_id, argv=["other"]), status="trap"))
    assert hook.event()["data"] == {"set_id": set_id, "name": "pair", "status": "failed",
                                    "tasks": 2, "completed": 1, "failed": 1, "cancelled": 0}
    assert each.types() == ["task.completed", "task.failed", "set.failed"]
    ok(client.post(f"sets/{set_id}/retry"))
    ok(node.result(node.lease_one()))
    client.post(f"sets/{set_id}/retry")  # There is nothing left to run.
    assert hook.types() == ["set.failed", "set.completed"]


def test_a_set_that_is_larger_than_the_queue_drops_nothing(client, receiver):
    hook = Hook(client, receiver)
    set_id = ok(client.post("sets", json={"tasks": 1_000_000}), 201)["set_id"]
    module_id = tasks.park(client, set_id=set_id)["module_id"]
    tasks.batch(client, tasks.lines(*[tasks.parked(module_id, set_id=set_id)] * 99))
    ok(client.post(f"sets/{set_id}/cancel"))
    assert hook.event()["data"]["cancelled"] == 100
    assert (hook.types(), hook.show()["dropped"]) == (["set.cancelled"], 0)


def test_a_run_in_segments_reports_only_its_end(client, make_node, receiver):
    node = make_node(features=["files", "output_files", "seed", "segments"])
    hook = Hook(client, receiver)
    node.submit(client, segments=5)
    for outcome, exit_code in (("exit_code", 75), ("ok", 0)):
        assert hook.types() == []
        lease = node.lease_one()
        body = node.result_body(lease, status=outcome, exit_code=exit_code, clock_ns=1,
                                files=[{"path": "state", "size": 1}])
        ok(node.client.send("POST", f"tasks/{lease['task_id']}/result/files",
                            "application/octet-stream", json.dumps(body).encode() + b"\n1"))
    assert hook.types() == ["task.completed", "set.completed"]


def test_a_learning_job_reports_its_pauses_and_its_end(client, receiver):
    hook = Hook(client, receiver)
    job = Job(client, model(w=[1.0]), rounds=1, min_clients=1)
    ok(client.post(f"{job.path}/pause"))
    assert hook.event()["type"] == "fl_job.paused"
    ok(client.post(f"{job.path}/resume"))
    ok(job.update(1, "a", model(w=[2.0])), 202)
    assert hook.event()["data"] == {"job_id": job.id, "name": "test", "state": "completed",
                                    "reason": None, "rounds_done": 1}
    assert hook.types() == ["fl_job.paused", "fl_job.completed"]


def test_a_job_that_is_stopped_and_extended_ends_twice(client, receiver):
    hook = Hook(client, receiver)
    job = Job(client, model(w=[1.0]), rounds=1, min_clients=1)
    ok(client.post(f"{job.path}/stop"))
    assert hook.event()["data"]["reason"] == "stopped on request"
    ok(client.post(f"{job.path}/extend", json={"rounds": 1}))
    ok(job.update(1, "a", model(w=[2.0])), 202)
    assert hook.event()["data"]["rounds_done"] == 1
    assert hook.types() == ["fl_job.completed"] * 2


# --- Who may do what

def test_owners_see_nothing_of_each_other(server, client, receiver, names):
    hook, other = Hook(client, receiver), server.submitter(names("other"))
    cancel_one(other)
    delivery = hook.ping()
    assert hook.types() == ["webhook.ping"]
    assert ok(other.get("webhooks"))["items"] == []
    for method, rest in [("GET", ""), ("DELETE", ""), ("POST", "/ping"), ("POST", "/enable"),
                         ("GET", "/deliveries"), ("POST", f"/deliveries/{delivery}/retry")]:
        problem(other.request(method, hook.path + rest), 404)
    for verb, body in [("url", {"url": receiver.url}), ("rotate", {}), ("replay", {})]:
        problem(other.post(f"{hook.path}/{verb}", json=body), 404)
    problem(other.post(f"{Hook(other, receiver).path}/deliveries/{delivery}/retry"), 404)
    problem(server.role("reader", hook.info["owner"]).get(hook.path), 403)
    assert "secret" not in ok(server.admin.get(hook.path))
    assert hook.info["secret"] not in server.log()


def test_a_webhook_ends_with_its_token_until_another_enables_it(server, client, receiver):
    owner = ok(client.get("whoami"))["owner"]
    token = ok(server.admin.post("tokens", json={"role": "submitter", "owner": owner}), 201)
    hook = Hook(server.client(token["token"]), receiver)
    hook.client = client
    status(server.admin.delete(f"tokens/{token['token_id']}"), 204)
    missed = cancel_one(client)
    problem(client.post(f"{hook.path}/ping"), 409)
    problem(client.post(f"{hook.path}/replay", json={}), 409)
    assert (hook.show()["reason"], hook.show()["pending"]) == ("the token was revoked", 1)
    assert receiver.connections == 0
    assert "is disabled, because the token was revoked" in server.log()
    assert ok(client.post(f"{hook.path}/enable"))["status"] == "enabled"
    assert hook.event()["data"]["task_id"] == missed
    assert cancel_one(client) == hook.event()["data"]["task_id"]


def test_a_webhook_outlasts_the_session_of_the_page_that_made_it(server, client, receiver):
    link = ok(client.post("sign-ins", json={}))
    session = ok(server.anonymous.post("sign-ins/redeem", json={"secret": link["secret"]}))
    hook = Hook(server.client(session["token"]), receiver)
    status(hook.client.post("sign-out"), 204)
    assert hook.info["token_id"] == session["parent_id"]
    assert cancel_one(client) == hook.event()["data"]["task_id"]


# --- Managing

@pytest.mark.parametrize(("members", "pointer"), [
    ({"url": None}, "/url"), ({"url": "no url"}, "/url"), ({"events": []}, "/events"),
    ({"events": ["task.failed", "task.done"]}, "/events/1"), ({"secret": "mine"}, "/secret")])
def test_an_invalid_member_is_named(client, receiver, members, pointer):
    invalid(client.post("webhooks", json={"url": receiver.url, **members}), pointer)


def test_a_repeated_request_gets_the_same_secret(client, receiver):
    first, again = (ok(client.post("webhooks", json={"url": receiver.url},
                                   headers={"Idempotency-Key": "one"}), 201) for _ in range(2))
    assert first["secret"] == again["secret"]
    assert len(ok(client.get("webhooks"))["items"]) == 1


def test_a_new_url_gets_what_is_pending_and_ends_with_its_token(server, client, make_receiver):
    hook = Hook(client, make_receiver())
    hook.receiver.status, hook.receiver.headers = 410, {"Retry-After": 7200}
    delivery = hook.ping()
    hook.attempt()
    for url in (None, "no url", "ftp://127.0.0.1/"):
        invalid(client.post(f"{hook.path}/url", json={"url": url}), "/url")

    hook.receiver = make_receiver()
    token = ok(client.post("tokens", json={"role": "submitter"}), 201)
    moved = ok(server.client(token["token"]).post(f"{hook.path}/url",
                                                  json={"url": hook.receiver.url}))
    assert (moved["url"], moved["token_id"]) == (hook.receiver.url, token["token_id"])
    hook.event()
    assert hook.call.headers["webhook-id"] == delivery


def test_both_secrets_sign_after_a_rotation(client, receiver):
    hook = Hook(client, receiver)

    def rotate(key, **body):
        return ok(client.post(f"{hook.path}/rotate", json=body, headers={"Idempotency-Key": key}))

    rotated = rotate("first")
    assert rotate("first") == rotated
    assert rotated["secret"] != hook.info["secret"]
    assert hook.show()["previous_secret_expires_at"] == rotated["previous_secret_expires_at"]
    hook.ping()
    hook.event()
    stock_library().Webhook(rotated["secret"]).verify(hook.call.body, hook.call.headers)
    assert len(hook.call.headers["webhook-signature"].split(" ")) == 2

    hook.info["secret"] = rotate("second", overlap_sec=0)["secret"]
    hook.ping()
    hook.event()
    assert " " not in hook.call.headers["webhook-signature"]
    invalid(client.post(f"{hook.path}/rotate", json={"overlap_sec": 31 * 86400}), "/overlap_sec")


def test_an_owner_has_at_most_ten_webhooks(client, receiver):
    made = [Hook(client, receiver).info["webhook_id"] for _ in range(10)]
    problem(client.post("webhooks", json={"url": receiver.url}), 409)
    assert [each["webhook_id"] for each in client.items("webhooks", 3)] == made
    status(client.delete(f"webhooks/{made[0]}"), 204)
    Hook(client, receiver)


def test_deliveries_are_listed_in_pages_and_by_status(client, receiver):
    hook = Hook(client, receiver)
    delivered = [hook.ping() for _ in range(3)]
    hook.drain()
    receiver.status = 500
    pending = [hook.ping() for _ in range(3)]
    for query, expected in [("", delivered + pending), ("?status=pending", pending)]:
        listed = client.items(f"{hook.path}/deliveries{query}", 2)
        assert [each["delivery_id"] for each in listed] == expected[::-1]
    invalid_parameter(client.get(f"{hook.path}/deliveries?status=lost"), "status")


def test_the_command_line(server, client, programs, receiver):
    def vcp(*arguments, code=0):
        done = programs.run("vcp", "--server", server.url, "webhooks", *arguments,
                            env={"VCP_TOKEN": client.token})
        assert done.returncode == code, done.stderr
        return (done.stderr if code else done.stdout).decode().strip()

    assert "K=V" in vcp("create", receiver.url, "--tag", "a", code=2)
    assert "task.completed" in vcp("create", receiver.url, "--event", "done", code=1)
    secret = vcp("create", "--event", "task.failed", "--tag", "a=b=c", receiver.url, "--set-tasks")
    prefix = vcp().splitlines()[1][:13]
    shown = json.loads(vcp("show", prefix, "--json"))
    assert (shown["events"], shown["tags"]) == (["task.failed"], {"a": "b=c"})
    assert shown["set_tasks"]
    receiver.status = 503
    delivery = vcp("ping", prefix)
    call = receiver.calls.get(timeout=60)
    stock_library().Webhook(secret).verify(call.body, call.headers)
    eventually(lambda: "answered 503" in vcp("deliveries", prefix, "--status", "pending"), "503")
    assert vcp("retry", prefix, delivery) == "pending"
    assert receiver.calls.get(timeout=60).headers["webhook-id"] == delivery
    assert vcp("enable", prefix) == "enabled"
    assert json.loads(vcp("replay", prefix, "--json"))["replayed"] == 1
    assert "created_after" in vcp("replay", prefix, "--created-after", "yesterday", code=1)
    assert vcp("set-url", prefix, f"{receiver.url}/new") == "enabled"
    assert "/new" in vcp("list")
    assert vcp("rotate", prefix, "--overlap", "0s").startswith("whsec_")
    assert json.loads(vcp("show", prefix, "--json"))["previous_secret_expires_at"] is None
    vcp("rm", prefix)
    assert receiver.url not in vcp("list")

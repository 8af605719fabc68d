# SPDX-License-Identifier: Apache-2.0
"""Deliveries to receivers that fail or are slow, and from coordinators that stop."""

from datetime import UTC, datetime, timedelta
from email.utils import format_datetime

import pytest

from harness import tasks
from harness.expect import invalid, ok, problem
from harness.fakes.receiver import Hook
from harness.identity import Identity
from harness.wait import eventually

LOOPBACK = ["--webhook-hosts", "127.0.0.1"]


def test_a_failed_call_is_repeated_with_the_same_id(start_daemon, receiver):
    hook = Hook(start_daemon(args=[*LOOPBACK, "--webhook-retry-ms", 20]).admin, receiver)
    receiver.status = 500
    delivery = hook.ping()
    for _ in range(3):
        hook.event()
        assert hook.call.headers["webhook-id"] == delivery
    receiver.status = 200
    hook.drain()
    *failures, success = hook.deliveries()[0]["attempts"]
    assert {each["error"] for each in failures} == {"the receiver answered 500"}
    assert (success["response_status"], success["error"]) == (200, None)


def test_retry_after_delays_the_next_attempt(client, receiver):
    hook = Hook(client, receiver)
    receiver.status, receiver.headers = 429, {"Retry-After": 7200}
    hook.ping()
    attempted = datetime.fromisoformat(hook.attempt()["at"])
    planned = datetime.fromisoformat(hook.deliveries()[0]["next_attempt_at"])
    assert planned - attempted >= timedelta(hours=2)


@pytest.mark.parametrize(("status", "is_date"), [(429, False), (503, True)])
def test_retry_after_pauses_all_calls_of_the_receiver(client, make_receiver, status, is_date):
    receiver = make_receiver()
    hook, twin, other = (Hook(client, each) for each in (receiver, receiver, make_receiver()))
    end = datetime.now(UTC).replace(microsecond=0) + timedelta(hours=2)
    receiver.status = status
    receiver.headers = {"Retry-After": format_datetime(end, usegmt=True) if is_date else 7200}
    hook.ping()
    hook.event()
    hook.attempt()
    paused_until = hook.show()["paused_until"]
    assert datetime.fromisoformat(paused_until) >= end

    receiver.status = 200
    held = [hook.ping() for _ in range(3)]
    twin.ping()
    other.ping()
    other.drain()
    assert hook.deliveries()[-1]["next_attempt_at"] == paused_until
    ok(client.post(f"{hook.path}/deliveries/{held[1]}/retry"))
    eventually(lambda: hook.show()["delivered"], "the retry")
    hook.event()
    assert (hook.call.headers["webhook-id"], receiver.calls.qsize()) == (held[1], 0)
    assert ok(client.post(f"{hook.path}/replay", json={}))["replayed"] == 3
    hook.drain()


def test_a_disabled_webhook_queues_events_and_counts_the_rest(start_daemon, receiver):
    admin = start_daemon(args=[*LOOPBACK, "--webhook-retry-ms", 600_000,
                               "--webhook-queue", 3]).admin
    hook = Hook(admin, receiver)
    receiver.status = 410
    hook.ping()
    hook.attempt()
    for _ in range(3):
        ok(admin.post(f"tasks/{tasks.park(admin)['task_id']}/cancel"))
    assert (hook.show()["pending"], hook.show()["dropped"], receiver.calls.qsize()) == (3, 1, 1)
    receiver.status = 200
    ok(admin.post(f"{hook.path}/enable"))
    eventually(lambda: hook.show()["delivered"] == 2, "the queued events")

    replay, at = f"{hook.path}/replay", hook.deliveries()[0]["created_at"]
    invalid(admin.post(replay, json={"created_after": at, "created_before": at}), "/created_before")
    for period in ("created_after", "created_before"):
        assert ok(admin.post(replay, json={period: at}))["replayed"] == 0
    assert ok(admin.post(replay, json={})) == {
        "replayed": 1, "remaining": 0, "last_dropped_at": hook.show()["last_dropped_at"]}
    hook.drain()


def test_a_tagged_set_is_remembered_across_a_restart(start_daemon, receiver):
    daemon = start_daemon(args=LOOPBACK)
    hook = Hook(daemon.admin, receiver, tags={"a": "1"})
    set_id = ok(daemon.admin.post("sets", json={"tasks": 2}), 201)["set_id"]
    task_id = tasks.park(daemon.admin, set_id=set_id, tags={"a": "1"})["task_id"]
    ok(daemon.admin.post(f"tasks/{task_id}/cancel"))
    daemon.kill()
    daemon.start()
    ok(daemon.admin.post(f"sets/{set_id}/cancel"))
    assert hook.event()["data"]["set_id"] == set_id


def test_gone_disables_the_webhook(client, receiver):
    hook = Hook(client, receiver)
    receiver.status = 410
    hook.ping()
    hook.attempt()
    assert hook.show()["status"] == "disabled"
    assert ok(client.post(f"{hook.path}/enable"))["status"] == "enabled"


def test_a_long_response_counts_by_its_status(client, receiver):
    hook = Hook(client, receiver)
    receiver.body = bytes(1 << 20)
    hook.ping()
    assert hook.attempt()["error"] is None


def test_a_response_that_never_ends_times_out(start_daemon, receiver):
    hook = Hook(start_daemon(args=[*LOOPBACK, "--webhook-timeout-ms", 300]).admin, receiver)
    receiver.responds.clear()
    hook.ping()
    assert "did not respond within 300 ms" in hook.attempt()["error"]


def test_a_slow_receiver_fills_only_its_own_queue(server, client, make_receiver):
    slow, quick = Hook(client, make_receiver()), Hook(client, make_receiver())
    slow.receiver.responds.clear()
    ended = [tasks.park(client)["task_id"] for _ in range(23)]
    for task_id in ended:
        ok(client.post(f"tasks/{task_id}/cancel"))
        assert quick.event()["data"]["task_id"] == task_id
    assert (slow.show()["pending"], slow.show()["dropped"]) == (20, 3)
    assert slow.receiver.connections <= 8
    problem(client.post(f"{slow.path}/ping"), 409)
    assert server.log().count("is dropping events") == 1
    slow.receiver.responds.set()
    assert {slow.event()["data"]["task_id"] for _ in range(20)} == set(ended[:20])


@pytest.mark.parametrize("is_killed", [False, True])
def test_an_interrupted_call_is_repeated_after_a_restart(start_daemon, receiver, is_killed):
    daemon = start_daemon(args=[*LOOPBACK, "--webhook-timeout-ms", 600_000])
    hook = Hook(daemon.admin, receiver)
    receiver.responds.clear()
    ok(daemon.admin.post(f"tasks/{tasks.park(daemon.admin)['task_id']}/cancel"))
    first = hook.event(), hook.call.headers["webhook-id"]
    if is_killed:
        daemon.kill()
    else:
        assert daemon.terminate() == 0
    receiver.responds.set()
    daemon.start()
    assert (hook.event(), hook.call.headers["webhook-id"]) == first
    hook.drain()


def test_the_certificate_of_a_receiver_is_checked(start_daemon, make_receiver, tmp_path):
    known, unknown = Identity(tmp_path / "known"), Identity(tmp_path / "unknown")
    admin = start_daemon(args=[*LOOPBACK, "--ca-file", known.certificate]).admin
    trusted, refused = (Hook(admin, make_receiver(identity=each)) for each in (known, unknown))
    trusted.ping()
    refused.ping()
    assert trusted.event()["type"] == "webhook.ping"
    assert refused.attempt()["error"].endswith("is from an unknown authority")
    assert refused.receiver.calls.empty()

# SPDX-License-Identifier: Apache-2.0
"""What an operator learns about waiting tasks, failures and the coordinator's resources."""

import collections
import resource
import shutil
from datetime import datetime

import pytest

from harness import modules, tasks
from harness.expect import invalid_parameter, ok, problem, status
from harness.node import FakeNode
from harness.wait import eventually

REASONS = ["eligible_nodes", "quota", "back_off", "reservation", "free_slots", "turn",
           "other_tasks"]


@pytest.fixture
def daemon(start_daemon):
    return start_daemon(args=["--owners", "ann:max_running=1", "--heartbeat-interval-ms", 60_000,
                              "--lease-ttl-ms", 180_000])


def scrape(client):
    lines = status(client.get("/metrics"), 200).body.decode().splitlines()
    samples = (line.rsplit(" ", 1) for line in lines if not line.startswith("#"))
    return {name: float(value) for name, value in samples}


def counts(client, query=""):
    groups = ok(client.get(f"tasks/waiting{query}"))["reasons"]
    return {group["waiting_for"]: group["tasks"] for group in groups}


def listed(client, query, limit=1):
    return [task["task_id"] for task in client.items(f"tasks?waiting_for={query}", limit)]


def test_counts_metrics_and_lists_agree_with_each_explanation(daemon):
    admin, ann = daemon.admin, daemon.submitter("ann")
    stuck = tasks.park(admin)
    tasks.park(admin)
    tasks.submit(admin, after=[stuck["task_id"]])
    full, roomy = FakeNode(daemon, "full", slots=1), FakeNode(daemon, "roomy")
    full.leased(admin)
    full.submit(admin)
    roomy.leased(ann)
    roomy.submit(ann)
    ok(roomy.result(roomy.leased(admin, verification={"mode": "quorum", "adaptive": False})))
    roomy.submit(admin)

    explained = collections.defaultdict(list)
    for task in admin.items("tasks?status=pending"):
        explained[ok(admin.get(f"tasks/{task['task_id']}/explain"))["waiting_for"]].append(task)
    assert counts(admin) == {
        "eligible_nodes": 3, "other_tasks": 1, "free_slots": 1, "quota": 1, "turn": 1}
    assert ok(admin.get("tasks/waiting"))["reasons"][0]["oldest_since"] == stuck["created_at"]
    metrics = scrape(admin)
    now = metrics["vcp_tasks_waiting_counted_timestamp_seconds"]
    for reason in REASONS:
        group = explained[reason]
        assert listed(admin, reason) == [task["task_id"] for task in group]
        assert ok(admin.get(f"tasks/count?waiting_for={reason}")) == {"unfinished": len(group)}
        assert metrics[f'vcp_tasks_waiting{{reason="{reason}"}}'] == len(group)
        ages = [now - datetime.fromisoformat(task["updated_at"]).timestamp() for task in group]
        assert metrics[f'vcp_tasks_waiting_oldest_age_seconds{{reason="{reason}"}}'] == (
            pytest.approx(max(ages, default=0), abs=0.002))


def test_the_reason_follows_the_nodes_and_the_age_survives_a_restart(daemon):
    task = tasks.submit(daemon.admin)
    daemon.restart()
    assert ok(daemon.admin.get("tasks/waiting"))["reasons"] == [
        {"waiting_for": "eligible_nodes", "tasks": 1, "oldest_since": task["created_at"]}]
    node = FakeNode(daemon, "late")
    assert counts(daemon.admin) == {"turn": 1}
    node.lease_one()
    assert counts(daemon.admin) == {}


def test_owners_see_only_their_tasks_and_metrics_have_the_totals(daemon):
    own = tasks.park(daemon.submitter("ann"))
    tasks.park(daemon.submitter("bob"))
    reader = daemon.role("reader", "ann")
    assert counts(reader) == counts(daemon.admin, "?owner=bob") == {"eligible_nodes": 1}
    assert listed(reader, "eligible_nodes") == [own["task_id"]]
    assert counts(daemon.submitter("eve")) == {}
    problem(reader.get("tasks/waiting?owner=bob"), 403)
    assert scrape(reader)['vcp_tasks_waiting{reason="eligible_nodes"}'] == 2


def test_the_filter_combines_with_others_and_takes_only_reasons_of_pending_tasks(client):
    named = tasks.park(client, name="this")
    tasks.park(client)
    assert listed(client, "eligible_nodes&name=this") == [named["task_id"]]
    assert listed(client, "eligible_nodes&status=running") == []
    for wrong in ("result", "nothing", "", "godot"):
        invalid_parameter(client.get(f"tasks?waiting_for={wrong}"), "waiting_for")


def test_a_stuck_task_is_found_beneath_a_backlog_that_is_counted_in_the_background(daemon):
    FakeNode(daemon, "idle")
    bob, eve = daemon.submitter("bob"), daemon.submitter("eve")
    stuck = tasks.park(bob)
    tasks.park(eve)
    module = tasks.upload(bob, modules.echo())
    bodies = [tasks.body(module, requirements=tasks.requirements(min_memory_gb=1 + i % 1200 / 100))
              for i in range(10_001)]
    tasks.batch(bob, tasks.lines(*bodies), timeout=300)
    eventually(lambda: bob.get("tasks/waiting").status == 200, "the first count", timeout=120)
    assert counts(bob) == {"eligible_nodes": 1, "turn": 10_001}
    assert listed(bob, "eligible_nodes", 100) == [stuck["task_id"]]
    assert ok(bob.get("cluster/demand"))["threads"] == 10_001
    eventually(lambda: sum(value for name, value in scrape(bob).items()
                           if name.startswith("vcp_demand_threads")) == 10_003, "the demand", 120)

    tasks.park(eve)
    assert counts(eve) == {"eligible_nodes": 2}
    eventually(lambda: counts(daemon.admin)["eligible_nodes"] == 3, "the next count", timeout=120)
    assert daemon.terminate() == 0


def test_vcp_shows_and_lists_them_without_changing_piped_output(server, vcp):
    stuck = tasks.park(server.admin)["task_id"]
    later = tasks.submit(server.admin, after=[stuck])["task_id"]
    top = vcp("top")
    assert top.stdout.splitlines()[2].startswith(b"NODE") and b"eligible_nodes" not in top.stdout
    assert [b"other_tasks", b"1"] in [line.split()[:2] for line in top.stderr.splitlines()]
    shown = vcp("tasks", "--waiting-for", "eligible_nodes").stdout.decode()
    assert stuck in shown and later not in shown
    assert b"must be one of eligible_nodes" in vcp("tasks", "--waiting-for", "godot").stderr


def test_failures_are_counted_by_reason_from_zero(daemon):
    node = FakeNode(daemon, "worker")
    assert scrape(daemon.admin)['vcp_task_failures_total{reason="trap"}'] == 0
    for outcome in ("trap", "ok", "out_of_gas", "trap"):
        lease = node.leased(daemon.admin)
        ok(node.result(lease, status=outcome))
    ok(daemon.admin.post(f"tasks/{lease['task_id']}/retry"), 201)
    assert {name: value for name, value in scrape(daemon.admin).items()
            if name.startswith("vcp_task_failures_total") and value} == {
        'vcp_task_failures_total{reason="trap"}': 2,
        'vcp_task_failures_total{reason="out_of_gas"}': 1}


def test_the_process_and_its_disk_are_measured(server):
    used_before = server.cpu_seconds()
    metrics = scrape(server.admin)
    assert used_before - 0.05 <= metrics["process_cpu_seconds_total"] <= server.cpu_seconds() + 0.05
    most, _ = resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE)
    assert 3 < metrics["process_open_fds"] < metrics["process_max_fds"] == most
    assert 1e6 < metrics["process_resident_memory_bytes"] < metrics["process_virtual_memory_bytes"]
    assert metrics["process_threads"] > 1
    leads_since = datetime.fromisoformat(ok(server.admin.get("cluster/leader"))["since"])
    assert 0 <= leads_since.timestamp() - metrics["process_start_time_seconds"] < 60
    size = shutil.disk_usage(server.data_dir).total
    assert 0 < metrics["vcp_disk_free_bytes"] < metrics["vcp_disk_size_bytes"]
    assert metrics["vcp_disk_size_bytes"] == pytest.approx(size, rel=0.01)

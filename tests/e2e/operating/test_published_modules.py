# SPDX-License-Identifier: Apache-2.0
"""Modules that an administrator publishes under a name for all owners."""

import json
import subprocess

import pytest

from harness import modules, tasks
from harness.expect import ok, problem, status
from harness.wait import eventually


def add(client, query, source=None):
    text = source or modules.unlabelled()
    return client.send("POST", f"modules?{query}", "text/wat", text.encode())


def publish(daemon, name, source=None, replace="false"):
    added = add(daemon.admin, f"published=true&name={name}&replace={replace}", source)
    return ok(added, 201)["module_id"]


def park_by_name(client, name):
    task = {**tasks.parked(None), "module": name}
    del task["module_id"]
    return ok(client.post("tasks", json=task), 201)


@pytest.fixture
def name(names):
    return names("tool")


def test_every_owner_runs_it_and_the_receipt_names_its_hash(server, client, real_node, name,
                                                            programs):
    module = publish(server, name, modules.echo())
    user = ["vcp", "--server", server.url, "--token-file", server.token_file(client.token)]
    task = json.loads(programs.run(*user, "submit", name, "--json", stdin=b"hello").stdout)
    assert (task["status"], task["module_id"]) == ("completed", module)
    assert module in status(client.get(f"tasks/{task['task_id']}/receipt"), 200).body.decode()
    replayed = programs.run(*user, "receipts", "replay", task["task_id"])
    assert replayed.returncode == 0, replayed.stderr


def test_an_owners_own_name_wins(server, client, names, name):
    published = publish(server, name)
    own = ok(add(client, f"name={name}"), 201)["module_id"]
    assert park_by_name(client, name)["module_id"] == own
    assert ok(client.get(f"modules/{name}"))["module_id"] == own
    assert park_by_name(server.submitter(names("other")), name)["module_id"] == published


def test_only_an_administrator_publishes_and_unpublishes(server, client, name):
    problem(add(client, f"published=true&name={name}"), 403)
    problem(client.get(f"modules/{name}"), 404)
    module = publish(server, name)
    for target in (name, module, f"{name}?published=true"):
        problem(client.delete(f"modules/{target}"), 403)
    problem(server.admin.delete(f"modules/{name}"), 403)
    status(server.admin.delete(f"modules/{name}?published=true"), 204)
    problem(client.post("tasks", json=tasks.parked(module)), 422)


def test_it_needs_a_name(server):
    assert b"name" in status(add(server.admin, "published=true"), 422).body


def test_a_replaced_module_stays_available_by_its_hash(server, client, name):
    first = publish(server, name)
    problem(add(server.admin, f"published=true&name={name}"), 409)
    second = publish(server, name, replace="true")
    assert park_by_name(client, name)["module_id"] == second
    assert tasks.park(client, first)["module_id"] == first


def test_it_is_kept_while_a_task_of_any_owner_needs_it(server, client, name):
    publish(server, name)
    task = park_by_name(client, name)
    problem(server.admin.delete(f"modules/{name}?published=true"), 409)
    ok(client.post(f"tasks/{task['task_id']}/cancel"))
    status(server.admin.delete(f"modules/{name}?published=true"), 204)


def test_an_owners_copy_and_the_published_one_are_deleted_separately(server, client, name):
    source = modules.unlabelled()
    module = publish(server, name, source)
    tasks.upload(client, source)
    status(client.delete(f"modules/{module}"), 204)
    assert ok(client.get(f"modules/{module}?own=true"))["published"] is True
    tasks.upload(client, source)
    status(server.admin.delete(f"modules/{module}?published=true"), 204)
    status(client.get(f"modules/{module}/content"), 200)


def test_lists_show_published_modules_first_and_quotas_ignore_them(start_daemon):
    daemon = start_daemon(args=["--max-objects-per-owner", 1])
    published = sorted(publish(daemon, name) for name in "abc")
    tasks.upload(daemon.submitter("ann"), modules.unlabelled())
    bob = daemon.submitter("bob")
    own = tasks.upload(bob, modules.unlabelled())
    listed, query = [], "limit=1"
    while query:
        page = ok(bob.get(f"modules?{query}"))
        listed += [(each["module_id"], each.get("published")) for each in page["items"]]
        query = page["next_cursor"] and f"limit=1&cursor={page['next_cursor']}"
    assert listed == [*((module, True) for module in published), (own, None)]
    assert [each["owner"] for each in daemon.admin.items("usage")] == ["ann", "bob", "default"]


def test_it_survives_retention_a_restart_and_a_backup(start_daemon, make_daemon, programs,
                                                      tmp_path):
    daemon = start_daemon(args=["--retain-ended-tasks", 1])
    module = publish(daemon, "tool")
    ann = daemon.submitter("ann")
    for task in (park_by_name(ann, "tool"), tasks.park(ann)):
        ok(ann.post(f"tasks/{task['task_id']}/cancel"))
    eventually(lambda: len(list(ann.items("tasks"))) == 1, "its task is deleted")
    daemon.restart()
    backup = tmp_path / "backup.tar"
    programs.run("vcp", "--server", daemon.url, "--token-file", daemon.token_file(),
                 "backup", backup)
    (tmp_path / "restored").mkdir(mode=0o700)
    subprocess.run(["tar", "-xf", backup, "-C", tmp_path / "restored"], check=True)
    for each in (daemon, make_daemon(data_dir=tmp_path / "restored").start()):
        bob = each.submitter("bob")
        assert park_by_name(bob, "tool")["module_id"] == module
        status(bob.get("modules/tool/content"), 200)


def test_vcp_publishes_lists_and_unpublishes(server, vcp, wat, name):
    module = vcp("modules", "publish", wat(modules.unlabelled()), "--name", name).stdout.decode()
    [row] = [row for row in vcp("modules").stdout.decode().splitlines() if module.strip() in row]
    assert row.split()[-2:] == [name, "true"]
    assert b"vcp modules unpublish" in vcp("modules", "rm", name).stderr
    own = ok(add(server.admin, f"name={name}"), 201)["module_id"]
    assert vcp("modules", "unpublish", name).returncode == 0
    assert b"no such published module" in vcp("modules", "unpublish", name).stderr
    assert ok(server.admin.get(f"modules/{name}"))["module_id"] == own


def test_a_short_id_finds_a_published_module_that_an_owner_has_too(server, client, vcp, name):
    source = modules.unlabelled()
    module = publish(server, name, source)
    tasks.upload(client, source)
    assert vcp("modules", "unpublish", module[:19]).returncode == 0

# SPDX-License-Identifier: Apache-2.0
"""Tries every kind of token on every route. The routes come from /openapi.json, so a new route is
covered automatically. A new collection needs an entry in `things`."""

import re
import threading
import uuid
from datetime import UTC, datetime, timedelta

import pytest

from harness import modules, tasks, zk
from harness.expect import ok, problem, status
from harness.models import Job, model
from harness.node import FakeNode
from harness.programs import Daemon
from harness.rest import authorized
from harness.wait import eventually

ROLES = ["admin", "submitter", "reader", "join", "node", "fl_client"]
OWNER, STRANGER = "ann", "bob"
SHARED = {"nodes"}  # visible to every reader, regardless of the owner


class Operation:
    """One method of one path."""

    def __init__(self, path, method, description):
        self.path = path
        self.method = method.upper()
        self.roles = {role for each in description["security"] for role in each["bearer"]}
        self.parameters = {each["name"] for each in description["parameters"]}
        self.media_types = list(description.get("requestBody", {}).get("content", {None: None}))
        self.collection = re.sub(r"^/api/v1/|/?\{.*", "", path)

    def __str__(self):
        return f"{self.method} {self.path}"

    def call(self, client, thing="none", query="", **options):
        """Sends the request, with a minimal body of the right media type."""
        path = re.sub(r"\{n\}", "1", self.path)
        path = re.sub(r"\{[^}]*\}", thing, path) + query
        body = None if self.method in ("GET", "DELETE") else b"{}"
        headers = {"Content-Type": self.media_types[0]} if body and self.media_types[0] else {}
        return client.request(self.method, path, body=body, headers=headers, **options)


@pytest.fixture(scope="module")
def server(programs, tmp_path_factory):
    """A vcpd that allows webhooks on loopback."""
    daemon = Daemon(programs, tmp_path_factory.mktemp("vcpd"),
                    args=["--webhook-hosts", "127.0.0.1"]).start()
    yield daemon
    programs.end(daemon)


@pytest.fixture(scope="module")
def operations(server):
    paths = ok(server.anonymous.get("/openapi.json"))["paths"]
    return [Operation(path, method, description) for path, methods in paths.items()
            for method, description in methods.items()]


@pytest.fixture(scope="module")
def guarded(operations):
    """The operations that require a token."""
    return [operation for operation in operations if operation.roles]


@pytest.fixture(scope="module")
def job(server):
    return Job(server.submitter(OWNER), model(w=[1.0]))


@pytest.fixture(scope="module")
def things(server, job):
    """One resource of OWNER in each collection."""
    ann = server.submitter(OWNER)
    module = tasks.upload(ann, modules.echo())
    token = ok(server.admin.post("tokens", json={"role": "reader", "owner": OWNER}), 201)
    return {
        "tasks": tasks.park(ann, module)["task_id"],
        "sets": ok(ann.post("sets", json={"tasks": 1}), 201)["set_id"],
        "modules": tasks.upload(ann, modules.calculator()),
        "blobs": ok(ann.send("POST", "blobs", "text/plain", b"ann's"), 201)["blob_id"],
        "circuits": zk.provable(ann),
        "proofs": "sha256:" + "0" * 64,  # visible to the owner of a task that it completed
        "fl/jobs": job.id,
        "nodes": FakeNode(server, "anns-node").node_id,
        "tokens": token["token_id"],
        "webhooks": ok(ann.post("webhooks", json={"url": server.url}), 201)["webhook_id"],
    }


def token_of(server, role, owner, job=None, **options):
    """Creates a token with any role, and returns its secret and its id."""
    if role == "node":
        node = FakeNode(server, f"node-{uuid.uuid4().hex[:12]}")
        listed = {item.get("node_id"): item["token_id"] for item in server.admin.items("tokens")}
        return node.token, listed[node.node_id]
    body = {"role": role, "owner": owner, **options}
    if role == "fl_client":
        body["fl"] = {"job_id": job.id, "client_id": "clinic"}
    made = ok(server.admin.post("tokens", json=body), 201)
    return made["token"], made["token_id"]


def in_a_moment():
    return (datetime.now(UTC) + timedelta(seconds=1)).isoformat()


# --- permissions of each role ---------------------------------------------------------------------

@pytest.mark.parametrize("role", ROLES)
def test_a_role_calls_its_routes_and_no_others(server, guarded, job, role):
    client = server.client(token_of(server, role, OWNER, job)[0])
    wrong = [f"{each}: {answer}" for each in guarded if role not in each.roles
             for answer in [each.call(client)] if answer.status != 403]
    assert not wrong, "\n".join(wrong)


def test_nobody_calls_what_is_not_public_without_a_token(server, guarded):
    for each in guarded:
        problem(each.call(server.anonymous), 401)


@pytest.mark.parametrize("role", ROLES)
def test_a_revoked_token_calls_nothing(server, guarded, job, role):
    token, token_id = token_of(server, role, OWNER, job)
    status(server.admin.delete(f"tokens/{token_id}"), 204)
    for each in guarded:
        problem(each.call(server.client(token)), 401)


@pytest.mark.clock
def test_an_expired_token_calls_nothing(server, guarded, job):
    roles = [role for role in ROLES if role != "node"]  # node tokens do not expire
    clients = [server.client(token_of(server, role, OWNER, job, expires_at=in_a_moment())[0])
               for role in roles]
    eventually(lambda: all(client.get("tasks").status == 401 for client in clients),
               "the end of the tokens")
    for client in clients:
        for each in guarded:
            problem(each.call(client), 401)


# --- resources of other owners --------------------------------------------------------------------

def unknown(thing):
    """Returns an id of the same form that does not exist."""
    if thing.startswith("sha256:"):
        return "sha256:" + "1" * 64
    return str(uuid.uuid4()) if len(thing) == 36 else "nobody"


@pytest.mark.parametrize("role", ["submitter", "reader", "node", "fl_client"])
def test_what_is_a_strangers_is_not_there(server, guarded, things, role):
    """Another owner's resource gets the same response as one that does not exist."""
    theirs = Job(server.submitter(STRANGER), model(w=[1.0]))
    client = server.client(token_of(server, role, STRANGER, theirs)[0])
    told = []
    for each in guarded:
        if role not in each.roles or "{id}" not in each.path or each.collection in SHARED:
            continue
        thing = things[each.collection]
        nothing = unknown(thing)
        real, none = each.call(client, thing), each.call(client, nothing)
        same = real.body.replace(thing.encode(), nothing.encode()) == none.body
        if real.status < 400 or real.status != none.status or not same:
            told.append(f"{each}: {real}, and of what is not there {none}")
    assert not told, "\n".join(told)


@pytest.mark.parametrize("role", ["submitter", "reader"])
def test_lists_have_nothing_of_strangers(server, guarded, things, role):
    client = server.role(role, STRANGER)
    for each in guarded:
        if ("cursor" not in each.parameters or "{id}" in each.path or role not in each.roles
                or each.collection in SHARED):
            continue
        body = status(each.call(client, query="?limit=1000"), 200).body
        assert not [thing for thing in things.values() if thing.encode() in body], each


# --- requests in progress -------------------------------------------------------------------------

class Waiting:
    """A long-polling request on a separate thread."""

    def __init__(self, call, *arguments, **options):
        self.answer = None
        self._thread = threading.Thread(target=self._run, args=(call, arguments, options))
        self._thread.start()

    def _run(self, call, arguments, options):
        self.answer = call(*arguments, timeout=60, **options)

    def end(self):
        self._thread.join(60)
        return self.answer


def test_who_waits_is_not_answered_once_its_token_is_revoked(server, guarded):
    """Covers each route with `wait`. The awaited event happens after the token is revoked."""
    ann = server.submitter("waiting")
    module = tasks.upload(ann, modules.echo())
    for each in guarded:
        if "wait" not in each.parameters:
            continue
        role = "node" if "node" in each.roles else "submitter"
        token, token_id = token_of(server, role, "waiting")
        client = server.client(token)
        if role == "node":
            node_id = next(item["node_id"] for item in server.admin.items("tokens")
                           if item["token_id"] == token_id)
            waiting = Waiting(each.call, client, node_id, "?wait=30")
        elif each.method == "GET":
            of = ok(ann.post("sets", json={"tasks": 1}), 201)["set_id"]
            task = tasks.park(ann, module, set_id=of)["task_id"]
            awaited = of if each.collection == "sets" else task
            if each.collection == "fl/jobs":
                awaited = Job(ann, model(w=[1.0])).id
            waiting = Waiting(each.call, client, awaited, "?wait=30")
        else:
            waiting = Waiting(client.post, "tasks?wait=30", json=tasks.parked(module))
        if role != "node":
            eventually(lambda: ann.items("tasks?status=pending"), "the task")
        status(server.admin.delete(f"tokens/{token_id}"), 204)
        for task in ann.items("tasks?status=pending"):
            status(ann.post(f"tasks/{task['task_id']}/cancel"), 200)
        for running in ann.items("fl/jobs?state=running"):
            status(ann.post(f"fl/jobs/{running['job_id']}/pause"), 200)
        problem(waiting.end(), 401)


def test_a_batch_goes_no_further_than_its_token(server):
    ann = server.submitter("batching")
    line = tasks.lines(tasks.parked(tasks.upload(ann, modules.echo())))
    token, token_id = token_of(server, "submitter", "batching")
    with server.raw() as raw:
        raw.send(authorized(server, "Transfer-Encoding: chunked",
                            "Content-Type: application/x-ndjson", method="POST",
                            target="/api/v1/tasks/batch").replace(server.admin_token.encode(),
                                                                  token.encode()))
        raw.send(b"%x\r\n%s\r\n" % (len(line), line))
        eventually(lambda: ann.items("tasks"), "the first task")
        status(server.admin.delete(f"tokens/{token_id}"), 204)
        raw.send(b"%x\r\n%s\r\n0\r\n\r\n" % (len(line), line))
        first, second = raw.response().ndjson()
    assert "task_id" in first
    assert second["problem"]["status"] == 401
    assert len(ann.items("tasks")) == 1


def test_an_upload_ends_with_its_token(server):
    token, token_id = token_of(server, "submitter", "uploading")
    with server.raw() as raw:
        raw.send(authorized(server, "Transfer-Encoding: chunked", method="POST",
                            target="/api/v1/blobs").replace(server.admin_token.encode(),
                                                            token.encode()))
        raw.send(b"5\r\nbytes\r\n")
        status(server.admin.delete(f"tokens/{token_id}"), 204)
        raw.send(b"5\r\nbytes\r\n0\r\n\r\n")
        assert raw.response().status == 401

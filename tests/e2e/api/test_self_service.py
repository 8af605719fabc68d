# SPDX-License-Identifier: Apache-2.0
"""Tokens that submitters create, and links that sign in to the web page."""

import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from typing import Any

import pytest

from harness.expect import invalid, ok, problem, status
from harness.models import Job
from harness.programs import Daemon, Programs
from harness.rest import Client, Response

Json = dict[str, Any]
StartDaemon = Callable[..., Daemon]
Vcp = Callable[..., subprocess.CompletedProcess[bytes]]


def create(maker: Client, role: str = "submitter", **body: Any) -> Client:
    return maker.using(ok(maker.post("tokens", json={"role": role, **body}), 201)["token"])


def id_of(client: Client) -> str:
    return ok(client.get("whoami"))["token_id"]


def new_secret(client: Client) -> str:
    return ok(client.post("sign-ins", json={}))["secret"]


def redeem(server: Daemon, secret: str) -> Response:
    return server.anonymous.post("sign-ins/redeem", json={"secret": secret})


@pytest.mark.parametrize("role", ["submitter", "reader"])
def test_a_child_inherits_the_owner_and_the_expiry(server: Daemon, role: str) -> None:
    parent = create(server.admin, owner="ann", expires_at="2099-01-01T00:00:00Z")
    made = ok(parent.post("tokens", json={"role": role}), 201)
    expected = {"role": role, "owner": "ann", "expires_at": "2099-01-01T00:00:00.000Z"}
    assert made.items() >= {**expected, "parent_id": id_of(parent)}.items()
    assert ok(server.client(made["token"]).get("whoami")).items() >= expected.items()
    later = {"role": role, "expires_at": "2099-01-01T00:00:00.001Z"}
    invalid(parent.post("tokens", json=later), "/expires_at")


@pytest.mark.parametrize(
    "body", [{"role": "admin"}, {"role": "join"}, {"role": "reader", "owner": "default"}]
)
def test_a_submitter_gains_no_rights(client: Client, body: Json) -> None:
    problem(client.post("tokens", json=body), 403)


def test_a_submitter_lists_and_revokes_only_its_descendants(server: Daemon, client: Client) -> None:
    child, sibling = create(client), create(client)
    grandchild = create(child, "reader")
    new_secret(client)
    listed = [each["token_id"] for each in client.items("tokens", 1)]
    assert listed == [id_of(child), id_of(sibling), id_of(grandchild)]
    [reader] = client.items("tokens?role=reader,admin", 1)
    assert reader["token_id"] == id_of(grandchild)
    assert sibling.items("tokens") == []
    for other in (client, sibling, server.admin):
        problem(child.delete(f"tokens/{id_of(other)}"), 404)
    problem(child.delete(f"tokens/{id_of(child)}"), 403)
    status(client.delete(f"tokens/{id_of(grandchild)}"), 204)
    problem(grandchild.get("whoami"), 401)


def test_revoking_reaches_all_descendants_also_after_a_restart(start_daemon: StartDaemon) -> None:
    server = start_daemon()
    root = create(server.admin)
    child = create(root)
    tokens = [child.token, create(child).token, ok(redeem(server, new_secret(child)))["token"]]
    unused, root_id = new_secret(child), id_of(root)
    server.restart()
    assert [server.client(each).get("whoami").status for each in tokens] == [200] * 3
    status(server.admin.delete(f"tokens/{root_id}"), 204)
    assert [server.client(each).get("whoami").status for each in tokens] == [401] * 3
    problem(redeem(server, unused), 404)


@pytest.mark.parametrize("signed_in", [False, True])
@pytest.mark.parametrize("is_child", [False, True])
def test_an_fl_client_is_revoked_only_with_a_child_token(
    server: Daemon, client: Client, is_child: bool, signed_in: bool
) -> None:
    token = create(client if is_child else server.admin)
    maker = server.client(ok(redeem(server, new_secret(token)))["token"]) if signed_in else token
    job = Job(token)
    site = create(maker, "fl_client", fl={"job_id": job.id, "client_id": "clinic"})
    status(maker.post("sign-out"), 204)
    status(site.get(job.path), 200)
    assert len(token.items("tokens?role=fl_client")) == int(is_child)
    status(server.admin.delete(f"tokens/{id_of(token)}"), 204)
    status(site.get(job.path), 401 if is_child else 200)


def test_the_tokens_of_an_administrator_outlive_it(server: Daemon) -> None:
    admin = create(server.admin, "admin")
    made = create(admin)
    status(server.admin.delete(f"tokens/{id_of(admin)}"), 204)
    status(made.get("whoami"), 200)


@pytest.mark.parametrize("role", ["admin", "submitter", "reader"])
def test_a_sign_in_link_gives_a_session_with_the_same_rights(server: Daemon, role: str) -> None:
    maker = server.role(role, "ann")
    link = ok(maker.post("sign-ins", json={}))
    assert link["url"] == f"{server.url}/#sign-in={link['secret']}"
    problem(server.client(link["secret"]).get("whoami"), 401)
    session = ok(redeem(server, link["secret"]))
    assert session["token"] != maker.token
    who = ok(server.client(session["token"]).get("whoami"))
    assert (who["role"], who["owner"]) == (role, "ann")
    created, expires = (datetime.fromisoformat(session[at]) for at in ("created_at", "expires_at"))
    assert expires - created == timedelta(hours=12)
    assert link["secret"].encode() not in server.all_logs()


def test_a_sign_in_link_works_once(server: Daemon) -> None:
    secret = new_secret(server.admin)
    with ThreadPoolExecutor(4) as pool:
        statuses = pool.map(lambda _: redeem(server, secret).status, range(4))
    assert sorted(statuses) == [200, 404, 404, 404]


def test_only_the_whole_secret_signs_in(server: Daemon) -> None:
    invalid(redeem(server, new_secret(server.admin)[:-1]), "/secret")
    invalid(redeem(server, server.admin_token), "/secret")


def test_signing_out_revokes_only_a_session(server: Daemon, client: Client) -> None:
    session = server.client(ok(redeem(server, new_secret(client)))["token"])
    for each, afterwards in [(session, 401), (create(client), 200), (client, 200)]:
        status(each.post("sign-out"), 204)
        status(each.get("whoami"), afterwards)


def test_vcp_open_prints_a_sign_in_link(server: Daemon, vcp: Vcp) -> None:
    page, _, secret = vcp("open").stdout.decode().strip().partition("#sign-in=")
    assert page == f"{server.url}/"
    assert ok(redeem(server, secret))["role"] == "admin"


def test_vcp_open_prints_the_plain_page_if_no_token_is_needed(
    start_daemon: StartDaemon, programs: Programs
) -> None:
    server = start_daemon(args=["--insecure-no-auth"])
    assert programs.run("vcp", "--server", server.url, "open").stdout.decode() == f"{server.url}/\n"

# SPDX-License-Identifier: Apache-2.0
"""Invitations over REST and with `vcp nodes`: creating, inspecting, redeeming and revoking them,
leaving a mesh, and the programs that a coordinator offers."""

import gzip
import hashlib
import json
import os
import platform
import socket
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import invalid, ok, problem, status
from harness.node import FakeNode, registration
from harness.programs import Daemon, Programs
from harness.rest import Client, Response
from harness.wait import eventually

Json = dict[str, Any]
Names = Callable[[str], str]
StartDaemon = Callable[..., Daemon]
Vcp = Callable[..., subprocess.CompletedProcess[bytes]]

PROGRAMS = {"amd64": b"a program for amd64", "arm64": b"a program for arm64"}


@pytest.fixture(scope="module")
def server(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Daemon]:
    """A coordinator that offers small stand-ins for vcp-node."""
    folder = tmp_path_factory.mktemp("programs")
    for architecture, content in PROGRAMS.items():
        (folder / f"vcp-node-linux-{architecture}").write_bytes(content)
    daemon = Daemon(programs, tmp_path_factory.mktemp("vcpd"), args=["--node-programs", folder])
    yield daemon.start()
    programs.end(daemon)


def invite(daemon: Daemon, **terms: object) -> Json:
    return ok(daemon.admin.post("invitations", json=terms), 201)


def inspect(daemon: Daemon, invitation: Json) -> Response:
    return daemon.anonymous.post("invitations/inspect", json={"secret": invitation["secret"]})


def redeem(daemon: Daemon, invitation: Json, name: str, key: str = "", **changes: Any) -> Response:
    return daemon.anonymous.post(
        "invitations/redeem",
        json={"secret": invitation["secret"], **registration(name, **changes)},
        headers={"Idempotency-Key": key} if key else {},
    )


class InvitedNode(FakeNode):
    """A played node that has joined by invitation."""

    def __init__(self, daemon: Daemon, invitation: Json, name: str, **changes: Any) -> None:
        self.daemon = daemon
        self.node_id = name
        self.token = ok(redeem(daemon, invitation, name, **changes), 201)["node_token"]

    def leave(self) -> Json:
        return ok(self.client.post(f"nodes/{self.node_id}/leave"))


# --- Creating, listing and revoking


def test_each_invitation_has_a_new_owner_unless_one_is_named(server: Daemon) -> None:
    owners = [invite(server)["owner"], invite(server)["owner"], "default"]
    assert len(set(owners)) == 3
    assert invite(server, owner="lab")["owner"] == "lab"


@pytest.mark.parametrize(
    "member, value",
    [
        ("owner", "Capital"),
        ("owner", "*"),
        ("max_nodes", 0),
        ("valid_for_sec", 0),
        ("valid_for_sec", 400 * 86_400),
        ("inviter", "two\nlines"),
        ("joined", 0),
        ("url", "ftp://vcp.example.org"),
    ],
)
def test_a_bad_member_is_named(server: Daemon, member: str, value: object) -> None:
    invalid(server.admin.post("invitations", json={member: value}), f"/{member}")


@pytest.mark.parametrize("role", ["submitter", "reader", "join"])
def test_only_administrators_manage_invitations(server: Daemon, role: str) -> None:
    other = server.role(role)
    problem(other.post("invitations", json={}), 403)
    problem(other.get("invitations"), 403)
    problem(other.delete(f"invitations/{invite(server)['invitation_id']}"), 403)
    problem(other.get("installer"), 403)


def test_the_list_has_all_invitations_in_order_without_secrets(server: Daemon) -> None:
    made = [invite(server) for _ in range(3)]
    listed = [item for page in server.admin.pages("invitations", 2) for item in page["items"]]
    secret = ("secret", "command", "link")
    assert listed[-3:] == [{k: v for k, v in each.items() if k not in secret} for each in made]


def test_the_link_has_the_secret_in_its_fragment(server: Daemon, start_daemon: StartDaemon) -> None:
    invitation = invite(server)
    assert invitation["link"] == f"{server.url}/join#{invitation['secret']}"
    behind_proxy = start_daemon(args=["--url", "https://vcp.example.org"])
    assert invite(behind_proxy)["link"].startswith("https://vcp.example.org/join#")


def test_an_invitation_survives_a_crash_and_its_secret_is_not_stored(
    start_daemon: StartDaemon,
) -> None:
    daemon = start_daemon()
    creation = daemon.admin.post(
        "invitations", json={"max_nodes": 2}, headers={"Idempotency-Key": "key"}
    )
    invitation = ok(creation, 201)
    token = ok(redeem(daemon, invitation, "first", "key"), 201)["node_token"]

    daemon.crash()

    assert ok(inspect(daemon, invitation))["nodes_left"] == 1
    files = [path for path in daemon.data_dir.rglob("*") if path.is_file()]
    written = daemon.all_logs() + b"".join(path.read_bytes() for path in files)
    assert invitation["secret"].encode() not in written
    assert token.encode() not in written


def test_revoking_ends_the_invitation_but_not_its_nodes(server: Daemon, names: Names) -> None:
    invitation, name = invite(server, max_nodes=2), names("node")
    token = ok(redeem(server, invitation, name, "key"), 201)["node_token"]

    status(server.admin.delete(f"invitations/{invitation['invitation_id']}"), 204)

    assert "revoked" in problem(inspect(server, invitation), 404)["detail"]
    problem(redeem(server, invitation, names("node")), 404)
    problem(redeem(server, invitation, name, "key"), 404)
    status(server.client(token).get("whoami"), 200)


# --- Inspecting and redeeming


def test_inspecting_shows_who_is_asking_and_uses_nothing(server: Daemon, names: Names) -> None:
    invitation = invite(server, inviter="The lab", name="a private note")
    for _ in range(2):
        terms = ok(inspect(server, invitation))
        assert (terms["status"], terms["inviter"], terms["nodes_left"]) == ("open", "The lab", 1)
        assert "a private note" not in terms.values()
    ok(redeem(server, invitation, names("node")), 201)


def test_a_node_gets_a_token_that_shows_nothing_of_its_owner(server: Daemon, names: Names) -> None:
    owner = names("owner")
    submitter = server.submitter(owner)
    module_id = tasks.upload(submitter, modules.echo())
    invitation = invite(server, owner=owner)

    node = InvitedNode(server, invitation, names("node"))

    assert ok(node.client.get("whoami")).items() >= {"role": "node", "owner": owner}.items()
    problem(node.client.get("tasks"), 403)
    problem(node.client.get(f"modules/{module_id}/content"), 404)
    problem(server.client(invitation["secret"]).get("whoami"), 401)


def test_removing_a_node_does_not_free_its_place(server: Daemon, names: Names) -> None:
    invitation = invite(server, max_nodes=2)
    InvitedNode(server, invitation, names("node"))
    InvitedNode(server, invitation, names("node")).leave()

    assert "used up" in problem(redeem(server, invitation, names("node")), 403)["detail"]
    assert ok(inspect(server, invitation))["status"] == "used_up"


def test_an_expired_invitation_says_so(server: Daemon, names: Names) -> None:
    invitation = invite(server, valid_for_sec=1)
    eventually(lambda: ok(inspect(server, invitation))["status"] == "expired", "the expiry")
    refusal = problem(redeem(server, invitation, names("node")), 403)
    assert f"expired at {invitation['expires_at']}" in refusal["detail"]


def test_a_refused_registration_uses_nothing(server: Daemon, node: FakeNode) -> None:
    invitation = invite(server)
    problem(redeem(server, invitation, node.node_id), 409)
    invalid(redeem(server, invitation, "no spaces"), "/node_id")
    assert ok(inspect(server, invitation))["nodes_left"] == 1
    status(node.client.get("whoami"), 200)


def test_a_repeated_redemption_replaces_the_lost_token(server: Daemon, names: Names) -> None:
    invitation, name = invite(server), names("node")
    lost = ok(redeem(server, invitation, name, "key"), 201)["node_token"]

    received = ok(redeem(server, invitation, name, "key", slots=9), 201)["node_token"]

    problem(server.client(lost).get("whoami"), 401)
    problem(redeem(server, invitation, name, "another key"), 403)
    problem(redeem(server, invite(server), name, "key"), 409)
    status(server.client(received).get("whoami"), 200)


def test_a_secret_that_is_cut_off_is_named(server: Daemon) -> None:
    answer = inspect(server, {"secret": invite(server)["secret"][:-1]})
    invalid(answer, "/secret")
    assert "cut off" in answer.json()["detail"]


# --- Leaving


def test_a_node_removes_itself_but_no_other(server: Daemon, names: Names) -> None:
    invitation = invite(server, max_nodes=2)
    one, other = (InvitedNode(server, invitation, names("node")) for _ in range(2))
    problem(one.client.post(f"nodes/{other.node_id}/leave"), 403)

    assert one.leave() == {}

    problem(server.admin.get(f"nodes/{one.node_id}"), 404)
    problem(one.client.get("whoami"), 401)


def test_a_node_of_a_join_token_keeps_its_record(server: Daemon, node: FakeNode) -> None:
    assert "join token" in ok(node.client.post(f"nodes/{node.node_id}/leave"))["kept_because"]
    assert ok(server.admin.get(f"nodes/{node.node_id}"))["status"] == "offline"
    problem(node.client.get("whoami"), 401)


def test_leaving_does_not_let_an_owner_confirm_its_own_result(
    server: Daemon, client: Client, names: Names
) -> None:
    labels = {"test": names("quorum")}
    invitation = invite(server, max_nodes=2)
    first = InvitedNode(server, invitation, names("node"), labels=labels)
    task = tasks.submit(
        client,
        requirements=tasks.requirements(labels=labels),
        verification={"mode": "quorum", "agree": 2, "distinct_owners": True},
    )
    ok(first.result(first.lease_one()))

    assert "quorum" in first.leave()["kept_because"]

    assert InvitedNode(server, invitation, names("node"), labels=labels).lease() == []
    stranger = InvitedNode(server, invite(server), names("node"), labels=labels)
    ok(stranger.result(stranger.lease_one()))
    assert ok(client.get(f"tasks/{task['task_id']}?wait=30"))["status"] == "completed"


def test_leaving_does_not_let_a_node_escape_the_referee(
    server: Daemon, client: Client, names: Names
) -> None:
    labels = {"test": names("quorum")}
    invitation = invite(server, max_nodes=2)
    liar = InvitedNode(server, invitation, names("node"), labels=labels)
    task = tasks.submit(
        client,
        requirements=tasks.requirements(labels=labels),
        verification={"mode": "quorum", "referee": True},
    )
    ok(liar.result(liar.lease_one(), b"lie"))

    assert "quorum" in liar.leave()["kept_because"]

    honest = InvitedNode(server, invite(server), names("node"), labels=labels)
    ok(honest.result(honest.lease_one()))
    assert ok(client.get(f"tasks/{task['task_id']}?wait=30"))["status"] == "completed"
    renamed = InvitedNode(server, invitation, names("node"))
    assert ok(server.admin.get(f"nodes/{renamed.node_id}"))["probation_left"] == 20


# --- The programs


def test_the_script_has_the_hashes_of_the_programs(server: Daemon) -> None:
    script = status(server.anonymous.get("/join/install.sh"), 200).body
    installer = ok(server.admin.get("installer"))

    assert installer["script_sha256"] == "sha256:" + hashlib.sha256(script).hexdigest()
    assert installer["urls"] == []
    for architecture, content in PROGRAMS.items():
        assert status(server.anonymous.get(f"/join/vcp-node/{architecture}"), 200).body == content
        assert f"_{architecture}={hashlib.sha256(content).hexdigest()}\n" in script.decode()
    problem(server.anonymous.get("/join/vcp-node/riscv64"), 404)


def test_by_default_the_program_beside_vcpd_is_offered(
    start_daemon: StartDaemon, programs: Programs
) -> None:
    [offered] = ok(start_daemon().admin.get("installer", timeout=120))["programs"]
    assert offered["architecture"] == {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
    assert offered["size"] == Path(programs.path("vcp-node")).stat().st_size


def test_a_truncated_program_is_not_offered(start_daemon: StartDaemon, tmp_path: Path) -> None:
    whole = Path("/bin/sh").read_bytes()
    program = tmp_path / "vcp-node-linux-amd64"
    program.write_bytes(whole)
    daemon = start_daemon(args=["--node-programs", tmp_path])
    assert status(daemon.anonymous.get("/join/vcp-node/amd64"), 200).body == whole

    program.write_bytes(whole[:-1])
    problem(daemon.anonymous.get("/join/vcp-node/amd64"), 503)
    for size in (len(whole) - 1, len(whole) // 2, 100, 2, 0):
        program.write_bytes(whole[:size])
        assert ok(daemon.admin.get("installer"))["programs"] == []
        problem(daemon.anonymous.get("/join/vcp-node/amd64"), 404)
    assert f"not offering {program}: it is truncated" in daemon.log()


def test_truncated_machine_code_is_not_offered(start_daemon: StartDaemon, tmp_path: Path) -> None:
    whole = gzip.compress(os.urandom(200_000) + bytes(1_000_000))
    (tmp_path / "vcp-node-linux-amd64").write_bytes(PROGRAMS["amd64"])
    daemon = start_daemon(args=["--node-programs", tmp_path])
    for content, expected in [(whole, 200), (whole[:-1], 404), (whole[:100_000], 404)]:
        (tmp_path / "vcp-machine-code-amd64.tar.gz").write_bytes(content)
        assert len(ok(daemon.admin.get("installer"))["programs"]) == 1
        status(daemon.anonymous.get("/join/machine-code/amd64"), expected)


def test_an_address_gets_only_a_few_downloads_at_a_time(
    start_daemon: StartDaemon, tmp_path: Path
) -> None:
    with (tmp_path / "vcp-node-linux-amd64").open("wb") as program:
        program.truncate(32 << 20)  # It must not fit into the buffers of a socket.
    daemon = start_daemon(args=["--node-programs", tmp_path])
    path = "/join/vcp-node/amd64"

    with ExitStack() as stalled:
        for _ in range(4):
            download = stalled.enter_context(socket.create_connection((daemon.host, daemon.port)))
            download.sendall(f"GET {path} HTTP/1.1\r\nHost: vcp\r\n\r\n".encode())
            assert download.recv(12) == b"HTTP/1.1 200"
        problem(daemon.anonymous.get(path), 429)
        status(daemon.anonymous.get("/join/install.sh"), 200)

    eventually(lambda: daemon.anonymous.request("HEAD", path).status == 200, "a free slot")


# --- vcp nodes


def test_vcp_invites_lists_and_revokes(server: Daemon, vcp: Vcp) -> None:
    flags = ["--max-nodes", 3, "--valid-for", "2h", "--owner", "attic", "--name", "the old laptops"]
    invitation = json.loads(vcp("nodes", "invite", "--json", *flags).stdout)
    assert invitation["command"].startswith(f"VCP_INVITATION='{invitation['secret']} ")

    row = vcp("nodes", "invitations").stdout.decode().splitlines()[-1].split()
    assert " ".join(row[:-1]) == f"{invitation['invitation_id']} open attic the old laptops 0 3"

    assert vcp("nodes", "uninvite", invitation["invitation_id"]).returncode == 0
    problem(inspect(server, invitation), 404)


@pytest.mark.parametrize(
    "url, warning",
    [
        ("http://127.0.0.1:8080", "no other machine can reach"),
        ("http://vcp.example.org", "has no TLS"),
        ("https://vcp.example.org/mesh", None),
    ],
)
def test_vcp_prints_one_line_and_warns_of_a_poor_address(
    vcp: Vcp, url: str, warning: str | None
) -> None:
    done = vcp("nodes", "invite", "--service", "--url", url)
    [line] = done.stdout.decode().splitlines()
    assert f" {url};" in line and " --service " in line
    assert (warning or "Paste this line") in done.stderr.decode().splitlines()[0]


def test_vcp_prints_the_link_beside_the_line_or_alone(server: Daemon, vcp: Vcp) -> None:
    address = "https://vcp.example.org/mesh"
    both = vcp("nodes", "invite", "--url", address)
    secret = both.stdout.decode().split()[0].removeprefix("VCP_INVITATION='")
    assert f"{address}/join#{secret}" in both.stderr.decode().splitlines()

    page, secret = vcp("nodes", "invite", "--link", "--url", address).stdout.decode().split("#")
    assert page == f"{address}/join"
    assert ok(inspect(server, {"secret": secret.strip()}))["status"] == "open"


def test_without_programs_the_line_needs_an_installed_one(
    start_daemon: StartDaemon, programs: Programs, tmp_path: Path
) -> None:
    daemon = start_daemon(args=["--node-programs", tmp_path])
    done = programs.run(
        "vcp", "--server", daemon.url, "--token-file", daemon.token_file(), "nodes", "invite"
    )
    assert f" vcp-node join --coordinator {daemon.url} " in done.stdout.decode()
    assert b"has no vcp-node to offer" in done.stderr

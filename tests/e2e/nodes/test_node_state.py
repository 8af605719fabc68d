# SPDX-License-Identifier: Apache-2.0
"""How a node reports its problems, and how the coordinator reports a node that has stopped."""

import json
import re
import signal
import socket
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

import ambient_vcp
from harness import modules, tasks
from harness.expect import ok, status
from harness.fakes.relay import Relay
from harness.identity import Identity
from harness.node import FakeNode
from harness.programs import Daemon, NodeAgent, Programs
from harness.rest import Client
from harness.wait import eventually

CUT_OFF = r"has been cut off since \d{4}-\d\d-\d\dT[\d:.]+Z: "

Launch = Callable[..., NodeAgent]


class Systemd:
    """Receives the notifications of a service."""

    def __init__(self, name: str) -> None:
        self.environment = {"NOTIFY_SOCKET": f"@{name}"}
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._socket.bind(f"\0{name}")
        self._socket.setblocking(False)
        self._received = ""

    def status(self) -> str:
        with suppress(BlockingIOError):
            while True:
                self._received += self._socket.recv(4096).decode() + "\n"
        return ["", *re.findall("^STATUS=(.*)$", self._received, re.MULTILINE)][-1]

    def close(self) -> None:
        self._socket.close()


@pytest.fixture
def launch(programs: Programs, tmp_path: Path, names: Callable[[str], str]) -> Iterator[Launch]:
    """Starts a node, and does not wait for it."""
    made: list[NodeAgent] = []

    def start(
        daemon: Daemon, url: str, *args: object, env: dict[str, str] | None = None
    ) -> NodeAgent:
        name = names("node")
        node = NodeAgent(programs, tmp_path / name, daemon, node_id=name)
        made.append(node)
        node.env = env or {}
        node.launch(
            [
                "--coordinator",
                url,
                "--token-file",
                node.token_file,
                "--node-id",
                name,
                "--data-dir",
                node.data_dir,
                *args,
            ]
        )
        return node

    yield start
    for node in made:
        programs.end(node)


def headline(node: NodeAgent) -> str:
    run = node.programs.run("vcp-node", "status", "--data-dir", node.data_dir)
    return run.stdout.decode().partition("\n")[0]


def wait_until_it_says(node: NodeAgent, pattern: str) -> str:
    found = eventually(lambda: re.search(pattern, headline(node)), pattern, 60, interval=0.2)
    return found.string


# --- Cut off


def test_a_node_says_since_when_and_why_it_is_cut_off(
    start_daemon: Callable[..., Daemon], launch: Launch
) -> None:
    daemon = start_daemon()
    with closing(Systemd(f"vcp-test-{daemon.port}")) as systemd:
        node = launch(daemon, daemon.url, env=systemd.environment)
        eventually(node.online, "the node online")
        daemon.kill()
        why = CUT_OFF + f"cannot reach {daemon.url}: "
        eventually(lambda: re.search(why, systemd.status()), "the status for systemd", 60)
        assert "takes work" not in wait_until_it_says(node, why)
        daemon.start()
        eventually(lambda: systemd.status().endswith("takes work"), "the node back", 60)


def test_a_node_notices_a_frozen_coordinator_and_can_stop(
    start_daemon: Callable[..., Daemon], launch: Launch
) -> None:
    daemon = start_daemon()
    node = launch(daemon, daemon.url, "--heartbeat-sec", 1)
    eventually(lambda: "registered as" in node.log(), "the node registered")
    daemon.signal(signal.SIGSTOP)
    starting = launch(daemon, daemon.url)
    wait_until_it_says(node, CUT_OFF + f"{daemon.url}: timed out")
    for each in (node, starting):
        each.signal(signal.SIGTERM)
    assert (node.wait(15), starting.wait(15)) == (0, 0)
    assert "cannot notify the coordinator of the shutdown" in node.log()


def test_a_node_whose_token_was_revoked_says_why_it_has_stopped(
    start_daemon: Callable[..., Daemon], launch: Launch
) -> None:
    server = start_daemon()
    node = launch(server, server.url)
    eventually(lambda: "registered as" in node.log(), "the node registered")
    for token in ok(server.admin.get("tokens?limit=1000"))["items"]:
        if token["role"] in ("join", "node"):
            status(server.admin.delete(f"tokens/{token['token_id']}"), 204)
    assert node.wait(60) == 1
    assert re.search(f"has stopped; it {CUT_OFF}{server.url}: .*token", headline(node))


def test_a_node_that_gets_no_work_says_why(server: Daemon, launch: Launch) -> None:
    drained = launch(server, server.url, "--heartbeat-sec", 1)
    eventually(drained.online, "the node online")
    ok(server.admin.post(f"nodes/{drained.node_id}/drain"))
    with closing(Relay(server.port)) as proxy:
        proxy.answer_some(b"/leases", b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n")
        node = launch(server, proxy.url)
        wait_until_it_says(node, "takes no work: cannot get leases: .*403")
    wait_until_it_says(drained, "takes no work: an administrator has drained it")


# --- Certificates


def postdate(identity: Identity) -> None:
    """Makes the certificate valid from tomorrow, as it looks to a machine whose clock is behind."""
    old = x509.load_pem_x509_certificate(identity.certificate.read_bytes())
    key = serialization.load_pem_private_key(identity.key.read_bytes(), None)
    tomorrow = datetime.now(UTC) + timedelta(days=1)
    new = x509.CertificateBuilder(
        old.issuer,
        old.subject,
        old.public_key(),
        old.serial_number,
        tomorrow,
        tomorrow + timedelta(days=1),
        list(old.extensions),
    )
    identity.certificate.write_bytes(
        new.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)
    )


def test_all_explain_a_problem_with_tls(
    programs: Programs,
    server: Daemon,
    start_daemon: Callable[..., Daemon],
    launch: Launch,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("ambient_vcp.net.transport.SOON", ())
    good, other, early = (Identity(tmp_path / name) for name in ("good", "other", "early"))
    expired = Identity(tmp_path / "expired", days=-1)
    postdate(early)
    url_of = {}
    for identity in (good, expired, early):
        settings = {
            "VCP_TLS_CERTIFICATE": str(identity.certificate),
            "VCP_TLS_KEY": str(identity.key),
        }
        url_of[identity] = start_daemon(env=settings, ca_file=identity.certificate).url
    problems = {
        "unknown authority.*ca.file": (url_of[good], other),
        "not issued for.*URL": (url_of[good].replace("127.0.0.1", "localhost"), good),
        "has expired.*tls_certificate.*clock": (url_of[expired], expired),
        "not valid yet.*correct the clock": (url_of[early], early),
        r"is it https://\?": (url_of[good].replace("https", "http"), good),
        r"is it http://\?": (server.url.replace("http", "https"), good),
    }
    nodes = {
        advice: launch(server, url, "--ca-file", trusted.certificate)
        for advice, (url, trusted) in problems.items()
    }
    with ThreadPoolExecutor(len(problems)) as pool:  # vcp retries some of them for a while
        runs = {
            advice: pool.submit(
                programs.run, "vcp", "--server", url, "--ca-file", trusted.certificate, "nodes"
            )
            for advice, (url, trusted) in problems.items()
        }
    for advice, (url, trusted) in problems.items():
        assert re.search(advice, runs[advice].result().stderr.decode())
        mesh = ambient_vcp.Mesh(url, ca_file=str(trusted.certificate))
        with mesh, pytest.raises(ambient_vcp.Unreachable, match=advice):
            mesh.nodes()
        assert url in wait_until_it_says(nodes[advice], f"{CUT_OFF}.*{advice}")
        assert re.search(advice, nodes[advice].log())


# --- Shutting down


def test_a_node_that_has_shut_down_is_offline_until_it_starts(
    server: Daemon, client: Client, start_node: Callable[..., NodeAgent]
) -> None:
    node = start_node(server, node_id="returning", args=["--label", "only=this"])
    wanted = tasks.requirements(labels={"only": "this"})
    tasks.completed(client, modules.echo(), requirements=wanted)
    before = ok(server.admin.get("nodes/returning"))
    assert node.terminate() == 0
    after = ok(server.admin.get("nodes/returning"))
    assert after["status"] == "offline"
    for kept in ("registered_at", "reputation"):
        assert after[kept] == before[kept]
    assert (
        json.loads(
            node.programs.run("vcp-node", "status", "--json", "--data-dir", node.data_dir).stdout
        )["failure"]
        == ""
    )
    node.start()
    tasks.completed(client, modules.echo(), requirements=wanted)


def test_a_node_that_leaves_gets_no_work_and_its_tasks_lose_no_attempt(
    node: FakeNode, client: Client
) -> None:
    task = node.leased(client)["task_id"]
    assert ok(node.register(leaving=True))["status"] == "offline"
    assert node.lease() == []
    assert ok(client.get(f"tasks/{task}"))["status"] == "pending"
    assert ok(node.register())["status"] == "online"
    assert node.lease_one()["task_id"] == task


def test_the_coordinators_own_node_is_offline_after_it_was_turned_off(
    start_daemon: Callable[..., Daemon],
) -> None:
    daemon = start_daemon(args=["--local-slots", "1"])
    eventually(lambda: daemon.admin.get("nodes/local").status == 200, "the local node")
    daemon.args[1] = "0"
    daemon.restart()
    assert ok(daemon.admin.get("nodes/local"))["status"] == "offline"


def test_status_finds_the_only_node_whatever_its_id(
    programs: Programs, server: Daemon, tmp_path: Path
) -> None:
    node = NodeAgent(programs, tmp_path / "logs", server, node_id="garage")
    node.env = {"XDG_STATE_HOME": str(tmp_path)}
    node.launch(
        ["--coordinator", server.url, "--token-file", node.token_file, "--node-id", "garage"]
    )
    eventually(lambda: b"Node garage" in programs.run("vcp-node", "status", env=node.env).stdout,
               "the status")
    programs.end(node)

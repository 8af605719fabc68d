# SPDX-License-Identifier: Apache-2.0
"""Automatic TLS: the server's certificates, and the clients that trust its authority by
fingerprint."""

import socket
import ssl
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

import ambient_vcp
from harness import modules
from harness.authority import (
    carrying,
    fingerprint_in,
    fingerprint_of,
    served_certificate,
    with_auto_tls,
)
from harness.expect import ok, problem
from harness.fakes.clock import ShiftedClock
from harness.identity import Identity
from harness.programs import Daemon, NodeAgent, Programs
from harness.wait import eventually

MakeDaemon = Callable[..., Daemon]
Connect = Callable[..., subprocess.CompletedProcess[bytes]]

COORDINATOR_NAME = "coordinator.vcp.invalid"
OTHER_FINGERPRINT = "sha256:" + "ab" * 32
PYTHON_CLIENT = """
import ambient_vcp
ambient_vcp.net.transport.SOON = ()  # Fail at the first attempt.
with ambient_vcp.Mesh() as mesh:
    mesh.request("GET", "/whoami")
"""


@pytest.fixture(scope="module")
def server(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Daemon]:
    make = partial(Daemon, programs, tmp_path_factory.mktemp("vcpd"))
    names = ["--tls-names", "Mesh.Example.org", "203.0.113.7"]
    daemon = with_auto_tls(make, "--local-slots", 1, *names).start()
    yield daemon
    programs.end(daemon)


@pytest.fixture(params=["vcp", "vcp-node", "python"])
def refusal(
    request: pytest.FixtureRequest, programs: Programs, tmp_path: Path
) -> Callable[..., str]:
    """Runs each kind of client, which must fail, and returns its error output."""

    def run(url: str, token: str, **variables: str) -> str:
        file = tmp_path / "token"
        file.write_text(token + "\n")
        command = {
            "vcp": [programs.path("vcp"), "nodes", "list"],
            "vcp-node": [programs.path("vcp-node"), "--data-dir", str(tmp_path / "node")],
            "python": [sys.executable, "-B", "-c", PYTHON_CLIENT],
        }[request.param]
        variables |= {"VCP_SERVER": url, "VCP_COORDINATOR": url, "VCP_TOKEN_FILE": str(file)}
        variables["PYTHONPATH"] = str(Path(ambient_vcp.__file__).parents[1])
        environment = programs.environment(variables)
        log = tmp_path / "log"
        with (
            log.open("wb") as out,
            subprocess.Popen(command, env=environment, stderr=out) as client,
        ):
            # A node keeps trying, because the clock or the network may yet be corrected.
            def has_failed() -> bool:
                is_node = request.param == "vcp-node"
                return client.poll() == 1 or (is_node and "certificate of" in log.read_text())

            try:
                eventually(has_failed, "the client fails", 60)
            finally:
                client.kill()
        assert token[-20:] not in log.read_text()
        return log.read_text()

    return run


@contextmanager
def listener(chain: Path, key: Path) -> Iterator[tuple[str, list[bytes]]]:
    """Serves TLS on loopback. Yields the URL, and what clients have sent after the handshake."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(chain, key)
    received: list[bytes] = []

    def serve() -> None:
        with suppress(OSError):  # The socket is shut down at the end.
            while True:
                plain, _ = listening.accept()
                with suppress(OSError), context.wrap_socket(plain, server_side=True) as secured:
                    received.append(secured.recv(4096))

    with socket.create_server(("127.0.0.1", 0)) as listening:
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield f"https://127.0.0.1:{listening.getsockname()[1]}", received
        finally:
            listening.shutdown(socket.SHUT_RDWR)
            thread.join()


def certificate_for(name: str, authority: Path, signer: Path, directory: Path) -> tuple[Path, Path]:
    """Writes a chain that ends with `authority`, though `signer` may be another key."""
    issuer = x509.load_pem_x509_certificate(authority.read_bytes())
    signing_key = serialization.load_pem_private_key(signer.read_bytes(), None)
    assert isinstance(signing_key, ec.EllipticCurvePrivateKey)
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "a server")])
    start, end = datetime.now(UTC) - timedelta(days=1), datetime.now(UTC) + timedelta(days=1)
    made = (
        x509.CertificateBuilder(issuer.subject, subject, key.public_key(), 1, start, end)
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), critical=False)
        .sign(signing_key, hashes.SHA256())
    )
    pem = serialization.Encoding.PEM
    chain_file, key_file = directory / "chain.pem", directory / "key.pem"
    chain_file.write_bytes(made.public_bytes(pem) + authority.read_bytes())
    key_file.write_bytes(
        key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    )
    return chain_file, key_file


def shake_hands(port: int, authority: Path, name: str) -> None:
    """Verifies a server as strictly as an ordinary TLS client can."""
    context = ssl.create_default_context(cafile=authority)
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    with socket.create_connection(("127.0.0.1", port)) as plain:
        context.wrap_socket(plain, server_hostname=name).close()


# --- The server


def test_the_authority_is_published_and_its_key_is_private(server: Daemon) -> None:
    assert ok(server.anonymous.get("health"))["authority"] == fingerprint_of(server)
    assert fingerprint_of(server) in server.log()
    assert server.anonymous.get("/authority.pem").body == server.ca_file.read_bytes()
    assert (server.data_dir / "authority.key").stat().st_mode & 0o777 == 0o600


def test_a_server_without_the_setting_has_no_authority(start_daemon: MakeDaemon) -> None:
    daemon = start_daemon()
    problem(daemon.anonymous.get("/authority.pem"), 404)
    assert "authority" not in ok(daemon.anonymous.get("health"))
    assert not list(daemon.data_dir.glob("authority*"))


@pytest.mark.parametrize(
    "name", ["localhost", "127.0.0.1", "::1", "mesh.example.org", "203.0.113.7"]
)
def test_ordinary_clients_accept_the_names(server: Daemon, name: str) -> None:
    shake_hands(server.port, server.ca_file, name)


def test_the_host_name_is_in_the_certificate(programs: Programs, tmp_path: Path) -> None:
    unshare = ["unshare", "--map-root-user", "--uts"]
    if subprocess.run([*unshare, "true"], check=False).returncode != 0:
        pytest.skip("no namespaces")
    script = 'hostname Box.lan.example && exec "$@"'
    vcpd = [programs.path("vcpd"), "--auto-tls", "--listen", "127.0.0.1:0", "--data-dir", "data"]
    command = [*unshare, "sh", "-c", script, "sh", *vcpd]
    environment = programs.environment()
    with subprocess.Popen(
        command, cwd=tmp_path, env=environment, stdout=subprocess.PIPE
    ) as process:
        try:
            assert process.stdout is not None
            port = int(process.stdout.readline().rpartition(b":")[2])
            for name in ("box", "box.local", "box.lan.example"):
                shake_hands(port, tmp_path / "data/authority.pem", name)
        finally:
            process.kill()


@pytest.mark.parametrize("name", ["bank.example.com", "www.mesh.example.org"])
def test_the_authority_cannot_vouch_for_other_sites(
    server: Daemon, tmp_path: Path, name: str
) -> None:
    files = certificate_for(name, server.ca_file, server.data_dir / "authority.key", tmp_path)
    context = ssl.create_default_context(cafile=server.ca_file)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    with listener(*files) as (url, _), pytest.raises(ssl.SSLError, match="subtree violation"):
        address = ("127.0.0.1", int(url.rpartition(":")[2]))
        context.wrap_socket(socket.create_connection(address), server_hostname=name)


@pytest.mark.address("198.51.100.77")
def test_a_new_address_needs_no_restart(make_daemon: MakeDaemon, tmp_path: Path) -> None:
    """The marker puts this test into a network namespace of its own."""
    daemon = with_auto_tls(make_daemon).start()
    installed = tmp_path / "installed.pem"
    installed.write_bytes(daemon.ca_file.read_bytes())
    shake_hands(daemon.port, installed, "198.51.100.77")
    before = served_certificate(daemon)
    subprocess.run(["ip", "address", "add", "198.51.100.78", "dev", "lo"], check=True)
    eventually(lambda: served_certificate(daemon) != before, "a new certificate")
    shake_hands(daemon.port, installed, "198.51.100.78")


def test_the_certificate_follows_the_servers_clock(
    make_daemon: MakeDaemon, tmp_path: Path
) -> None:
    clock = ShiftedClock(tmp_path)
    daemon = with_auto_tls(make_daemon, env=clock.variables).start()
    first = served_certificate(daemon)
    clock.shift(days=31)
    eventually(lambda: served_certificate(daemon) != first, "a renewed certificate")
    with pytest.raises(ssl.SSLError, match="not yet valid"):
        shake_hands(daemon.port, daemon.ca_file, "localhost")
    renewed = served_certificate(daemon)
    clock.shift(days=0)
    eventually(lambda: served_certificate(daemon) != renewed, "a certificate for the right time")
    shake_hands(daemon.port, daemon.ca_file, "localhost")


def test_a_start_keeps_only_a_certificate_that_suits_the_clock(
    make_daemon: MakeDaemon, tmp_path: Path
) -> None:
    clock = ShiftedClock(tmp_path)
    clock.shift(days=-40)
    daemon = with_auto_tls(make_daemon, env=clock.variables).start()
    for days, is_kept in [(-20, True), (0, False), (-20, False)]:
        before = served_certificate(daemon)
        daemon.kill()
        clock.shift(days)
        assert (served_certificate(daemon.start()) == before) == is_kept, days


def test_a_name_below_another_is_warned_of(
    server: Daemon, make_daemon: MakeDaemon, programs: Programs
) -> None:
    names = ["--tls-names", "example.org", "mesh.example.org"]
    warning = "mesh.example.org is below example.org, so the authority can sign for the whole"
    assert warning in with_auto_tls(make_daemon, *names).start().log()
    checked = programs.run("vcpd", "--check-config", "--auto-tls", *names)
    assert (checked.returncode, warning in checked.stderr.decode()) == (0, True)
    assert "whole domain" not in server.log()


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--auto-tls", "--tls-key", "key.pem"], "either this, or tls_certificate"),
        (["--tls-names", "example.org"], "only works with auto_tls"),
        (["--tls-separate-names", "example.org"], "only works with auto_tls"),
        (["--auto-tls", "--tls-separate-names", "203.0.113.7"], "not a DNS name"),
        (["--auto-tls", "--tls-names", "https://example.org"], "neither a DNS name nor"),
        (["--auto-tls", "--tls-names", "192.168.1.300"], "neither a DNS name nor"),
        (["--replace-authority", "sha256:abc"], "64 hexadecimal digits"),
        (["--listen", "0.0.0.0:0"], "set auto_tls"),
    ],
)
def test_wrong_settings_are_named(programs: Programs, arguments: list[str], message: str) -> None:
    done = programs.run("vcpd", "--check-config", *arguments)
    assert (done.returncode, message in done.stderr.decode()) == (2, True), done.stderr


# --- Clients


def test_a_new_token_carries_the_fingerprint(server: Daemon, vcp: Connect) -> None:
    token = vcp("tokens", "create", "--role", "reader").stdout.decode().strip()
    secret = "_".join(token.split("_")[2:-1])
    assert token == carrying(fingerprint_of(server), secret)
    for bearer in (token, secret):
        assert ok(server.client(bearer).get("whoami"))["role"] == "reader"
    problem(server.client(token[:-1]).get("whoami"), 401)


def test_python_needs_only_the_token(server: Daemon) -> None:
    with ambient_vcp.Mesh(server.url, server.admin_token) as mesh:
        assert mesh.run(modules.echo().encode(), input=b"hello").bytes == b"hello"


def test_the_fingerprint_can_be_given_beside_the_token(server: Daemon, programs: Programs) -> None:
    secret, fingerprint = server.token("reader"), fingerprint_of(server)
    variables = {"VCP_SERVER": server.url, "VCP_TOKEN": carrying(OTHER_FINGERPRINT, secret)}
    done = programs.run("vcp", "--ca-fingerprint", fingerprint, "nodes", "list", env=variables)
    assert done.returncode == 0, done.stderr
    with ambient_vcp.Mesh(server.url, secret, ca_fingerprint=fingerprint) as mesh:
        assert mesh.request("GET", "/whoami").json()["role"] == "reader"


def test_any_address_that_reaches_the_server_works(
    make_daemon: MakeDaemon, programs: Programs
) -> None:
    daemon = with_auto_tls(make_daemon)
    daemon.host = "127.0.0.2"  # No interface lists this address, so the certificate lacks it.
    daemon.start()
    done = programs.run("vcp", "--server", daemon.url, "--token-file", daemon.token_file(), "nodes")
    assert done.returncode == 0, done.stderr
    with ambient_vcp.Mesh(daemon.url, daemon.admin_token) as mesh:
        assert mesh.request("GET", "/whoami").json()["role"] == "admin"


def test_a_node_joins_with_only_a_token_and_remembers_the_authority(
    server: Daemon, vcp: Connect, start_node: Callable[..., NodeAgent]
) -> None:
    token = vcp("tokens", "create", "--role", "join").stdout.decode().strip()
    node = start_node(server, token=token, node_id="joined")
    assert node.terminate() == 0
    eventually(lambda: ok(server.admin.get("nodes/joined"))["status"] != "online", "the node left")
    node.launch(["--coordinator", server.url, "--data-dir", node.data_dir])
    eventually(node.online, "the node is back")
    assert f"trusting only the authority {fingerprint_of(server)}" in node.log()


def test_a_wrong_fingerprint_is_named(server: Daemon, refusal: Callable[..., str]) -> None:
    said = refusal(server.url, carrying(OTHER_FINGERPRINT, server.token("join")))
    assert f"not from the authority with the fingerprint {OTHER_FINGERPRINT}" in said
    assert "ask the mesh's operator" in said


def test_no_other_authority_is_trusted_and_nothing_is_sent(
    server: Daemon, refusal: Callable[..., str], tmp_path: Path
) -> None:
    other = Identity(tmp_path / "other")
    trusted = {"VCP_CA_FILE": str(other.certificate), "SSL_CERT_FILE": str(other.certificate)}
    with listener(other.certificate, other.key) as (url, received):
        assert "not from the authority" in refusal(url, server.admin_token, **trusted)
    assert not any(received)


def test_showing_the_authoritys_certificate_is_not_enough(
    server: Daemon, refusal: Callable[..., str], tmp_path: Path
) -> None:
    other = Identity(tmp_path / "other")
    files = certificate_for(COORDINATOR_NAME, server.ca_file, other.key, tmp_path)
    with listener(*files) as (url, received):
        assert "not valid for the authority" in refusal(url, server.admin_token)
    assert not any(received)


def test_only_a_coordinators_certificate_is_accepted(
    server: Daemon, refusal: Callable[..., str], tmp_path: Path
) -> None:
    files = certificate_for(
        "localhost", server.ca_file, server.data_dir / "authority.key", tmp_path
    )
    with listener(*files) as (url, received):
        token = carrying(fingerprint_in(server.ca_file), server.token("join"))
        assert "not issued by vcpd --auto-tls" in refusal(url, token)
    assert not any(received)


def test_a_token_with_a_fingerprint_is_never_sent_unencrypted(
    server: Daemon, refusal: Callable[..., str]
) -> None:
    assert "use https://" in refusal(server.url.replace("https", "http"), server.admin_token)


def test_a_token_without_a_fingerprint_is_told_to_add_one(
    server: Daemon, programs: Programs
) -> None:
    variables = {"VCP_SERVER": server.url, "VCP_TOKEN": server.token("reader")}
    assert b"--ca-fingerprint" in programs.run("vcp", "nodes", env=variables).stderr


@pytest.mark.parametrize("length", [40, -1])
def test_a_token_that_is_cut_off_is_named(
    server: Daemon, refusal: Callable[..., str], length: int
) -> None:
    assert "the token is cut off" in refusal(server.url, server.admin_token[:length])


@pytest.mark.parametrize(("days", "verdict"), [(365, "expired"), (-365, "not valid yet")])
def test_a_clock_that_is_off_by_a_year_is_named(
    server: Daemon,
    refusal: Callable[..., str],
    tmp_path: Path,
    days: int,
    verdict: str,
) -> None:
    clock = ShiftedClock(tmp_path)
    clock.shift(days)
    said = refusal(server.url, server.admin_token, **clock.variables)
    assert f"{verdict}, by this machine's clock, which shows 20" in said
    assert "correct this clock" in said


@pytest.mark.address("198.51.100.77")
def test_the_coordinators_machine_needs_no_flags(
    make_daemon: MakeDaemon, programs: Programs, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The marker puts this test into a network namespace, where the default port is its own."""
    daemon = with_auto_tls(make_daemon, data_dir=tmp_path / "vcp-data")
    daemon.port = 8080
    daemon.start()
    for variables, directory in [
        ({}, tmp_path),
        ({"VCP_TOKEN": daemon.token("reader")}, tmp_path),
        ({"VCP_TOKEN": daemon.admin_token}, daemon.work_dir),
    ]:
        done = programs.run("vcp", "nodes", "list", env=variables, cwd=directory)
        assert done.returncode == 0, done.stderr
    monkeypatch.chdir(tmp_path)
    with ambient_vcp.Mesh() as mesh:
        assert mesh.request("GET", "/whoami").json()["role"] == "admin"

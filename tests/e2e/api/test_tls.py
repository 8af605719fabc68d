# SPDX-License-Identifier: Apache-2.0
"""TLS: a certificate and a key in the configuration, and the programs that are told to trust it."""

import datetime
import http.client
import json
import random
import signal
import ssl
import subprocess

import pytest

from harness import modules, tasks
from harness.expect import b64, ok, output_of, problem, status
from harness.identity import Identity
from harness.programs import LISTENING, Process
from harness.wait import eventually


@pytest.fixture
def make_identity(tmp_path):
    return lambda name, **options: Identity(tmp_path / name, **options)


@pytest.fixture
def identity(make_identity):
    return make_identity("identity")


@pytest.fixture
def configuration(tmp_path, identity):
    path = tmp_path / "vcpd.toml"
    path.write_text(f"tls_certificate = '{identity.certificate}'\n"
                    f"tls_key = '{identity.key}'\n")
    return path


@pytest.fixture
def secure(start_daemon, identity, configuration):
    """A vcpd that serves over TLS."""
    return start_daemon(args=["--config", configuration], ca_file=identity.certificate)


def shown_by(daemon):
    """The certificate that a client is shown, as PEM."""
    return ssl.get_server_certificate((daemon.host, daemon.port))


# --- vcpd ---------------------------------------------------------------------------------------

def test_the_listening_line_says_https(secure):
    assert LISTENING.search(secure.stdout()).group(0).strip().startswith(b"listening on https://")


def test_requests_are_answered(secure):
    status(secure.anonymous.get("health"), 200)
    status(secure.admin.get("tasks"), 200)


def test_a_client_that_does_not_know_the_certificate_turns_away(secure):
    client = secure.anonymous
    client.tls = ssl.create_default_context()
    with pytest.raises(ssl.SSLCertVerificationError):
        client.get("health")


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_the_older_protocols_are_refused(secure):
    client = secure.anonymous
    client.tls.minimum_version = ssl.TLSVersion.MINIMUM_SUPPORTED
    client.tls.maximum_version = ssl.TLSVersion.TLSv1_1
    client.tls.set_ciphers("ALL:@SECLEVEL=0")
    with pytest.raises(ssl.SSLError, match="(?i)protocol.version"):
        client.get("health")


@pytest.mark.parametrize(("method", "size"), [("GET", 0), ("DELETE", 0), ("POST", 4 << 20)])
def test_a_request_in_the_clear_is_told_to_use_https(secure, method, size):
    plain = http.client.HTTPConnection(secure.host, secure.port, timeout=20)
    plain.request(method, "/api/v1/health", body=bytes(size))
    answer = plain.getresponse()
    assert (answer.status, answer.getheader("Content-Type")) == (400, "application/problem+json")
    assert "use https" in json.load(answer)["detail"]
    assert answer.will_close
    status(secure.anonymous.get("health"), 200)


def test_a_client_that_stays_after_that_loses_its_place(start_daemon, identity, configuration):
    daemon = start_daemon(args=["--config", configuration, "--max-connections", 1,
                                "--idle-timeout-ms", 300], ca_file=identity.certificate)
    with daemon.raw() as connection:
        connection.send(b"G")
        assert connection.response().status == 400
        eventually(lambda: daemon.anonymous.get("health").status == 200, "a free place")


def test_a_tls_listener_may_stand_on_any_address(make_daemon, identity, configuration):
    daemon = make_daemon(args=["--config", configuration], ca_file=identity.certificate)
    daemon.host = "0.0.0.0"
    daemon.start()
    daemon.host = "127.0.0.1"
    status(daemon.anonymous.get("health"), 200)


def test_sighup_shows_a_new_certificate(secure, identity, make_identity):
    before = shown_by(secure)
    identity.replace_with(make_identity("renewed"))
    assert shown_by(secure) == before
    secure.signal(signal.SIGHUP)
    eventually(lambda: shown_by(secure) == identity.certificate.read_text(), "the new certificate")


def test_sighup_keeps_the_old_certificate_if_the_new_one_is_none(secure, identity):
    before = shown_by(secure)
    identity.certificate.write_text("no certificate\n")
    secure.signal(signal.SIGHUP)
    eventually(lambda: "keeping the old certificate" in secure.log(), "the complaint")
    assert shown_by(secure) == before


def test_a_key_of_another_certificate_is_refused_at_the_start(programs, tmp_path, identity,
                                                              make_identity, configuration):
    identity.key.write_bytes(make_identity("other").key.read_bytes())
    run = programs.run("vcpd", "--config", configuration, "--data-dir", tmp_path / "d",
                       "--listen", "127.0.0.1:0")
    assert run.returncode == 1
    assert str(identity.key).encode() in run.stderr


def test_a_certificate_without_its_key_is_refused(programs, tmp_path, identity):
    run = programs.run("vcpd", "--data-dir", tmp_path / "d", "--check-config",
                       env={"VCP_TLS_CERTIFICATE": str(identity.certificate)})
    assert run.returncode in (1, 2)
    assert b"tls_key" in run.stderr


@pytest.mark.parametrize("wrong", ["certificate", "key"])
def test_check_config_reads_both_files(programs, tmp_path, identity, configuration, wrong):
    check = ["--config", configuration, "--check-config", "--data-dir", tmp_path / "d"]
    assert programs.run("vcpd", *check).returncode == 0
    file = getattr(identity, wrong)
    file.write_text("nothing of the kind\n")
    run = programs.run("vcpd", *check)
    assert run.returncode == 2
    assert str(file).encode() in run.stderr


def test_a_key_with_a_passphrase_is_refused_without_a_question(programs, identity, configuration):
    locked = subprocess.run(["openssl", "pkey", "-in", identity.key, "-aes256", "-passout",
                             "pass:secret"], check=True, capture_output=True)
    identity.key.write_bytes(locked.stdout)
    run = programs.run("vcpd", "--config", configuration, "--check-config", timeout=20)
    assert run.returncode == 2
    assert str(identity.key).encode() in run.stderr


def test_it_stops_at_once_though_clients_stay(secure):
    idle = http.client.HTTPSConnection(secure.host, secure.port, context=secure.anonymous.tls)
    idle.request("GET", "/healthz")
    idle.getresponse().read()
    with secure.raw():  # nor does it wait for a handshake
        secure.signal(signal.SIGTERM)
        assert secure.wait(60) == 0
    log = secure.log()
    times = [line.split()[0] for line in log.splitlines() if " stopp" in line]
    begun, ended = (datetime.datetime.fromisoformat(time) for time in (times[0], times[-1]))
    assert (ended - begun).total_seconds() < 4, log


def test_one_client_too_many_is_told_so_over_tls(start_daemon, identity, configuration):
    daemon = start_daemon(args=["--config", configuration, "--max-connections", 1],
                          ca_file=identity.certificate)
    first = http.client.HTTPSConnection(daemon.host, daemon.port, context=daemon.anonymous.tls)
    first.request("GET", "/healthz")
    assert first.getresponse().read()
    assert "too many connections" in problem(daemon.anonymous.get("health"), 503)["detail"]


# --- vcp and vcp-node ---------------------------------------------------------------------------

def vcp(programs, daemon, *arguments, env=None):
    return programs.run("vcp", "--server", daemon.url, "--token-file", daemon.token_file(),
                        *arguments, env=env)


def test_vcp_trusts_its_ca_file(programs, secure, identity):
    run = vcp(programs, secure, "--ca-file", identity.certificate, "tasks", "--json")
    assert run.returncode == 0, run


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_certificates_and_keys_are_read_however_they_were_saved(
        programs, start_daemon, tmp_path, identity, configuration, encoding):
    known = tmp_path / "known.pem"
    known.write_bytes(identity.certificate.read_bytes())
    for file in (identity.certificate, identity.key):
        text = file.read_text().replace("\n", " \r\n")
        file.write_bytes(text.encode(encoding))
    daemon = start_daemon(args=["--config", configuration], ca_file=known)
    run = vcp(programs, daemon, "--ca-file", identity.certificate, "tasks", "--json")
    assert run.returncode == 0, run


def test_a_certificate_in_der_is_trusted_too(programs, secure, identity):
    pem = identity.certificate.read_text()
    identity.certificate.write_bytes(ssl.PEM_cert_to_DER_cert(pem))
    run = vcp(programs, secure, "--ca-file", identity.certificate, "tasks", "--json")
    assert run.returncode == 0, run


def test_a_ca_file_is_trusted_besides_the_systems(programs, secure, identity, make_identity):
    run = vcp(programs, secure, "--ca-file", make_identity("of the company").certificate, "tasks",
              env={"SSL_CERT_FILE": str(identity.certificate)})
    assert run.returncode == 0, run


def test_vcp_refuses_a_certificate_that_it_does_not_know(programs, secure):
    run = vcp(programs, secure, "tasks")
    assert run.returncode == 1
    assert b"certificate" in run.stderr
    assert b"unknown authority" in run.stderr


def test_vcp_refuses_a_certificate_for_another_name(programs, secure, identity):
    secure.host = "localhost"
    run = vcp(programs, secure, "--ca-file", identity.certificate, "tasks")
    assert run.returncode == 1
    assert b"certificate" in run.stderr
    assert b"was not issued for" in run.stderr


def test_vcp_tells_http_from_https(programs, secure, identity, server):
    for address, advice in ((secure.url.replace("https", "http"), "is it https://?"),
                            (server.url.replace("http", "https"), "is it http://?")):
        run = programs.run("vcp", "--server", address, "--ca-file", identity.certificate, "nodes")
        assert run.returncode == 1
        assert advice in run.stderr.decode()


def test_vcp_refuses_a_certificate_that_has_expired(programs, secure, identity, make_identity):
    identity.replace_with(make_identity("old", days=-1))
    secure.signal(signal.SIGHUP)
    eventually(lambda: shown_by(secure) == identity.certificate.read_text(), "the old certificate")
    run = vcp(programs, secure, "--ca-file", identity.certificate, "tasks")
    assert run.returncode == 1
    assert b"has expired" in run.stderr


def test_a_node_with_the_ca_file_runs_tasks(secure, identity, start_node):
    start_node(secure, args=["--ca-file", identity.certificate])
    client = secure.submitter()
    task = tasks.completed(client, modules.echo(), input=b64(b"over TLS"))
    assert output_of(task) == b"over TLS"


def test_content_of_any_size_goes_both_ways(programs, secure, identity, start_node, tmp_path):
    start_node(secure, args=["--ca-file", identity.certificate])
    module, content = tmp_path / "echo.wat", tmp_path / "content"
    module.write_text(modules.echo())
    for size in (1, 20_000, 1_000_000):  # a record of TLS holds 16 KiB
        content.write_bytes(random.Random(size).randbytes(size))
        run = vcp(programs, secure, "--ca-file", identity.certificate, "submit", module,
                  "--input", content)
        assert (run.returncode, run.stdout) == (0, content.read_bytes()), run.stderr


def test_a_node_without_it_says_why_it_cannot_register(secure, programs, tmp_path):
    node = Process(programs, "vcp-node", tmp_path / "untrusting")
    try:
        node.launch(["--coordinator", secure.url, "--token-file", secure.token_file(),
                     "--data-dir", tmp_path / "n"])
        eventually(lambda: "certificate" in node.log(), "the complaint")
        assert ok(secure.admin.get("nodes"))["items"] == []
    finally:
        programs.end(node)

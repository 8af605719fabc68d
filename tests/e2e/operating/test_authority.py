# SPDX-License-Identifier: Apache-2.0
"""The key of a mesh's certificate authority: restarts, backups, loss and rotation."""

import io
import shutil
import signal
import socket
import ssl
import tarfile
from collections.abc import Callable
from pathlib import Path

import pytest

import ambient_vcp
from harness.authority import fingerprint_of, refusal_to_start, served_chain, with_auto_tls
from harness.expect import ok
from harness.programs import Daemon, NodeAgent
from harness.wait import eventually

MakeDaemon = Callable[..., Daemon]


@pytest.fixture
def daemon(make_daemon: MakeDaemon) -> Daemon:
    return with_auto_tls(make_daemon).start()


def connects(daemon: Daemon, *options: object, token: str | None = None) -> bool:
    variables = {"VCP_SERVER": daemon.url, "VCP_TOKEN": token or daemon.admin_token}
    return bool(daemon.programs.run("vcp", *options, "nodes", env=variables).returncode == 0)


def change(daemon: Daemon, flag: str, fingerprint: str, status: int = 0) -> str:
    done = daemon.programs.run("vcpd", "--data-dir", daemon.data_dir, flag, fingerprint)
    assert done.returncode == status, done.stderr
    return str((done.stderr if status else done.stdout).decode().strip())


def test_turning_tls_on_and_off_keeps_the_token_and_the_authority(start_daemon: MakeDaemon) -> None:
    daemon = start_daemon()
    plain = daemon.admin_token
    seen = set()
    for _ in range(2):
        daemon.args, daemon.ca_file = ["--auto-tls"], daemon.data_dir / "authority.pem"
        daemon.restart()
        assert plain in daemon.admin_token and connects(daemon)
        seen.add(fingerprint_of(daemon))
        daemon.args, daemon.ca_file = [], None
        daemon.restart()
        assert daemon.admin_token == plain and connects(daemon)
    assert len(seen) == 1


def with_a_wrong_secret(text: str) -> str:
    """Changes a digit of the first key's secret number, which leaves the key readable."""
    at = text.index("\n") + 56
    return text[:at] + ("B" if text[at] == "A" else "A") + text[at + 1 :]


def test_the_certificate_outlasts_restarts_and_reloads(daemon: Daemon) -> None:
    chain, authority = served_chain(daemon), daemon.ca_file.read_bytes()
    kept = daemon.data_dir / "certificate.key"
    kept.unlink()
    daemon.signal(signal.SIGHUP)
    eventually(lambda: "the certificate was reloaded" in daemon.log(), "the reload")
    assert served_chain(daemon) == chain
    daemon.kill()
    daemon.ca_file.unlink()  # As after a crash between the two files.
    kept.chmod(0o644)
    assert served_chain(daemon.start()) == chain
    assert (daemon.ca_file.read_bytes(), kept.stat().st_mode & 0o777) == (authority, 0o600)


def test_an_unusable_certificate_is_replaced(daemon: Daemon, make_daemon: MakeDaemon) -> None:
    kept = daemon.data_dir / "certificate.key"
    foreign = (with_auto_tls(make_daemon).start().data_dir / "certificate.key").read_text()
    end_of_key = kept.read_text().index("-----BEGIN CERTIFICATE")
    damages: list[Callable[[str], str]] = [
        lambda text: text[:-100],
        with_a_wrong_secret,
        lambda text: foreign[:end_of_key] + text[end_of_key:],
        lambda _: foreign,
    ]
    for damage in damages:
        before = served_chain(daemon)
        daemon.kill()
        kept.write_text(damage(kept.read_text()))
        assert served_chain(daemon.start()) != before and connects(daemon)
        assert "replacing certificate.key, because" in daemon.log()


def test_other_names_need_a_new_certificate(daemon: Daemon) -> None:
    chains = [served_chain(daemon)[0]]
    for names in (["--tls-names", "mesh.example.org", "203.0.113.7"], []):
        daemon.args = ["--auto-tls", *names]
        chains.append(served_chain(daemon.restart())[0])
    assert len(set(chains)) == 3


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
def test_a_separate_name_keeps_copies_of_the_authority_valid(
    daemon: Daemon, version: ssl.TLSVersion
) -> None:
    def certificate(name: str, authority: str) -> bytes | None:
        context = ssl.create_default_context(cadata=authority)
        context.maximum_version = version
        with (
            socket.create_connection(("127.0.0.1", daemon.port), timeout=10) as link,
            context.wrap_socket(link, server_hostname=name) as secure,
        ):
            return secure.getpeercert(binary_form=True)

    daemon.args = ["--auto-tls", "--tls-names", "mesh.test", "one.test"]
    copy = daemon.restart().ca_file.read_text()
    daemon.args += ["two.test", "--tls-separate-names", "one.test", "Two.test"]
    fresh = daemon.restart().ca_file.read_text()
    assert all(certificate(name, copy) for name in ("mesh.test", "ONE.test", "127.0.0.1"))
    with pytest.raises(ssl.SSLCertVerificationError, match="subtree"):
        certificate("two.test", copy)
    before = certificate("two.test", fresh)
    daemon.restart()
    assert certificate("two.test", fresh) == before
    change(daemon, "--replace-authority", fingerprint_of(daemon))
    rotated = daemon.restart().ca_file.read_text()
    assert certificate("one.test", copy) == certificate("one.test", rotated)


def test_a_missing_key_stops_the_server_until_it_is_back(daemon: Daemon, tmp_path: Path) -> None:
    token, fingerprint = daemon.admin_token, fingerprint_of(daemon)
    daemon.kill()
    key = daemon.data_dir / "authority.key"
    key.rename(tmp_path / "kept")
    said = refusal_to_start(daemon)
    assert "authority.key is missing" in said and f"--replace-authority {fingerprint}" in said
    assert not key.exists()
    (tmp_path / "kept").rename(key)
    assert connects(daemon.start(), token=token)


def test_a_damaged_key_is_named_and_kept(daemon: Daemon) -> None:
    daemon.kill()
    key = daemon.data_dir / "authority.key"
    whole = key.read_text()
    for damaged, what in [(whole[:100], "cut off"), (with_a_wrong_secret(whole), "damaged")]:
        key.write_text(damaged)
        assert f"authority.key: it is {what}" in refusal_to_start(daemon)
        assert key.read_text() == damaged


def test_the_key_of_another_mesh_stops_the_server(daemon: Daemon, make_daemon: MakeDaemon) -> None:
    other = with_auto_tls(make_daemon).start()
    daemon.kill()
    key = Path(shutil.copy(other.data_dir / "authority.key", daemon.data_dir))
    assert "authority.key belongs to the mesh" in refusal_to_start(daemon)
    key.write_text(key.read_text().partition("# mesh")[0])
    assert f"holds the key of {fingerprint_of(other)}" in refusal_to_start(daemon)


def test_a_backup_lacks_the_key_and_is_restored_with_it(
    daemon: Daemon, make_daemon: MakeDaemon, tmp_path: Path
) -> None:
    vcp = ["--server", daemon.url, "--token-file", daemon.token_file()]
    backup = daemon.programs.run("vcp", *vcp, "backup", "-").stdout
    key = daemon.data_dir / "authority.key"
    for secret in (key, daemon.data_dir / "certificate.key"):
        assert secret.read_bytes().splitlines()[1] not in backup
    with tarfile.open(fileobj=io.BytesIO(backup)) as archive:
        assert not [name for name in archive.getnames() if "authority" in name]
        archive.extractall(tmp_path / "restored", filter="tar")
    restored = with_auto_tls(make_daemon, data_dir=tmp_path / "restored")
    assert "backups do not contain it" in refusal_to_start(restored)
    shutil.copy(key, restored.data_dir)
    assert connects(restored.start(), token=daemon.admin_token)


def test_a_lost_key_is_replaced_on_request(daemon: Daemon) -> None:
    token, old = daemon.admin_token, fingerprint_of(daemon)
    daemon.kill()
    (daemon.data_dir / "authority.key").unlink()
    new = change(daemon, "--replace-authority", old)
    assert fingerprint_of(daemon.start()) == new != old
    assert not connects(daemon, token=token)
    assert connects(daemon, "--ca-fingerprint", new, token=token)
    assert connects(daemon), "admin.token has the new fingerprint"


def test_both_authorities_work_during_a_rotation(
    daemon: Daemon, start_node: Callable[..., NodeAgent], tmp_path: Path
) -> None:
    old_token, old = daemon.admin_token, fingerprint_of(daemon)
    secret = daemon.token("reader")
    old_certificate = shutil.copy(daemon.ca_file, tmp_path / "old.pem")
    old_key = shutil.copy(daemon.data_dir / "authority.key", tmp_path / "old.key")
    new = change(daemon, "--replace-authority", old)
    assert fingerprint_of(daemon.restart()) == new
    chain = served_chain(daemon)
    assert served_chain(daemon.restart()) == chain
    for fingerprint in (old, new):
        assert connects(daemon, "--ca-fingerprint", fingerprint)
        with ambient_vcp.Mesh(daemon.url, secret, ca_fingerprint=fingerprint) as mesh:
            assert mesh.request("GET", "/whoami").json()["role"] == "reader"
    for certificate in (old_certificate, daemon.ca_file):
        assert connects(daemon, "--ca-file", certificate, token=secret)

    assert change(daemon, "--retire-authority", old) == new
    daemon.restart()
    assert not connects(daemon, token=old_token)
    node = start_node(daemon, token=old_token, args=["--ca-fingerprint", new])
    assert ok(daemon.admin.get(f"nodes/{node.node_id}"))["status"] == "online"

    daemon.kill()
    shutil.copy(old_key, daemon.data_dir / "authority.key")
    assert f"holds the key of {old}" in refusal_to_start(daemon)


def test_mistakes_in_a_rotation_change_nothing(daemon: Daemon, tmp_path: Path) -> None:
    old, unknown = fingerprint_of(daemon), "sha256:" + "ab" * 32
    new = change(daemon, "--replace-authority", old)
    before = (daemon.data_dir / "authority.key").read_bytes()
    assert f"is {new}, not {old}" in change(daemon, "--replace-authority", old, 1)
    assert f"first run --retire-authority {old}" in change(daemon, "--replace-authority", new, 1)
    assert "is the current authority" in change(daemon, "--retire-authority", new, 1)
    assert "does not hold the key" in change(daemon, "--retire-authority", unknown, 1)
    assert (daemon.data_dir / "authority.key").read_bytes() == before
    daemon.data_dir = tmp_path / "mistyped"
    assert "there is no mesh in" in change(daemon, "--replace-authority", old, 1)

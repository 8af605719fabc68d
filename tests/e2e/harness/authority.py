# SPDX-License-Identifier: Apache-2.0
"""Coordinators with their own certificate authority, and the tokens that carry its fingerprint."""

import hashlib
import re
import ssl
import subprocess
from collections.abc import Callable
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from .programs import Daemon


def with_auto_tls(make_daemon: Callable[..., Daemon], *args: object, **options: object) -> Daemon:
    """Returns a vcpd with --auto-tls that is not started yet."""
    daemon = make_daemon(args=["--auto-tls", *args], **options)
    daemon.ca_file = daemon.data_dir / "authority.pem"
    return daemon


def fingerprint_in(certificate: Path) -> str:
    key = x509.load_pem_x509_certificate(certificate.read_bytes()).public_key()
    der = key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    return "sha256:" + hashlib.sha256(der).hexdigest()


def fingerprint_of(daemon: Daemon) -> str:
    return fingerprint_in(daemon.data_dir / "authority.pem")


def carrying(fingerprint: str, secret: str) -> str:
    """Returns a token with a fingerprint, in the format that the manual describes."""
    text = f"vcpca_{fingerprint.removeprefix('sha256:')}_{secret}"
    return f"{text}_{hashlib.sha256(text.encode()).hexdigest()[:8]}"


def served_certificate(daemon: Daemon) -> x509.Certificate:
    pem = ssl.get_server_certificate(("127.0.0.1", daemon.port))
    return x509.load_pem_x509_certificate(pem.encode())


def served_chain(daemon: Daemon) -> list[bytes]:
    """Returns all certificates of a handshake. Chromium's exception is for the whole chain."""
    command = ["openssl", "s_client", "-showcerts", "-connect", f"127.0.0.1:{daemon.port}"]
    shown = subprocess.run(command, input=b"", capture_output=True, timeout=60, check=False).stdout
    chain = re.findall(rb"-----BEGIN CERTIFICATE-----.*?-----END", shown, re.DOTALL)
    assert len(chain) >= 2, shown
    return chain


def refusal_to_start(daemon: Daemon) -> str:
    """Starts a vcpd that must exit with status 1, and returns its log."""
    daemon.launch_only()
    assert daemon.wait(60) == 1, daemon.log()
    return str(daemon.log())

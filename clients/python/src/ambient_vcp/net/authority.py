# SPDX-License-Identifier: Apache-2.0
"""Trusts a mesh's own certificate authority by its fingerprint.

The ssl module can only trust certificates that it has before it connects. So the chain is checked
here, as the last step of each handshake and before anything is sent. This accepts only the chains
that vcpd issues, and is not a general verifier.
"""

from __future__ import annotations

import ssl
from datetime import UTC, datetime
from hashlib import sha256
from itertools import pairwise

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

# Checked instead of the URL's host; see include/vcp/client/authority.hpp.
COORDINATOR_NAME = "coordinator.vcp.invalid"
NOT_FROM_VCPD = (
    "its certificate was not issued by vcpd --auto-tls; trust other authorities with ca_file, not "
    "by their fingerprint"
)
UNUSABLE = (ValueError, UnsupportedAlgorithm, x509.ExtensionNotFound, x509.DuplicateExtension)


def trusting_only(fingerprint: str) -> ssl.SSLContext:
    """Returns a context for asynchronous connections whose handshakes fail unless the server has a
    coordinator's certificate from the authority with this fingerprint."""

    class Checked(ssl.SSLObject):
        def do_handshake(self) -> None:
            super().do_handshake()
            if problem := _chain_problem(self.get_unverified_chain(), fingerprint):
                raise ssl.SSLError(ssl.SSL_ERROR_SSL, problem)

    class Refused(ssl.SSLSocket):
        def do_handshake(self, block: bool = False) -> None:
            raise NotImplementedError("only asynchronous connections check the fingerprint")

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE  # The server must still prove that it has its key.
    context.sslobject_class = Checked
    context.sslsocket_class = Refused
    return context


def _chain_problem(sent: list[bytes], fingerprint: str) -> str | None:
    try:
        chain = [x509.load_der_x509_certificate(der) for der in sent]
        fingerprints = [_fingerprint_of(certificate) for certificate in chain]
        if fingerprint not in fingerprints[1:]:
            return (
                f"its certificate is not from the authority with the fingerprint {fingerprint}, so "
                "nothing was sent to it; check the URL, or ask the mesh's operator for a new token "
                "or the right ca_fingerprint"
            )
        names = chain[0].extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        if COORDINATOR_NAME not in names.get_values_for_type(x509.DNSName):
            return NOT_FROM_VCPD
        # Anyone can put the authority into a chain, but only its owner can sign with it.
        for certificate, issuer in pairwise(chain[: fingerprints.index(fingerprint, 1) + 1]):
            _verify_signature(certificate, issuer)
    except InvalidSignature:
        return f"its certificate is not valid for the authority {fingerprint}"
    except UNUSABLE:
        return NOT_FROM_VCPD
    return _date_problem(chain[0])


def _fingerprint_of(certificate: x509.Certificate) -> str:
    key = certificate.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    return "sha256:" + sha256(key).hexdigest()


def _verify_signature(certificate: x509.Certificate, issuer: x509.Certificate) -> None:
    key = issuer.public_key()
    is_authority = issuer.extensions.get_extension_for_class(x509.BasicConstraints).value.ca
    if not is_authority or not isinstance(key, ec.EllipticCurvePublicKey):
        raise InvalidSignature
    key.verify(certificate.signature, certificate.tbs_certificate_bytes, ec.ECDSA(hashes.SHA256()))


def _date_problem(certificate: x509.Certificate) -> str | None:
    start, end = _date(certificate, "not_valid_before"), _date(certificate, "not_valid_after")
    now = datetime.now(UTC)
    if start <= now <= end:
        return None
    return (
        f"the coordinator's certificate {'expired' if now > end else 'is not valid yet'}, by this "
        f"machine's clock, which shows {now:%Y-%m-%dT%H:%M:%SZ}; correct this clock or, if it is "
        "right, the coordinator's"
    )


def _date(certificate: x509.Certificate, name: str) -> datetime:
    """Returns a date in UTC. cryptography 42 renamed these, and warns of the old names."""
    date: datetime = getattr(certificate, f"{name}_utc", None) or getattr(certificate, name)
    return date.replace(tzinfo=UTC)

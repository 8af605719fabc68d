# SPDX-License-Identifier: Apache-2.0
"""Explains TLS failures and names the setting that fixes them."""

from __future__ import annotations

import re

import httpx

EXPECTS_TLS = "its port expects TLS; is it https://?"

# Keyed by OpenSSL's message, because httpx drops the error codes. The first match wins.
_ADVICE = {
    "certificate has expired": (
        "its certificate has expired, by this machine's clock; renew the server's "
        "tls_certificate, or correct the clock"
    ),
    "certificate is not yet valid": (
        "its certificate is not valid yet, by this machine's clock; correct the clock, or check "
        "the dates of the server's tls_certificate"
    ),
    "(Hostname|IP address) mismatch": (
        "its certificate was not issued for this name; use one of its names in the URL, or give "
        "the server a tls_certificate with this name"
    ),
    "self.signed certificate|unable to get .*issuer|unable to verify the first|signature failure": (
        "its certificate is from an unknown authority; if you trust it, pass its file as ca_file, "
        "or in VCP_CA_FILE, or the fingerprint from the log of vcpd --auto-tls as ca_fingerprint"
    ),
    "CERTIFICATE_VERIFY_FAILED": (
        "its certificate is not valid; check ca_file and the server's tls_certificate"
    ),
    "wrong version number|packet length too long|record layer failure": (
        "its port does not speak TLS; is it http://? Or was vcpd restarted without --auto-tls?"
    ),
}


def explain(server: str, error: Exception) -> str:
    """Returns an explanation of why a request to `server` got no response."""
    said = str(error) or type(error).__name__
    for pattern, advice in _ADVICE.items():
        if re.search(pattern, said):
            return f"{advice} ({said})"
    if server.startswith("http://") and "without sending a response" in said:
        return f"{said.rstrip('.')}; is it https://?"
    return said


def asks_for_tls(answer: httpx.Response) -> bool:
    """Returns whether this is the response of a TLS port (vcpd, nginx, Apache, Go) to plain
    HTTP."""
    return (
        answer.status_code == 400
        and answer.url.scheme == "http"
        and re.search(b"plain HTTP|HTTP request to an HTTPS", answer.content) is not None
    )

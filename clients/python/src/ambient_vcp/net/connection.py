# SPDX-License-Identifier: Apache-2.0
"""Decides which coordinator to call, with which token, and whom to trust. The command line has the
same rules in src/cli/api/connection.cpp."""

from __future__ import annotations

import json
import os
import re
import ssl
from dataclasses import dataclass, field, replace
from hashlib import sha256
from pathlib import Path

import httpx

from .authority import trusting_only

LOCAL_ADDRESS = "127.0.0.1:8080"
TOKEN_PREFIX = "vcpca_"
TOKEN = re.compile(TOKEN_PREFIX + r"([0-9a-f]{64})_(.+)_([0-9a-f]{8})")


@dataclass(frozen=True)
class Connection:
    """The coordinators, separated by commas, the secret of the token, and the authorities to trust.
    An empty member was not given."""

    server: str = ""
    token: str = field(default="", repr=False)
    ca_file: str = ""
    ca_fingerprint: str = ""

    @property
    def urls(self) -> list[str]:
        return [url.strip().rstrip("/") for url in self.server.split(",")]

    def trust(self) -> ssl.SSLContext:
        """Returns a TLS context that trusts only the authority with the fingerprint or, without
        one, the system's authorities and those in `ca_file`."""
        if self.ca_fingerprint:
            return trusting_only(self.ca_fingerprint)
        context = ssl.create_default_context()
        if self.ca_file:
            context.load_verify_locations(self.ca_file)
        return context

    def completed_by(self, other: Connection) -> Connection:
        """Returns this connection, with what it lacks taken from `other`."""
        return replace(other, **{name: value for name, value in vars(self).items() if value})


def find_connection(
    server: str | None = None,
    token: str | None = None,
    ca_file: str | None = None,
    ca_fingerprint: str | None = None,
) -> Connection:
    """Completes the arguments from the environment, then from `vcp login`, and then from a vcpd on
    this machine. The login applies only if no token was given, and only to its own server."""
    found = Connection(
        server=server or os.environ.get("VCP_SERVER", ""),
        ca_file=ca_file or expand_home(os.environ.get("VCP_CA_FILE", "")),
        ca_fingerprint=_fingerprint(ca_fingerprint or os.environ.get("VCP_CA_FINGERPRINT")),
    )
    given = token or _token_in_environment()
    if given is not None:
        found = found.completed_by(parse_token(given))
    elif (login := _read_login()) and (not found.server or _places(found) <= _places(login)):
        found = found.completed_by(login)
    if not found.server:
        found = found.completed_by(_local_admin(is_needed=given is None))
        scheme = "https" if found.ca_fingerprint else "http"
        found = replace(found, server=f"{scheme}://{LOCAL_ADDRESS}")
    for url in found.urls:
        if not url.startswith(("http://", "https://")):
            raise ValueError(f"{found.server}: the URL must begin with http:// or https://")
        if found.ca_fingerprint and url.startswith("http://"):
            raise ValueError(
                f"{url} is not encrypted, so it cannot be checked against the fingerprint of the "
                "mesh's authority; use https://"
            )
    return found


def parse_token(text: str) -> Connection:
    """Returns a token's secret, and the fingerprint if it carries one. The format is described in
    include/vcp/client/token.hpp."""
    text = text.strip()
    if not text.startswith(TOKEN_PREFIX):
        return Connection(token=text)
    parts = TOKEN.fullmatch(text)
    if parts and sha256(text.rpartition("_")[0].encode()).hexdigest().startswith(parts[3]):
        return Connection(token=parts[2], ca_fingerprint=f"sha256:{parts[1]}")
    raise ValueError(
        "the token is cut off or damaged; copy it again, all of it and without line breaks"
    )


def token_text(secret: str, ca_fingerprint: str) -> str:
    """Returns a token that carries the fingerprint, if there is one."""
    if not ca_fingerprint:
        return secret
    text = f"{TOKEN_PREFIX}{ca_fingerprint.removeprefix('sha256:')}_{secret}"
    return f"{text}_{sha256(text.encode()).hexdigest()[:8]}"


def expand_home(path: str) -> str:
    """Finds the home directory in a path from the environment, by the same rule as `vcp`, which is
    described in include/vcp/config/paths.hpp."""
    if os.path.lexists(path):
        return path
    return os.path.expanduser(re.sub(r"^\$(HOME|\{HOME\})(?=/|$)", "~", path))


def _fingerprint(text: str | None) -> str:
    text = (text or "").strip().lower()
    if text and not re.fullmatch("sha256:[0-9a-f]{64}", text):
        raise ValueError(
            "ca_fingerprint: a fingerprint is sha256: and 64 hexadecimal digits; copy all of it "
            "from the coordinator's log"
        )
    return text


def _places(connection: Connection) -> set[httpx.URL]:
    """Returns the URLs in a form that can be compared, without default ports."""
    return {httpx.URL(url) for url in connection.urls}


def _token_in_environment() -> str | None:
    if file := os.environ.get("VCP_TOKEN_FILE"):
        return _text(Path(expand_home(file)))
    return os.environ.get("VCP_TOKEN") or None


def _text(file: Path) -> str:
    """Reads a small text file, accepting the UTF-16 and byte order marks that Windows writes."""
    content = file.read_bytes()
    return content.decode("utf-16" if content[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig")


def _local_admin(*, is_needed: bool) -> Connection:
    """Returns the administrator's token of a vcpd in this directory, or of the installed vcpd.
    Unless the token itself is needed, returns only the fingerprint that it carries."""
    for directory in ("vcp-data", "/var/lib/vcpd"):
        file = Path(directory, "admin.token")
        if os.access(file, os.R_OK):
            admin = parse_token(_text(file))
            return admin if is_needed else replace(admin, token="")
    return Connection()


def _read_login() -> Connection | None:
    """Returns what `vcp login` remembered."""
    directory = os.environ.get("XDG_CONFIG_HOME") or os.path.expanduser("~/.config")
    file = os.environ.get("VCP_LOGIN_FILE") or os.path.join(directory, "ambient-vcp", "login.json")
    file = expand_home(file)
    if not os.path.exists(file):
        return None
    try:
        members = json.loads(_text(Path(file)))
        if not isinstance(members, dict) or not members.get("server"):
            raise ValueError("it names no server")
        login = Connection(**{name: str(members.get(name, "")) for name in vars(Connection())})
        return replace(login, ca_fingerprint=_fingerprint(login.ca_fingerprint))
    except ValueError as error:
        advice = "run vcp login again, or vcp logout"
        raise ValueError(f"{file} is damaged: {error}; {advice}") from None

# SPDX-License-Identifier: Apache-2.0
"""`vcp login`: what it remembers for vcp and Python, and where the remembered token may go."""

import json
import os
import pty
import subprocess
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

import ambient_vcp
from ambient_vcp.net.connection import Connection, find_connection
from harness.authority import carrying, fingerprint_of, with_auto_tls
from harness.programs import Daemon, Programs

Vcp = Callable[..., subprocess.CompletedProcess[bytes]]


@pytest.fixture(scope="module")
def server(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Daemon]:
    daemon = with_auto_tls(partial(Daemon, programs, tmp_path_factory.mktemp("vcpd"))).start()
    yield daemon
    programs.end(daemon)


@pytest.fixture
def login_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The default place of the login, in a configuration directory of the test's own."""
    for name in [name for name in os.environ if name.startswith("VCP_") and "FINDINGS" not in name]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    return tmp_path / "config/ambient-vcp/login.json"


@pytest.fixture
def vcp(programs: Programs, login_file: Path) -> Vcp:
    def run(*arguments: object, stdin: str = "", **variables: str) -> Any:
        variables["VCP_LOGIN_FILE"] = ""
        return programs.run("vcp", *arguments, stdin=stdin.encode(), env=variables)

    return run


@pytest.fixture
def token(server: Daemon) -> str:
    return carrying(fingerprint_of(server), server.token("submitter", "alice"))


@pytest.fixture
def logged_in(vcp: Vcp, server: Daemon, token: str) -> None:
    done = vcp("login", server.url, stdin=token + "\n")
    assert done.stdout.decode() == f"logged in to {server.url} as alice (submitter)\n", done.stderr


@pytest.mark.usefixtures("logged_in")
def test_vcp_and_python_use_the_login(vcp: Vcp, server: Daemon, login_file: Path) -> None:
    assert login_file.stat().st_mode & 0o777 == 0o600
    assert vcp("tasks", "list").returncode == 0
    assert vcp("--server", server.url + "/", "tasks", "list").returncode == 0
    for url in (None, server.url + "/"):
        with ambient_vcp.Mesh(url) as mesh:
            assert mesh.request("GET", "/whoami").json()["owner"] == "alice"


@pytest.mark.usefixtures("logged_in")
def test_the_login_is_shown_without_its_token_and_forgotten(
    vcp: Vcp, server: Daemon, login_file: Path
) -> None:
    shown = vcp("login", "--show").stdout.decode()
    assert server.url in shown and fingerprint_of(server) in shown and str(login_file) in shown
    assert server.token("submitter", "alice") not in shown
    assert vcp("logout").returncode == 0 and not login_file.exists()
    assert b"no login is remembered" in vcp("login", "--show").stderr
    assert vcp("logout").returncode == 0


@pytest.mark.usefixtures("logged_in")
def test_the_token_goes_to_no_other_server(vcp: Vcp, server: Daemon) -> None:
    trust = ["--ca-file", server.ca_file]
    alias = server.url.replace("127.0.0.1", "localhost")
    for other in (alias, f"{server.url},{alias}"):
        assert b"a bearer token is required" in vcp("--server", other, *trust, "tasks").stderr
        assert find_connection(other) == Connection(other)
    assert find_connection(server.url.replace("https", "http")).token == ""


@pytest.mark.usefixtures("login_file")
@pytest.mark.parametrize("given", [None, "vcp_wrong"])
def test_python_says_how_to_give_a_missing_token(server: Daemon, given: str | None) -> None:
    mesh = ambient_vcp.Mesh(server.url, given, ca_file=str(server.ca_file))
    with mesh, pytest.raises(ambient_vcp.ApiError) as refusal:
        mesh.request("GET", "/whoami")
    assert ("set VCP_TOKEN" in str(refusal.value)) == (given is None)


@pytest.mark.usefixtures("logged_in")
def test_a_given_token_takes_precedence(vcp: Vcp, server: Daemon) -> None:
    for_administrators = ("tokens", "create", "--role", "admin")
    assert vcp(*for_administrators).returncode == 1
    done = vcp(*for_administrators, VCP_SERVER=server.url, VCP_TOKEN=server.admin_token)
    assert done.returncode == 0, done
    found = find_connection(token="vcp_other")
    assert (found.token, found.server.partition("://")[2]) == ("vcp_other", "127.0.0.1:8080")


@pytest.mark.address("198.51.100.77")
def test_a_given_token_goes_to_the_default_server_as_before(
    vcp: Vcp, start_daemon: Callable[..., Daemon], make_daemon: Callable[..., Daemon]
) -> None:
    """The marker puts this test into a network namespace, where the default port is its own."""
    remembered, local = start_daemon(), make_daemon()
    local.port = 8080
    assert vcp("login", remembered.url, "--token-file", remembered.token_file()).returncode == 0
    assert vcp("tokens", "list", VCP_TOKEN=local.start().admin_token).returncode == 0


@pytest.mark.address("198.51.100.77")
def test_the_token_of_a_coordinator_without_tls_is_found_in_its_folder(
    programs: Programs, make_daemon: Callable[..., Daemon], tmp_path: Path
) -> None:
    local = make_daemon(data_dir=tmp_path / "vcp-data")
    local.port = 8080
    local.start()
    assert programs.run("vcp", "tokens", "list", cwd=tmp_path).returncode == 0
    # A server that is named may be anybody's.
    assert programs.run("vcp", "--server", local.url, "tokens", cwd=tmp_path).returncode == 1


def test_a_certificate_file_is_remembered(
    vcp: Vcp, server: Daemon, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.chdir(server.data_dir)
    done = vcp("login", server.url, "--ca-file", "authority.pem", VCP_TOKEN=server.token("reader"))
    assert b"VCP_TOKEN is set, and takes precedence" in done.stderr
    monkeypatch.chdir(tmp_path)
    assert vcp("nodes").returncode == 0
    with ambient_vcp.Mesh() as mesh:
        assert mesh.request("GET", "/whoami").json()["role"] == "reader"


@pytest.mark.usefixtures("logged_in")
def test_a_failed_login_keeps_the_last_one(
    vcp: Vcp, server: Daemon, token: str, login_file: Path
) -> None:
    before = login_file.read_bytes()
    for typed, message in [
        ("", b"no token was given"),
        (token[:-10], b"the token is cut off"),
        (carrying(fingerprint_of(server), "vcp_unknown"), b"invalid or expired token"),
        (carrying("ab" * 32, server.token("reader")), b"not from the authority"),
    ]:
        done = vcp("login", server.url, stdin=typed)
        assert (done.returncode, message in done.stderr) == (1, True), done.stderr
    assert login_file.read_bytes() == before


@pytest.mark.parametrize("text", ["{", "[]", json.dumps({"token": "vcp_1f"})])
def test_a_damaged_login_is_named(vcp: Vcp, server: Daemon, login_file: Path, text: str) -> None:
    login_file.parent.mkdir(parents=True)
    login_file.write_text(text)
    assert f"{login_file} is damaged" in vcp("--server", server.url, "tasks").stderr.decode()
    with pytest.raises(ValueError, match=r"is damaged: .*run vcp login again"):
        ambient_vcp.Mesh(server.url)
    assert vcp("--server", server.url, "--token-file", server.token_file(), "tasks").returncode == 0


def test_a_login_that_cannot_be_written_names_the_remedy(
    vcp: Vcp, server: Daemon, token: str, login_file: Path
) -> None:
    login_file.parent.parent.mkdir()
    login_file.parent.write_text("a file in place of the folder")
    done = vcp("login", server.url, VCP_TOKEN=token)
    assert done.returncode != 0 and b"VCP_LOGIN_FILE can name another file" in done.stderr


def test_a_terminal_does_not_show_the_token(
    programs: Programs, server: Daemon, token: str, login_file: Path
) -> None:
    keyboard, terminal = pty.openpty()
    command = [programs.path("vcp"), "login", server.url]
    environment = programs.environment({"VCP_LOGIN_FILE": str(login_file)})
    with subprocess.Popen(
        command, stdin=terminal, stdout=terminal, stderr=subprocess.PIPE, env=environment
    ) as process:
        assert process.stderr is not None and process.stderr.read(7) == b"Token: "
        os.write(keyboard, token.encode() + b"\n")
        assert process.wait(60) == 0
    assert os.read(keyboard, 4096).startswith(b"logged in to ")
    os.close(keyboard)
    os.close(terminal)

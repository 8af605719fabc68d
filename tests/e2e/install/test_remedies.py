# SPDX-License-Identifier: Apache-2.0
"""The errors that people meet on their first start say what to do about them."""

import os
import subprocess
from pathlib import Path

import pytest

from harness.expect import problem
from harness.programs import Daemon, Programs

NOBODY = 65534


def refusal(programs: Programs, name: str, *arguments: object) -> str:
    done = programs.run(name, *arguments, timeout=60)
    assert done.returncode == 1, done.stderr
    return str(done.stderr.decode())


def test_a_request_without_a_token_is_told_where_to_get_one(server: Daemon) -> None:
    detail = problem(server.anonymous.get("tasks"), 401)["detail"]
    assert "admin.token" in detail and "vcp tokens create" in detail


def test_a_node_without_a_token_is_told_where_to_get_one(
    programs: Programs, server: Daemon, tmp_path: Path
) -> None:
    node = ["vcp-node", "--coordinator", server.url, "--data-dir", tmp_path / "node"]
    assert "vcp tokens create --role join" in refusal(programs, *node)
    assert "Save a token there" in refusal(programs, *node, "--token-file", tmp_path / "missing")


def test_a_load_test_without_a_token_is_told_the_flags(programs: Programs, server: Daemon) -> None:
    done = programs.run("vcp-load", "steady", "--server", server.url, timeout=60)
    assert done.returncode != 0 and b"--token-file, or use --login" in done.stderr


def test_a_busy_port_is_told_apart_from_other_errors(
    programs: Programs, server: Daemon, tmp_path: Path
) -> None:
    said = refusal(
        programs, "vcpd", "--data-dir", tmp_path / "data", "--listen", f"127.0.0.1:{server.port}"
    )
    assert "ss -ltnp" in said and "--listen" in said


@pytest.fixture(params=["vcpd", "vcp-node"])
def daemon(request: pytest.FixtureRequest, server: Daemon) -> list[str]:
    """The name of a daemon, and the flags that it needs apart from its data directory."""
    if request.param == "vcpd":
        return ["vcpd", "--listen", "127.0.0.1:0"]
    return ["vcp-node", "--coordinator", server.url]


@pytest.mark.parametrize("directory", [".", "new/data"])
def test_a_read_only_volume_is_named(
    programs: Programs, daemon: list[str], tmp_path: Path, directory: str
) -> None:
    mount = ["mount", "-o", "bind,ro", tmp_path, tmp_path]
    if subprocess.run(mount, capture_output=True, check=False).returncode:
        pytest.skip("no namespaces")
    try:
        said = refusal(programs, *daemon, "--data-dir", tmp_path / directory)
    finally:
        subprocess.run(["umount", "-l", tmp_path], check=False)
    assert "Mount a writable volume there, or choose another directory with --data-dir" in said


@pytest.mark.parametrize(
    "directory, command", [(".", "chmod u+rwx"), ("new/data", "sudo install -d -o")]
)
def test_a_folder_without_write_permission_gets_a_command(
    programs: Programs, daemon: list[str], tmp_path: Path, directory: str, command: str
) -> None:
    user = os.geteuid() or NOBODY  # Root may write anywhere.
    try:
        os.chown(tmp_path, user, -1)
    except OSError:  # This is the root of a user namespace that has no other users.
        pytest.skip("no root")
    tmp_path.chmod(0o500)
    with Path(programs.path(daemon[0])).open("rb") as program:
        done = subprocess.run(
            [f"/proc/self/fd/{program.fileno()}", *daemon[1:], "--data-dir", directory],
            pass_fds=[program.fileno()],
            user=user,
            cwd=tmp_path,
            env=programs.environment({"HOME": "/"}),
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
    assert done.returncode == 1 and command in done.stderr, done.stderr

# SPDX-License-Identifier: Apache-2.0
"""The daemons say when a setting in their file has no effect: at the start, and on a reload."""

import os
import signal
from pathlib import Path
from typing import Any

import pytest

from harness.programs import Daemon
from harness.wait import eventually

FIRST = "retain_ended_days = 0\n"


@pytest.fixture
def file(tmp_path: Path) -> Path:
    (tmp_path / "s.toml").write_text(FIRST)
    return tmp_path / "s.toml"


@pytest.fixture
def daemon(start_daemon: Any, file: Path) -> Any:
    return start_daemon(args=["--config", file])


def reload(daemon: Daemon) -> str:
    """Returns what a reload logs. The line about the certificate comes last."""
    before = len(daemon.stderr())
    daemon.signal(signal.SIGHUP)
    endings = (b"certificate to reload", b"certificate was reloaded")
    eventually(lambda: any(end in daemon.stderr()[before:] for end in endings), "the reload")
    assert daemon.is_ready()
    return str(daemon.stderr()[before:].decode())


def test_changes_are_named_until_the_restart(daemon: Daemon, file: Path) -> None:
    file.write_text('owners = ["secret:weight=2"]\nlisten = "127.0.0.1:1"\n[max]\nblob_mb = 5\n')
    for _ in range(2):
        said = reload(daemon)
        assert "need a restart: max_blob_mb, owners, retain_ended_days\n" in said
        assert "overrides them: listen\n" in said and "secret" not in said
    assert "changed settings" not in reload(daemon.restart())


def test_writing_a_default_is_no_change(daemon: Daemon, file: Path) -> None:
    file.write_text(FIRST + 'owner_weight = 1.0\nauto_tls = false\nowners = []\nlog_level = "info"')
    assert "gives the settings that are in use" in reload(daemon)


def test_every_invalid_setting_is_named(daemon: Daemon, file: Path) -> None:
    file.write_text(FIRST + "colour = 1\nlease_ttl_ms = 1\nmax_blob_mb = 5\n")
    said = reload(daemon)
    assert f"invalid setting: {file}:2: colour: is not a setting" in said
    assert f"invalid setting: {file}:3: lease_ttl_ms" in said
    assert "need a restart: max_blob_mb\n" in said

    file.write_text(FIRST + 'owners = ["a:b"]\nwitnesses = ["c"]\n')
    said = reload(daemon)
    assert "invalid setting: owners" in said and "invalid setting: witnesses" in said


def test_a_file_that_cannot_be_read_stops_nothing(daemon: Daemon, file: Path) -> None:
    file.write_text("store = postgresql://me:secret@127.0.0.1/mesh\n")
    said = reload(daemon)
    assert f"{file}:1: is not valid TOML" in said
    assert "secret" not in said and "restart" not in said
    file.unlink()
    assert "No such file" in reload(daemon)
    os.mkfifo(file)
    assert "not a regular file" in reload(daemon)


@pytest.mark.parametrize("command", [("vcpd", "--check-config"), ("vcp-node", "check")])
def test_an_overridden_data_dir_warns(programs: Any, file: Path, command: tuple[str, str]) -> None:
    def warns(*flags: object, **env: str) -> bool:
        ran = programs.run(*command, "--config", file, *flags, env=env)
        assert ran.returncode == 0, ran.stderr
        return f"data_dir: '{written}' in the settings file is ignored" in ran.stderr.decode()

    written, other = file.with_name("written"), file.with_name("other")
    file.write_text(f'data_dir = "{written}"\n')
    assert warns("--data-dir", other) and warns(VCP_DATA_DIR=str(other))
    assert not warns() and not warns("--data-dir", f"{written}/")
    written.mkdir()
    other.symlink_to(written)
    assert not warns("--data-dir", other)

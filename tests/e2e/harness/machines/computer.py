# SPDX-License-Identifier: Apache-2.0
"""A machine without systemd on which a test pastes an invitation."""

import os
import shutil
import subprocess
import tomllib
from pathlib import Path
from typing import Any

import pytest

from harness.expect import ok
from harness.programs import Daemon, Programs
from harness.wait import eventually

TIMEOUT_SEC = 120
ENV = "/usr/bin/env --default-signal=HUP"  # The tests themselves may run under nohup.
SCRIPT_TOOLS = ["sh", "sha256sum", "uname", "mktemp", "chmod", "rm", "sleep"]


class Computer:
    """The invited machine: a home directory, and a PATH with only what the script needs."""

    def __init__(self, programs: Programs, folder: Path, name: str) -> None:
        self.programs = programs
        self.name = name
        self.home = folder / "the home"
        self.tools = folder / "bin"
        self.log = folder / "log"
        self.home.mkdir()
        self.tools.mkdir()
        for tool in [*SCRIPT_TOOLS, "curl"]:
            self.add_tool(tool)
        kept = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
        self.variables = {**kept, "HOME": str(self.home), "PATH": str(self.tools)}
        self.shell = ["/bin/sh", "-c"]
        self.node: subprocess.Popen[bytes] | None = None

    def prepare(self, commands: str) -> None:
        """Runs all later lines in their own namespaces, after these commands."""
        unshare = [shutil.which("unshare"), "--map-root-user", "--mount", "--uts"]
        if subprocess.run([*unshare, "true"], check=False).returncode != 0:
            pytest.skip("no namespaces")
        script = f'(PATH=/usr/bin:/bin; {commands}); exec /bin/sh -c "$0"'
        self.shell = [*unshare, "/bin/sh", "-ec", script]

    def become(self, host: str, card: int | None) -> None:
        """Keeps the disk, but changes the host name and the network card."""
        commands = f"hostname {host}; mount -t tmpfs none /sys/class/net; cd /sys/class/net"
        if card is not None:
            commands += "; mkdir -p eth0/device; echo 0 >eth0/addr_assign_type"
            commands += f"; echo 00:00:5e:00:53:{card:02x} >eth0/address"
        self.prepare(commands)

    def add_tool(self, name: str) -> None:
        (self.tools / name).symlink_to(shutil.which(name))

    def start(self, line: str, daemon: Daemon, gives_name: bool = True) -> None:
        """Pastes a line, and waits until the node is online."""
        flags = f"--node-id {self.name}" if gives_name else ""
        with self.log.open("wb") as log:
            # With `env`, the process that is started is the one that becomes the node.
            command = [*self.shell, f"exec {ENV} {line} {flags}"]
            self.node = subprocess.Popen(command, env=self.variables, stdout=log, stderr=log)

        def is_online() -> bool:
            assert self.node.poll() is None, self.log.read_text()
            return "registered as" in self.log.read_text()

        eventually(is_online, f"{self.name} is online", TIMEOUT_SEC)
        assert ok(daemon.admin.get(f"nodes/{self.name}"))["status"] == "online"

    def stop(self) -> None:
        if self.node is not None:
            self.node.terminate()
            self.node.wait(TIMEOUT_SEC)

    def run(self, line: str, status: int = 0) -> str:
        done = subprocess.run(
            [*self.shell, line],
            env=self.variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=TIMEOUT_SEC,
            check=False,
        )
        assert done.returncode == status, done.stdout.decode()
        return done.stdout.decode()

    def refusal(self, line: str) -> str:
        """Pastes a line that must fail and leave nothing behind, and returns what it printed."""
        printed = self.run(line, 1)
        assert self.files() == []
        return printed

    def hint(self, label: str) -> str:
        """Returns a command that the node printed when it joined."""
        return self.log.read_text().partition(f"{label}:")[2].splitlines()[0].strip()

    def files(self) -> list[Path]:
        return [path for path in self.home.rglob("*") if not path.is_dir()]

    def token(self) -> str:
        [file] = self.home.rglob("node.token")
        return file.read_text().strip()

    def settings(self) -> dict[str, Any]:
        [file] = self.home.rglob("vcp-node.toml")
        return tomllib.loads(file.read_text())

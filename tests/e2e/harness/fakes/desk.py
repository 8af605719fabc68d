# SPDX-License-Identifier: Apache-2.0
"""A user who runs vcp in one folder, and follows its advice."""

import re
from pathlib import Path
from typing import Any

from ..programs import Process


class Desk:
    def __init__(self, daemon: Any, folder: Path) -> None:
        self.daemon, self.folder, self.url = daemon, folder, daemon.url

    def _connection(self) -> list[object]:
        return ["--server", self.url, "--token-file", self.daemon.token_file()]

    def run(self, *arguments: object, status: int = 0) -> tuple[str, str]:
        """Runs vcp, checks its exit status, and returns both of its streams."""
        # Some commands wait for thousands of runs, which takes minutes on a busy machine.
        done = self.daemon.programs.run("vcp", *self._connection(), *arguments, cwd=self.folder,
                                        timeout=300)
        assert done.returncode == status, done.stderr.decode()
        return done.stdout.decode(), done.stderr.decode()

    def start(self, *arguments: object) -> Process:
        """Starts a command that waits. It gives up by itself if the test does not let it end."""
        process = Process(self.daemon.programs, "vcp", self.folder / "background")
        process.launch([*self._connection(), *arguments, "--timeout", "2m"])
        return process

    def write(self, name: str, text: str) -> Path:
        (self.folder / name).write_text(text)
        return self.folder / name

    def sweep_file(self, program: str, settings: str) -> Path:
        self.write("p.wat", program)
        return self.write("s.toml", f'program = "p.wat"\n{settings}')

    def sweep(self, program: str, settings: str) -> str:
        """Submits a sweep, and returns its id."""
        file = self.sweep_file(program, settings)
        return self.run("sets", "submit", file, "--no-wait")[0].strip()

    def submit(self, program: str, *flags: object) -> str:
        return self.run("submit", self.write("p.wat", program), "--no-wait", *flags)[0].strip()


def advised(messages: str) -> list[list[str]]:
    """Returns the arguments of each command that the messages name."""
    return [command.split() for command in re.findall(r"`vcp ([^`]*)`", messages)]


def only_warning(messages: str) -> str:
    warnings = [line for line in messages.splitlines() if line.startswith("vcp: warning:")]
    assert len(warnings) == 1, messages
    return warnings[0]

# SPDX-License-Identifier: Apache-2.0
"""A user's shell in a working folder, with vcp on its path."""

import os
import subprocess
from pathlib import Path
from typing import Any

NOT_DELIVERED = 125


class Shell:
    def __init__(self, daemon: Any, home: Path, owner: str = "default") -> None:
        self.folder = home / "work"
        self.folder.mkdir(parents=True)
        self.client = daemon.submitter(owner)
        self.env: dict[str, str] = daemon.programs.environment({
            "PATH": f"{home / 'bin'}:{daemon.programs.bin_dir}:{os.environ['PATH']}",
            "VCP_SERVER": daemon.url,
            "VCP_TOKEN": daemon.token("submitter", owner),
            "XDG_CACHE_HOME": str(home / "cache"),
            "XDG_STATE_HOME": str(home / "state"),
        })

    def start(self, script: str, stdin: int = subprocess.DEVNULL) -> subprocess.Popen[str]:
        return subprocess.Popen(["bash", "-ec", script], cwd=self.folder, env=self.env, text=True,
                                stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run(self, script: str, code: int = 0, stdin: int = subprocess.DEVNULL) -> tuple[str, str]:
        """Checks the script's exit code, and returns its output and its errors."""
        return finish(self.start(script, stdin), code)

    def refusal(self, script: str) -> str:
        """Checks that nothing is delivered, and returns the message."""
        before = self.files()
        output, errors = self.run(script, NOT_DELIVERED)
        assert (output, self.files()) == ("", before)
        return errors

    def files(self) -> dict[str, bytes | None]:
        """Returns all that is in the working folder. Only regular files have a content."""
        return {str(path.relative_to(self.folder)): path.read_bytes() if path.is_file() else None
                for path in self.folder.rglob("*")}

    def tasks(self, query: str = "") -> list[dict[str, Any]]:
        return list(self.client.get(f"tasks?limit=1000{query}").json()["items"])


def finish(process: subprocess.Popen[str], code: int = 0) -> tuple[str, str]:
    try:
        output, errors = process.communicate(timeout=900)
    finally:
        process.kill()
    assert process.returncode == code, f"exit code {process.returncode}: {errors}"
    return output, errors

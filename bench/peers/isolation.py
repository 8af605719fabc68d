# SPDX-License-Identifier: Apache-2.0
"""Runs a measurement in namespaces where it reaches only loopback and leaves no process behind."""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

LIMIT_SECONDS = 900
UNSHARE = "unshare --map-root-user --net --uts --pid --fork --kill-child --mount-proc".split()
# Peers connect to their own host's name, so that name must lead to loopback.
SET_UP = ["sh", "-c", 'ip link set lo up && hostname localhost && exec "$@"', "sh"]
REPORT = "report.json"


def run(engine: str) -> Any:
    """Runs this script again with `--inside ENGINE` and an empty home, and returns its report."""
    with tempfile.TemporaryDirectory() as home:
        command = [*UNSHARE, *SET_UP, sys.executable, *sys.argv, "--inside", engine]
        environment = {"HOME": home, "TMPDIR": home, "PATH": f"{os.environ['PATH']}:/usr/sbin"}
        done = subprocess.run(
            command, env=environment, capture_output=True, text=True, timeout=LIMIT_SECONDS
        )
        if done.returncode != 0:
            sys.exit(f"{engine} did not run as expected:\n{done.stdout}{done.stderr}")
        return json.loads(Path(home, REPORT).read_text())


def report(figures: object) -> None:
    """Passes the figures from inside the namespaces to the caller of `run`."""
    (Path.home() / REPORT).write_text(json.dumps(figures))

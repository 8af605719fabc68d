# SPDX-License-Identifier: Apache-2.0
"""Nodes as a batch system starts them."""

import re
from pathlib import Path

from harness.expect import ok
from harness.programs import Daemon, Process
from harness.wait import eventually


def launch_ephemeral(
    daemon: Daemon,
    folder: Path,
    *args: object,
    env: dict[str, str] | None = None,
    url: str | None = None,
) -> Process:
    """Starts an ephemeral node whose temporary directory is `tmp` beside `folder`."""
    token = ok(daemon.admin.post("tokens", json={"role": "join", "ephemeral": True}), 201)["token"]
    variables = {"TMPDIR": str(folder.parent / "tmp"), **(env or {})}
    node = Process(daemon.programs, "vcp-node", folder, variables)
    mesh = ["--coordinator", url or daemon.url, "--token-file", daemon.token_file(token)]
    node.launch(["--ephemeral", *mesh, *args])
    return node


def name_of(node: Process, registration: int = 0) -> str:
    """Waits for that registration of the node, and returns the name that it got."""

    def names() -> list[str]:
        is_running = node.running()
        found = re.findall(r"registered as (\S+)", node.log())[registration:]
        assert found or is_running, node.log()
        return found

    return eventually(names, "the node registered", 60)[0]

# SPDX-License-Identifier: Apache-2.0
"""A recorded run, and played nodes that repeat it."""

from collections.abc import Iterator
from typing import Any

import pytest

from harness.programs import Daemon, NodeAgent
from harness.stretches.played import Mesh, Recording
from harness.stretches.program import program


@pytest.fixture(scope="session")
def recording(programs: Any, tmp_path_factory: pytest.TempPathFactory) -> Recording:
    """A run that passes 10 checkpoints. Each of its states takes a little more than 256 KiB."""
    folder = tmp_path_factory.mktemp("recording")
    daemon = Daemon(programs, folder / "vcpd").start()

    def start_node(url: str) -> Any:
        return NodeAgent(programs, folder / "node", daemon, url=url).start()

    recorded = Recording.of(daemon, start_node, program(10, pages=4))
    programs.end(daemon)
    assert len(recorded.checkpoints) == 10
    return recorded


@pytest.fixture
def mesh(server: Any, recording: Recording, names: Any) -> Iterator[Mesh]:
    """An owner and a group of nodes of the test's own, on the shared server."""
    made = Mesh(server, recording, names("group"))
    yield made
    for player in made.players:
        server.admin.delete(f"nodes/{player.node_id}")

# SPDX-License-Identifier: Apache-2.0
"""Each rule that `vcp` and the Python package both implement has one table of cases in this folder.
The fixture `either` runs a test with each client, in an empty folder."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from both_clients import Client

from ambient_vcp import Mesh
from harness.programs import Daemon


@pytest.fixture(scope="module")
def mesh(server: Daemon, real_node: object) -> Iterator[Mesh]:
    with Mesh(server.url, server.admin_token, ca_file=server.ca_file) as mesh:
        yield mesh


@pytest.fixture(params=["vcp", "python"])
def either(request: pytest.FixtureRequest, vcp: Any, mesh: Mesh, tmp_path: Path,
           monkeypatch: pytest.MonkeyPatch) -> Client:
    monkeypatch.chdir(tmp_path)
    return Client(request.param, vcp, mesh)

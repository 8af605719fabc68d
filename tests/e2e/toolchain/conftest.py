# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the tests of vcp-build."""

import os
from pathlib import Path
from typing import Any

import pytest

from harness.tools.packages import succeed
from toolchain.building import VCP_BUILD


@pytest.fixture
def terminal(programs: Any, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    succeed(VCP_BUILD, "true", timeout=3600)  # The first use builds the libraries.
    monkeypatch.setenv("PATH", str(programs.bin_dir), prepend=os.pathsep)
    monkeypatch.chdir(tmp_path)

# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the tests of vcp-build."""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from harness.tools.packages import succeed
from toolchain.building import VCP_BUILD, reference_compilers


@pytest.fixture(scope="session", autouse=True)
def _native_compilers() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        for name, value in reference_compilers().items():
            patch.setenv(name, value)
        yield


@pytest.fixture
def terminal(programs: Any, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    succeed(VCP_BUILD, "true", timeout=3600)  # The first use builds the libraries.
    monkeypatch.setenv("PATH", str(programs.bin_dir), prepend=os.pathsep)
    monkeypatch.chdir(tmp_path)

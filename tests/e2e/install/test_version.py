# SPDX-License-Identifier: Apache-2.0
"""The programs, the Python package and the Debian packages have the same version.

test_wheel.py checks the version of packages that were built and installed.
"""

import tomllib
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
PACKAGE = ROOT / "clients" / "python"


@pytest.fixture
def version():
    return tomllib.loads((PACKAGE / "pyproject.toml").read_text())["project"]["version"]


@pytest.mark.parametrize("program", ["vcpd", "vcp-node", "vcp", "vcp-load"])
def test_a_program_has_the_version_of_the_package(programs, program, version):
    assert version in programs.run(program, "--version").stdout.decode().split()


def test_the_newest_entry_of_the_changelog_has_it(version):
    changelog = (ROOT / "deploy" / "debian" / "changelog").read_text()
    assert changelog.startswith(f"ambient-vcp ({version}) ")

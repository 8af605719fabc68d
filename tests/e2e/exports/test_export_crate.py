# SPDX-License-Identifier: Apache-2.0
"""The `rocrate` package opens an exported folder."""

import sys
from pathlib import Path

import pytest

from exports.folders import export, pipeline
from harness.programs import Daemon
from harness.tools.packages import CACHE, installed, succeed

PACKAGES = ["rocrate==0.17.0"]
READER = """
import sys
from rocrate.rocrate import ROCrate
crate = ROCrate(sys.argv[1])
assert crate.datePublished and all(part.source.exists() for part in crate.data_entities)
for action in crate.get_by_type("CreateAction"):
    print(action["name"], action["instrument"].source.read_bytes()[1:4].decode())
"""


@pytest.mark.usefixtures("real_node")
def test_rocrate_finds_the_stages_and_their_programs(server: Daemon, tmp_path: Path) -> None:
    place = CACHE / "rocrate"
    installed(
        place,
        PACKAGES,
        [sys.executable, "-m", "venv", "venv"],
        [place / "venv/bin/pip", "install", "--quiet", "--no-compile", *PACKAGES],
    )
    export(server, tmp_path, pipeline(server))
    found = succeed(place / "venv/bin/python", "-c", READER, tmp_path).splitlines()
    assert sorted(found) == ["fit: 2 tasks asm", "merge: 1 task asm", "split: 1 task asm"]

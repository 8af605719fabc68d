# SPDX-License-Identifier: Apache-2.0
"""Runs the preview 1 programs of WebAssembly/wasi-testsuite in a browser and on a node, and
moves Python between the two.

The step `browsers` runs this file, with a checkout of the suite in VCP_WASI_SUITE.
"""

import json
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from harness.stretches.beside_tab import node_beside_tab
from harness.tools.interpreters import python_interpreter
from harness.tools.pair import Pair, file
from harness.tools.tab import Tab, open_tab

PROGRAMS = sorted(Path(os.environ["VCP_WASI_SUITE"]).glob("tests/*/testsuite/wasm32-wasip1/*.wasm"))


@pytest.fixture(scope="module")
def tab(programs: Any) -> Iterator[Tab]:
    with open_tab(programs.bin_dir) as opened:
        yield opened


def test_the_checkout_has_all_programs() -> None:
    assert len(PROGRAMS) >= 72


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("program", PROGRAMS, ids=lambda program: program.stem)
def test_the_program_passes_with_a_nodes_gas(tab: Tab, client: Any, program: Path) -> None:
    description = program.with_suffix(".json")
    expected = json.loads(description.read_text()) if description.exists() else {}
    root = program.parent / expected.get("root", "")
    paths = [path for path in root.rglob("*") if path.is_file()] if "root" in expected else []
    exit_code = expected.get("exit_code", 0)
    outcome = Pair(tab, client).agree(
        program.read_bytes(),
        "exit_code" if exit_code else "ok",
        argv=expected.get("args", []),
        env=expected.get("env", {}),
        files=[file(str(path.relative_to(root)), path.read_bytes()) for path in paths],
        limits={"scratch_bytes": 1 << 20},
    )
    assert outcome["exitCode"] == exit_code
    if "stdout" in expected:
        assert outcome["output"].decode() == expected["stdout"]


SCRIPT = """
import json, random, time
with open("/out/values", "w") as values:
    for step in range(300):
        json.dump(sorted(random.gauss(0, step) for _ in range(50)), values)
print(time.time_ns(), random.random())
"""


def test_python_moves_between_a_node_and_a_tab(programs: Any, tmp_path: Path) -> None:
    with node_beside_tab(programs, tmp_path) as (turns, _):
        result = turns.check(python_interpreter().read_bytes(), argv=["-c", SCRIPT])
    assert [each["path"] for each in result["files"]] == ["values"]

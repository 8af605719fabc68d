# SPDX-License-Identifier: Apache-2.0
"""A task with checkpoints moves between a native node and a real browser's tab."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from harness import modules
from harness.stretches import travellers
from harness.stretches.beside_tab import node_beside_tab
from harness.stretches.turns import Turns
from harness.tools.join_page import JoinPage

Mesh = tuple[Turns, JoinPage]


@pytest.fixture(scope="module")
def mesh(programs: Any, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mesh]:
    with node_beside_tab(programs, tmp_path_factory.mktemp("mesh")) as started:
        yield started


@pytest.fixture
def turns(mesh: Mesh) -> Turns:
    return mesh[0]


def test_a_c_program_keeps_its_files_clock_and_randomness(turns: Turns, tmp_path: Path) -> None:
    turns.check_busy_files(tmp_path)


@pytest.mark.parametrize("name", ["NANS", "THROWING", "TABLES"])
def test_both_have_the_same_states(turns: Turns, name: str) -> None:
    turns.check(getattr(travellers, name))


def test_a_tab_does_not_download_its_own_states(mesh: Mesh) -> None:
    turns, page = mesh
    turns.allow("tab")
    page.run("performance.clearResourceTimings()")
    task = turns.run(travellers.NANS, checkpoint_gas=5_000)
    assert task["status"] == "completed"
    assert task["checkpoints"]["stretches"] > 5
    assert len([url for url in page.downloads() if "/blobs/" in url]) <= 1  # the module
    page.sees("part done")


def test_a_count_of_gas_beyond_javascripts_numbers_is_exact(turns: Turns) -> None:
    turns.allow("tab")
    dividing_by_zero = modules.command("(drop (i32.div_u (i32.const 1) (i32.load (i32.const 0))))")
    task = turns.run(dividing_by_zero, checkpoints=True, limits={"gas": 2**60 + 1})
    assert (task["failure"]["reason"], task["result"]["gas_used"]) == ("trap", 2**60 + 1)

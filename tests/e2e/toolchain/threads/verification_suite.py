# SPDX-License-Identifier: Apache-2.0
"""Threads that race give the same bytes under every kind of verification, and in a browser."""

from pathlib import Path
from typing import Any

import pytest

from exports.folders import export, key_of, report
from harness.expect import status
from harness.stretches.beside_tab import node_beside_tab
from harness.tools.packages import succeed
from harness.tools.replay_page import ReplayPage
from harness.tools.webdriver import open_driver
from toolchain.building import VCP_BUILD

pytestmark = pytest.mark.usefixtures("terminal")


@pytest.fixture(scope="module")
def module(tmp_path_factory: pytest.TempPathFactory) -> Path:
    built = tmp_path_factory.mktemp("race") / "race.wasm"
    succeed(VCP_BUILD, "c++", "-O2", Path(__file__).with_name("race.cc"), "-o", built, timeout=3600)
    return built


def test_replicas_and_replays_agree(
    module: Path, programs: Any, start_daemon: Any, start_node: Any, tmp_path: Path
) -> None:
    daemon = start_daemon()
    for name in "abc":
        start_node(daemon, node_id=name)
    submit = ["vcp", "--server", daemon.url, "--token-file", daemon.token_file(), "submit", module]
    submit += ["--tag=kind=race", "--seed=1"]
    expected = succeed("vcp", "run", module)
    for mode in "quorum", "refereed", "recheck", "auto":
        for checkpoints in [], ["--checkpoint-gas=20000000"]:
            assert succeed(*submit, f"--verify={mode}", *checkpoints) == expected
    # The clock now decides when the sleepers wake.
    timed = succeed("vcp", "run", module, "--running-clock", "--seed=1")
    assert succeed(*submit, "--verify=recheck", "--running-clock") == timed != expected

    folder, key = tmp_path / "folder", key_of(daemon)
    export(daemon, folder, "--tag", "kind=race")
    report(programs, "replay", folder, "--key", key)
    page = tmp_path / "replay.html"
    page.write_bytes(status(daemon.anonymous.get("/vcp-replay.html"), 200).body)
    with open_driver() as driver:
        assert ReplayPage(driver, page).replay(folder, key=key).verdicts == (0, 9, 9)


def test_a_task_moves_between_a_node_and_a_tab(module: Path, programs: Any, tmp_path: Path) -> None:
    with node_beside_tab(programs, tmp_path) as (turns, _):
        turns.check(module.read_bytes())

# SPDX-License-Identifier: Apache-2.0
"""Tasks of every kind, and those of earlier releases, replay once their coordinator is gone."""

import shutil
import tarfile
from pathlib import Path
from typing import Any

import pytest

from exports.folders import KINDS, export, export_every_kind, key_of, offline, report
from exports.forgeries import Forger, hash_of
from harness import modules, tasks
from harness.expect import ok
from harness.programs import Daemon, Programs

STORES = sorted((Path(__file__).parents[1] / "stores").glob("*.tar.gz"))

Exported = tuple[Path, str]


@pytest.fixture(scope="module")
def exported(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Exported:
    place = tmp_path_factory.mktemp("exported")
    return place, export_every_kind(programs, place)


@pytest.mark.parametrize("kind", KINDS)
def test_it_replays(kind: str, programs: Programs, exported: Exported) -> None:
    place, key = exported
    found = report(programs, "replay", place / kind, "--key", key)
    assert found["tasks"] == found["logged"] == found["replayed"] == KINDS[kind][1]
    assert found["weakest_link"] != "unknown"
    notes = [finding["detail"] for finding in found["findings"]]
    assert notes == (["it has no result: failed"] if kind == "sweep" else [])


def test_a_repaired_row_has_the_receipt_of_its_repair(exported: Exported) -> None:
    receipt = Forger(exported[0] / "repaired").receipt("repaired/0")
    assert receipt["version"] == 9 and receipt["random_from"] != receipt["task_id"]


def test_other_checkpoints_differ(programs: Programs, exported: Exported, tmp_path: Path) -> None:
    forger = Forger(shutil.copytree(exported[0] / "checkpoints", tmp_path / "copy"))
    row = forger.manifest["tasks"][0]["name"]
    forger.change(row, checkpoints=forger.receipt(row)["checkpoints"] | {"sha256": hash_of(b"")})
    [finding] = report(programs, "replay", forger.folder, code=1)["findings"]
    assert finding["detail"].startswith("checkpoints: ")


def test_the_time_limit_covers_all_intervals(
    programs: Programs, exported: Exported, server: Daemon, tmp_path: Path
) -> None:
    forger = Forger(shutil.copytree(exported[0] / "checkpoints", tmp_path / "copy"))
    row = forger.manifest["tasks"][0]["name"]
    endless = tasks.upload(server.admin, modules.endless())
    forger.store(server.admin.get(f"modules/{endless}/content").body)
    checkpoints = forger.receipt(row)["checkpoints"] | {"count": 100_000}
    forger.change(row, module_id=endless, checkpoints=checkpoints)
    found = report(programs, "replay", forger.folder, "--time-limit", 1, code=3)
    assert "--time-limit allows" in found["findings"][-1]["detail"]


@pytest.mark.parametrize(
    ("release", "count"), [("0.1.0", 9), ("0.2.0", 23), ("0.3.0", 47), ("0.4.0", 54), ("0.5.0", 56)]
)
def test_what_earlier_nodes_ran_replays(
    release: str, count: int, programs: Programs, tmp_path: Path
) -> None:
    """These folders were exported from stores that each release had filled with its own node."""
    with tarfile.open(Path(__file__).with_name("earlier-releases.tar.xz")) as packed:
        packed.extractall(tmp_path, [each for each in packed if each.name.startswith(release)])
    found = report(programs, "replay", tmp_path / release, code=3)
    assert (found["intact"], found["replayed"]) == (found["tasks"], count)
    gaps = [finding["detail"] for finding in found["findings"] if finding["kind"] == "gap"]
    assert all("proof" in gap or "training" in gap for gap in gaps)


@pytest.mark.parametrize("store", STORES, ids=lambda path: path.name)
def test_an_earlier_store_is_exported(
    store: Path, programs: Programs, start_daemon: Any, tmp_path: Path
) -> None:
    """A played node made up the result in these stores, which the replay must find out."""
    with tarfile.open(store) as packed:
        packed.extractall(tmp_path, filter="tar")
    daemon = start_daemon(data_dir=tmp_path / "data", args=["--retain-ended-days", 0])
    [task] = ok(daemon.admin.get("tasks?status=completed"))["items"]
    export(daemon, tmp_path / "folder", task["task_id"])
    key = key_of(daemon)
    programs.end(daemon)
    assert report(programs, "verify", tmp_path / "folder", "--key", key)["logged"] == 1
    run = offline(programs, "replay", tmp_path / "folder")
    assert run.returncode == 1 and f"output: {hash_of(b'')} here".encode() in run.stdout

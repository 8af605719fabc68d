# SPDX-License-Identifier: Apache-2.0
"""Sweeps over a program from vcp-build that writes into its working folder."""

import re
from pathlib import Path
from typing import Any

import pytest

from ambient_vcp import Mesh, TaskFailed
from harness.programs import Daemon
from harness.tools.packages import succeed
from toolchain.building import VCP_BUILD, written

pytestmark = pytest.mark.usefixtures("terminal", "real_node")

SOURCE = """
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
int main(int argc, char** argv) {
  mkdir("plots", 0777);
  fputs(getenv("TITLE"), fopen("plots/title", "w"));
  fputs(argv[1], fopen("data", "a"));
  fclose(fopen("temporary", "w"));
  return remove("temporary");
}
"""
KEPT = {"0/data": "n=1", "0/plots/title": "t1", "1/data": "n=2", "1/plots/title": "t2"}


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> Path:
    source = tmp_path_factory.mktemp("sweep") / "fit.c"
    source.write_text(SOURCE)
    succeed(VCP_BUILD, "cc", source, "-o", source.with_suffix(".wasm"), timeout=3600)
    return source.with_suffix(".wasm")


def results() -> dict[str, str]:
    files = (path for path in Path("results").glob("*/**/[!.]*") if path.is_file())
    return {str(path.relative_to("results")): path.read_text() for path in files}


def sweep(vcp: Any, program: Path, setting: str, *flags: str) -> Any:
    written("data", "n=")
    written("unchanged", "input")
    common = 'argv = ["{n}"]\nenv = ["TITLE=t{n}"]\nfile = ["data", "unchanged"]'
    written("s.toml", f'program = "{program}"\n{common}\n{setting}\n[parameters]\nn = [1, 2]')
    return vcp("sets", "submit", "s.toml", *flags, cwd=Path.cwd())


def test_one_setting_keeps_the_working_folder(vcp: Any, program: Path) -> None:
    ran = sweep(vcp, program, 'keep_files = "results"', "--verify=recheck")
    assert (ran.returncode, results()) == (0, KEPT), ran.stderr
    assert b"warning" not in ran.stderr


def test_the_files_can_be_fetched_later(vcp: Any, server: Daemon, program: Path) -> None:
    ran = sweep(vcp, program, "scratch_mb = 2", "--keep-files", "results", "--no-wait")
    made = ran.stdout.decode().strip()
    vcp("sets", "wait", made)
    vcp("sets", "output", made, "--out=results", cwd=Path.cwd())
    assert results() == KEPT
    with Mesh(server.url, server.admin_token, ca_file=server.ca_file) as mesh:
        first, _ = mesh.sets.tasks(made)
        limits = mesh.request("GET", f"/tasks/{first.id}/settings").json()["limits"]
    assert (limits["scratch_bytes"], limits["files_bytes"]) == (2 << 20, 1 << 30)


@pytest.mark.parametrize(
    "setting", ["", 'scratch_mb = 1\nout = "o"', 'scratch_mb = 1\nout_mb = 1\nout = "o"']
)
def test_other_attempts_are_told_the_setting(vcp: Any, program: Path, setting: str) -> None:
    assert b"`vcp exec`, or --keep-files FOLDER" in sweep(vcp, program, setting).stderr


@pytest.mark.parametrize("setting", ["keep_files = true", 'keep_files = "a"\nout = "b"'])
def test_the_setting_names_the_one_folder(vcp: Any, program: Path, setting: str) -> None:
    ran = sweep(vcp, program, setting)
    assert ran.returncode == 2
    assert re.search(rb"keep_files: expected FOLDER|leave out --out", ran.stderr)


def test_python_keeps_the_working_folder(server: Daemon, program: Path) -> None:
    with Mesh(server.url, server.admin_token, ca_file=server.ca_file) as mesh:
        with pytest.raises(TaskFailed, match="keep_files=True"):
            mesh.run(program)
        made = mesh.sets.sweep(
            program,
            "{n}",
            parameters={"n": [1, 2]},
            env={"TITLE": "t{n}"},
            files={"data": "n="},
            keep_files=True,
        )
        for index, task in enumerate(mesh.sets.tasks(mesh.sets.wait(made.id).id)):
            mesh.save(task, f"results/{index}")
        assert results() == KEPT
        made = mesh.sets.submit(mesh.upload(program), [3], env={"TITLE": "t"}, keep_files=True)
        [task] = mesh.sets.tasks(mesh.sets.wait(made.id).id)
        assert mesh.save(task, "one") == [Path("one/data"), Path("one/plots/title")]

# SPDX-License-Identifier: Apache-2.0
"""Real programs give their native output on a mesh too. The step `programs` runs this file."""

import re
import subprocess
from pathlib import Path
from typing import Any

import pytest

from harness.tools.packages import CACHE
from manual.pages import ROOT
from manual.reader import Reader
from toolchain.real_programs import NAMED, Program, debian, inputs, module, native

pytestmark = pytest.mark.usefixtures("terminal")


@pytest.mark.parametrize("program", NAMED, ids=lambda one: one.package)
def test_a_verified_task_gives_native_output(
    program: Program, programs: Any, start_daemon: Any, start_node: Any, tmp_path: Path
) -> None:
    def results(output: bytes) -> list[bytes]:
        return [one for one in output.split(b"\n") if not re.search(program.times.encode(), one)]

    def vcp(*words: Any) -> Any:
        options = [
            *(f"--file={one}" for one in program.files),
            "--success-codes=10,20",
            "--memory-mb=512",
        ]
        return programs.run(
            "vcp", *words, built, *options, "--", *program.arguments, cwd=inputs(), timeout=600
        )

    built = module(program)
    expected = subprocess.run(
        [native(program), *program.arguments], cwd=inputs(), capture_output=True
    ).stdout
    assert expected
    daemon = start_daemon()
    start_node(daemon)
    submit = [
        "--server",
        daemon.url,
        "--token-file",
        daemon.token_file(),
        "submit",
        "--verify=recheck",
    ]
    resume = ["run", "--state", tmp_path / "state"]
    assert b"out_of_gas" in vcp(*resume, "--checkpoint-gas=40000000", "--gas=1e8").stderr
    assert (tmp_path / "state").exists()
    for words in submit, [*submit, "--checkpoints"], resume:
        ran = vcp(*words)
        assert ran.returncode == 0, ran.stderr.decode()
        assert results(ran.stdout) == results(expected)


def test_the_guide(programs: Any, start_daemon: Any, start_node: Any, tmp_path: Path) -> None:
    archive = debian.download_source("picosat") / "picosat_965.orig.tar.gz"
    reader = Reader(programs, start_daemon(), start_node, tmp_path)
    reader.env["XDG_CACHE_HOME"] = str(CACHE.parent)
    reader.has(archive.name, archive)
    (reader.checkout / "scripts").symlink_to(ROOT / "scripts")
    reader.follow("docs/guides/existing-programs.md")

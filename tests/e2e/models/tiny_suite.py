# SPDX-License-Identifier: Apache-2.0
"""Every job runs a tiny model, and gives the same bits in a batch and in a browser's tab.

This is the step `inference` of `scripts/test --all`. It builds the program, but downloads no model.
"""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from tiny import TinyJob, generation, images, speech, tensors, texts

from harness.tools.inference import Infer, files_of
from harness.tools.pair import file
from harness.tools.tab import Tab, open_tab

JOBS = [job for part in (texts, images, speech, generation, tensors) for job in part.JOBS]


@pytest.fixture(params=JOBS, ids=lambda job: job.name)
def job(request: pytest.FixtureRequest, tmp_path: Path) -> TinyJob:
    chosen: TinyJob = request.param
    chosen.write_model(tmp_path)
    return chosen


@pytest.fixture(scope="module")
def tab(programs: Any) -> Iterator[Tab]:
    with open_tab(programs.bin_dir) as opened:
        yield opened


def test_the_result_is_that_of_the_reference(infer: Infer, job: TinyJob, tmp_path: Path) -> None:
    job.check(infer.output(tmp_path, *job.argv, input=job.input))


def test_a_bad_item_changes_nothing_in_its_batch(
    infer: Infer, job: TinyJob, tmp_path: Path
) -> None:
    first, bad, last = infer.batch(tmp_path, *job.argv, items=[job.input, b"\xff", job.input])
    assert bad.header["error"]
    assert first.content == last.content == infer.output(tmp_path, *job.argv, input=job.input)


def test_a_tab_gives_the_same_bits(infer: Infer, job: TinyJob, tab: Tab, tmp_path: Path) -> None:
    files = [file(name, path.read_bytes()) for name, path in files_of(tmp_path).items()]
    binary, limits = infer.program.read_bytes(), {"gas": 10**12}
    outcome = tab.run(binary, argv=job.argv, input=job.input, files=files, limits=limits)
    assert outcome["status"] == "ok", outcome
    assert outcome["output"] == infer.output(tmp_path, *job.argv, input=job.input)

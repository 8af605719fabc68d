# SPDX-License-Identifier: Apache-2.0
"""Every job gives the same bits on Arm, here the `vcp` of scripts/release in an emulator.

This is a part of the step `release` of `scripts/test --long`.
"""

from collections.abc import Callable
from pathlib import Path

import pytest
from tiny_suite import JOBS

from harness.machines import roots
from harness.machines.machine import skip_unless_permitted
from harness.tools.inference import ROOT, Infer

from . import TinyJob


@pytest.fixture(scope="module")
def arm(infer: Infer, tmp_path_factory: pytest.TempPathFactory) -> Infer:
    skip_unless_permitted()
    return Infer(roots.emulated(ROOT / "build/dist", tmp_path_factory.mktemp("arm")), infer.program)


@pytest.mark.parametrize("job", JOBS, ids=lambda job: job.name)
def test_a_tiny_model_agrees(infer: Infer, arm: Infer, job: TinyJob, tmp_path: Path) -> None:
    job.write_model(tmp_path)
    expected = infer.output(tmp_path, *job.argv, input=job.input)
    assert arm.output(tmp_path, *job.argv, input=job.input) == expected


@pytest.mark.parametrize(
    "source",
    [
        ["sentence-transformers/all-MiniLM-L6-v2"],
        ["Xenova/all-MiniLM-L6-v2", "onnx/model.onnx"],
    ],
    ids=["safetensors", "onnx"],
)
def test_products_of_a_real_size_agree(
    infer: Infer, arm: Infer, downloaded: Callable[..., Path], source: list[str]
) -> None:
    model, text = downloaded(*source), "The cat sat on the mat, and the dog lay beside it."
    assert arm.output(model, "embed", input=text) == infer.output(model, "embed", input=text)

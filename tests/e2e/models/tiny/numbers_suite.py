# SPDX-License-Identifier: Apache-2.0
"""ONNX graphs keep missing values, and round as the standard says."""

from collections.abc import Callable
from pathlib import Path

import numpy as np
import pytest
from numpy import inf, nan
from tensors_suite import arrays_of, npy

from harness.tools.inference import Infer, Outcome

from .tensors import FLOAT, INT64, UINT8, field, node, port, tensor

FLOAT16 = 10
Run = Callable[..., Outcome]


@pytest.fixture
def run(infer: Infer, tmp_path: Path) -> Run:
    """Runs nodes that compute y from x, which are both declared as float32."""

    def run_nodes(x: np.ndarray, *nodes: bytes) -> Outcome:
        floats = [tensor(str(value), FLOAT, np.array(value, "f4")) for value in (0, 0.1, 6)]
        constants = field(5, *floats, tensor("middle", UINT8, np.array(128, "u1")))
        y = field(1, "y") + field(2, field(1, field(1, FLOAT)))
        graph = field(1, *nodes) + constants + field(11, port("x", FLOAT, *x.shape)) + field(12, y)
        model = field(1, 8) + field(7, graph) + field(8, field(2, 18))
        (tmp_path / "model.onnx").write_bytes(model)
        return infer.batch(tmp_path, "run", items=[npy(x)])[0]

    return run_nodes


def cast(source: str, result: str, to: int) -> bytes:
    return node("Cast", source, result) + field(5, field(1, "to") + field(3, to) + field(20, 2))


def y_of(outcome: Outcome) -> np.ndarray:
    assert outcome.header.keys() == {"bytes"}, outcome.header
    return arrays_of(outcome.content)["y"]


@pytest.mark.parametrize(
    ("operator", "expected"),
    [
        pytest.param(node("Relu", "x", "y"), [0, nan, 2, inf, 0], id="Relu"),
        pytest.param(node("Clip", "x 0 6", "y"), [0, nan, 2, 6, 0], id="Clip"),
        pytest.param(node("MaxPool", "x", "y", kernel_shape=[2]), [nan, nan, inf, inf], id="pool"),
    ],
)
def test_a_missing_value_stays_missing(run: Run, operator: bytes, expected: list[float]) -> None:
    x = np.array([[[-1, nan, 2, inf, -inf]]], "f4")
    np.testing.assert_array_equal(y_of(run(x, operator)), [[expected]])


def test_a_missing_value_that_becomes_an_integer_is_reported(run: Run) -> None:
    nodes = cast("x", "whole", INT64), cast("whole", "y", FLOAT)
    assert y_of(run(np.array([2.5], "f4"), *nodes)) == [2]
    warning = run(np.array([nan], "f4"), *nodes).header["warning"]
    assert "x contains NaN, which the node Cast 'whole'" in warning


def test_a_cast_to_float16_rounds_as_numpy_does(run: Run) -> None:
    exact = np.append(np.arange(0x7C00, dtype="u2").view("f2"), 65536).astype("f4")
    ties = (exact[:-1] + exact[1:]) / 2
    x = np.concatenate([exact, ties, np.nextafter(ties, 0), np.nextafter(ties, inf), [3e38, inf]])
    x = np.concatenate([x, -x, [nan]]).astype("f4")
    y = y_of(run(x, cast("x", "half", FLOAT16), cast("half", "y", FLOAT)))
    with np.errstate(over="ignore"):
        np.testing.assert_array_equal(y.view("u4"), x.astype("f2").astype("f4").view("u4"))


def test_quantising_rounds_ties_to_even_and_saturates(run: Run) -> None:
    x = np.append(np.arange(-300, 300) * 0.05, [1e20, inf, -inf]).astype("f4")
    y = y_of(run(x, node("QuantizeLinear", "x 0.1 middle", "byte"), cast("byte", "y", FLOAT)))
    np.testing.assert_array_equal(y, np.clip(np.rint(x / np.float32(0.1)) + 128, 0, 255))


def test_the_default_types_of_numpy_are_accepted(run: Run) -> None:
    for x in (np.array([0.1, 2]), np.array([1, 2])):
        np.testing.assert_array_equal(y_of(run(x, node("Neg", "x", "y"))), -x.astype("f4"))

# SPDX-License-Identifier: Apache-2.0
"""Writes each of ONNX's own operator tests into a folder, and prints their operators as JSON.

    python cases.py FOLDER

Those tests hardly have any NaN, so each is repeated with one in each of its inputs.
"""

import contextlib
import json
import sys
import warnings
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import onnx
from onnx.backend.test.case.node import collect_testcases
from onnx.reference import ReferenceEvaluator
from safetensors.numpy import save_file

Arrays = dict[str, np.ndarray]
TYPES = {"float16", "float32", "float64", "int8", "int32", "int64", "uint8", "bool"}
# The reference implementation is too slow for larger inputs.
MAX_ELEMENTS = 1000


def named(ports: Any, values: Any) -> Arrays:
    """Returns those values that are arrays of a type that the program has."""
    arrays = {}
    for port, value in zip(ports, values, strict=True):
        array = onnx.numpy_helper.to_array(value) if isinstance(value, onnx.TensorProto) else value
        if str(getattr(array, "dtype", None)) in TYPES:
            arrays[port.name] = np.array(array, order="C")
    return arrays


def with_nan(model: onnx.ModelProto, inputs: Arrays) -> Iterator[tuple[str, Arrays, Arrays]]:
    for index, (name, array) in enumerate(inputs.items()):
        if array.dtype.kind == "f" and 1 < array.size <= MAX_ELEMENTS:
            changed = inputs | {name: array.copy()}
            changed[name].flat[array.size // 2] = np.nan
            # NaN is no valid value for some inputs, such as the scales of Upsample.
            with contextlib.suppress(Exception):
                outputs = ReferenceEvaluator(model).run(None, changed)
                yield f"nan-{index}", changed, named(model.graph.output, outputs)


def write(folder: Path, case: Any) -> None:
    [(given, expected), *_] = case.data_sets
    inputs = named(case.model.graph.input, given)
    variants = [("original", inputs, named(case.model.graph.output, expected))]
    # An expanded case repeats another one. The reference's Resize spreads NaN to pixels that do not
    # depend on it, by multiplying it by zero.
    if not any(word in case.name for word in ("_expanded", "resize")):
        variants += with_nan(case.model, inputs)
    for name, arguments, results in variants:
        (folder / name).mkdir(parents=True)
        save_file(arguments, folder / name / "input")
        save_file(results, folder / name / "expected")
    onnx.save(case.model, folder / "model.onnx")


def main(folder: Path) -> None:
    warnings.simplefilter("ignore")
    operators = {}
    with contextlib.redirect_stdout(sys.stderr):
        for case in collect_testcases():
            write(folder / case.name, case)
            operators[case.name] = sorted({node.op_type for node in case.model.graph.node})
    json.dump(operators, sys.stdout)


if __name__ == "__main__":
    main(Path(sys.argv[1]))

# SPDX-License-Identifier: Apache-2.0
"""A tiny ONNX file with a convolution, products of floats and of bytes, and a decision tree. The
results are those of onnxruntime."""

import json
import struct
from pathlib import Path

import numpy as np
import pytest

from tiny import TinyJob, numbers

FLOAT, UINT8, INT32, INT64 = 1, 2, 6, 7
Value = int | float | str | bytes


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, *values: Value) -> bytes:
    """Encodes a field of a protocol buffer, once for each value."""
    encoded = b""
    for value in values:
        if isinstance(value, int):
            encoded += varint(number << 3) + varint(value)
        elif isinstance(value, float):
            encoded += varint(number << 3 | 5) + struct.pack("<f", value)
        else:
            data = value.encode() if isinstance(value, str) else value
            encoded += varint(number << 3 | 2) + varint(len(data)) + data
    return encoded


def node(operator: str, inputs: str, outputs: str, **lists: list[Value]) -> bytes:
    domain, _, name = operator.rpartition("/")
    places = {float: (7, 6), int: (8, 7), str: (9, 8)}  # the field and the type of such a list
    encoded = field(1, *inputs.split()) + field(2, *outputs.split()) + field(4, name)
    for key, values in lists.items():
        number, kind = places[type(values[0])]
        encoded += field(5, field(1, key) + field(number, *values) + field(20, kind))
    return encoded + field(7, domain)


def tensor(name: str, kind: int, values: np.ndarray) -> bytes:
    return field(1, *values.shape) + field(2, kind) + field(8, name) + field(9, values.tobytes())


def port(name: str, kind: int, *shape: int) -> bytes:
    sizes = field(2, field(1, *(field(1, size) for size in shape)))
    return field(1, name) + field(2, field(1, field(1, kind) + sizes))


def write_graph(folder: Path) -> None:
    tree = node(
        "ai.onnx.ml/TreeEnsembleClassifier",
        "y",
        "label chances",
        nodes_treeids=[0, 0, 0],
        nodes_nodeids=[0, 1, 2],
        nodes_modes=["BRANCH_LEQ", "LEAF", "LEAF"],
        nodes_featureids=[1, 0, 0],
        nodes_values=[0.0, 0.0, 0.0],
        nodes_truenodeids=[1, 0, 0],
        nodes_falsenodeids=[2, 0, 0],
        class_treeids=[0, 0],
        class_nodeids=[1, 2],
        class_ids=[0, 0],
        class_weights=[0.25, 0.75],
        classlabels_int64s=[3, 8],
    )
    nodes = [
        node("Conv", "x kernel", "maps", kernel_shape=[3, 3], pads=[1, 1, 1, 1]),
        node("Flatten", "maps", "rows"),
        node("MatMul", "rows matrix", "y"),
        node("MatMulInteger", "bytes bytes", "square"),
        tree,
    ]
    weights = [
        tensor("kernel", FLOAT, numbers("kernel", 8, 1, 3, 3)),
        tensor("matrix", FLOAT, numbers("matrix", 128, 3)),
    ]
    inputs = [port("x", FLOAT, 1, 1, 4, 4), port("bytes", UINT8, 2, 2)]
    outputs = [port("y", FLOAT, 1, 3), port("square", INT32, 2, 2), port("label", INT64, 1)]
    graph = field(1, *nodes) + field(5, *weights) + field(11, *inputs) + field(12, *outputs)
    versions = field(8, field(2, 18), field(1, "ai.onnx.ml") + field(2, 1))
    (folder / "model.onnx").write_bytes(field(1, 8) + field(7, graph + field(2, "g")) + versions)


def check(output: bytes) -> None:
    assert json.loads(output) == {
        "y": [pytest.approx([-1.0415163, -0.3328734, -0.0722626], abs=1e-5)],
        "square": [[65027, 518], [259, 18]],
        "label": [3],
    }


INPUT = {"x": numbers("x", 1, 1, 4, 4).tolist(), "bytes": [[255, 2], [1, 4]]}
JOBS = [TinyJob("run", write_graph, ["run"], json.dumps(INPUT).encode(), check)]

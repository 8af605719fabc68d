# SPDX-License-Identifier: Apache-2.0
"""Converts arrays and vectors to and from files. Only arrays need NumPy."""

from __future__ import annotations

import io
import json
import struct
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from ..base.errors import warn
from ..tasks.answers import Answer
from ..tasks.files import LocalPath
from .results import Tensors

# The types of safetensors, by their codes in NumPy.
TYPES = {"b1": "BOOL"} | {
    f"{kind}{size}": f"{kind.upper()}{size * 8}" for kind in "fiu" for size in (1, 2, 4, 8)
}
NPY_HEADER_BYTES = 128  # The data must begin at a multiple of 64.


def encode_arrays(given: Any) -> Any:
    """Encodes a mapping of arrays as safetensors, and one array as .npy. Returns any other item."""
    if not isinstance(given, (Mapping, list)) and not hasattr(given, "__array__"):
        return given
    import numpy  # noqa: PLC0415

    def as_array(value: Any) -> Any:
        if isinstance(value, numpy.ma.MaskedArray) and value.mask.any():
            warn("the model gets the values beneath an array's mask; use array.filled(numpy.nan)")
        array = numpy.asarray(value, order="C")
        return array.astype(array.dtype.newbyteorder("<"), copy=False)

    if not isinstance(given, Mapping):
        file = io.BytesIO()
        numpy.save(file, as_array(given), allow_pickle=False)
        return file.getvalue()
    header, data = {}, bytearray()
    for name, value in given.items():
        array = as_array(value)
        if (dtype := TYPES.get(array.dtype.str[1:])) is None:
            raise ValueError(f"the input {name} has the type {array.dtype}, but must hold numbers")
        start = len(data)
        data += array.tobytes()
        header[name] = {"dtype": dtype, "shape": array.shape, "data_offsets": [start, len(data)]}
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    return struct.pack("<Q", len(text)) + text + data


def decode_arrays(name: str | None, answer: Answer) -> Tensors:
    """Reads the output of `infer run`, which is safetensors or, for an item in JSON, JSON."""
    import numpy  # noqa: PLC0415

    tensors, data = Tensors(), answer.bytes
    tensors.name, tensors.answer = name, answer
    start = 8 + int.from_bytes(data[:8], "little")
    if start > len(data):
        tensors.update((key, numpy.asarray(value)) for key, value in answer.json().items())
        return tensors
    codes = {dtype: code for code, dtype in TYPES.items()}
    for key, entry in json.loads(data[8:start]).items():
        if key != "__metadata__":
            begin, end = entry["data_offsets"]
            content = bytearray(data[start + begin : start + end])
            array = numpy.frombuffer(content, f"<{codes[entry['dtype']]}")
            tensors[key] = array.reshape(entry["shape"])
    return tensors


def packed(vector: Sequence[float]) -> bytes:
    return struct.pack(f"<{len(vector)}f", *vector)


def save_vectors(path: LocalPath, vectors: Sequence[Sequence[float] | None]) -> None:
    """Writes one array. An item without a result gets a row of NaN, so that no other row moves."""
    lengths = {len(vector) for vector in vectors if vector is not None}
    if len(lengths) > 1:
        raise ValueError(f"{path} is not written: the vectors have different lengths")
    missing = [float("nan")] * max(lengths, default=0)
    shape = (len(vectors), len(missing))
    header = f"{{'descr': '<f4', 'fortran_order': False, 'shape': {shape}, }}".encode()
    start = b"\x93NUMPY\1\0" + struct.pack("<H", NPY_HEADER_BYTES - 10)
    with Path(path).open("wb") as file:
        file.write((start + header).ljust(NPY_HEADER_BYTES - 1) + b"\n")
        file.writelines(packed(missing if vector is None else vector) for vector in vectors)
    if None in vectors:
        warn(f"{path} has a row of NaN for each item without a result")

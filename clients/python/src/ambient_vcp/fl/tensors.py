# SPDX-License-Identifier: Apache-2.0
"""Converts between safetensors files and the tensors of numpy, PyTorch and similar libraries.

numpy has no bfloat16, so such tensors are float32 in memory. The safetensors library cannot write
those back from numpy, so `save` writes the file itself.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from fnmatch import fnmatchcase
from typing import Any

try:
    import numpy
    import safetensors
except ModuleNotFoundError as missing:
    raise ImportError(
        f'federated learning needs {missing.name}: pip install "ambient-vcp[fl]"'
    ) from missing

from ..base.errors import MeshError

Array = Any  # a numpy array
MEDIA_TYPE = "application/vnd.safetensors"
LENGTH_BYTES = 8
METADATA = "__metadata__"
# This entry of a model's metadata has the position of each tensor, in the order of their names.
# The format keeps no order, and some clients read a model as a list.
POSITIONS = "positions"
# The format's names for the element types.
TYPES = {
    **{f"float{bits}": f"F{bits}" for bits in (16, 32, 64)},
    **{f"int{bits}": f"I{bits}" for bits in (8, 16, 32, 64)},
    **{f"uint{bits}": f"U{bits}" for bits in (8, 16, 32, 64)},
    "bfloat16": "BF16",
    "bool": "BOOL",
    "complex64": "C64",
}
NUMPY_TYPES = {stored: name for name, stored in TYPES.items()} | {"BF16": "float32"}


def convert(tensors: Mapping[str, Any]) -> tuple[dict[str, Array], dict[str, str]]:
    """Returns the user's tensors as numpy arrays, and the type that each has in a file."""
    if not hasattr(tensors, "keys"):
        raise TypeError(
            "a model must be a dict of tensors by name, such as net.state_dict(), "
            f"not {type(tensors).__name__}"
        )
    arrays, types = {}, {}
    for name in tensors.keys():
        if not isinstance(name, str) or name == METADATA:
            raise TypeError(f"{name!r} cannot be the name of a tensor")
        arrays[name], types[name] = _convert_one(name, tensors[name])
    return arrays, types


def load(file: bytes) -> tuple[dict[str, Array], dict[str, str]]:
    """Returns the tensors of a file as writable arrays, and the type that each has there."""
    try:
        stored = dict(safetensors.deserialize(file))
    except safetensors.SafetensorError as error:
        raise MeshError(f"the model is not a valid safetensors file: {error}") from error
    arrays = {name: _decode(name, stored[name]) for name in _in_order(file, sorted(stored))}
    return arrays, {name: tensor["dtype"] for name, tensor in stored.items()}


def save(
    arrays: Mapping[str, Array], types: Mapping[str, str], metadata: Mapping[str, str]
) -> bytes:
    """Returns a file with the arrays, each rounded to its type in `types`."""
    encoded = {name: _encode(array, types[name]) for name, array in arrays.items()}
    header: dict[str, Any] = {METADATA: metadata}
    # Every tensor is aligned if the widest elements come first.
    names = sorted(encoded, key=lambda name: (-encoded[name].itemsize, name))
    end = 0
    for name in names:
        begin, end = end, end + encoded[name].nbytes
        shape = arrays[name].shape
        header[name] = {"dtype": types[name], "shape": shape, "data_offsets": [begin, end]}
    text = json.dumps(header, separators=(",", ":")).encode()
    text += b" " * (-len(text) % LENGTH_BYTES)
    length = len(text).to_bytes(LENGTH_BYTES, "little")
    return b"".join([length, text, *(encoded[name].data for name in names)])


def describe_order(arrays: Mapping[str, Array]) -> dict[str, str]:
    """Returns the metadata with which `load` restores the order of the arrays."""
    positions = {name: position for position, name in enumerate(arrays)}
    if list(arrays) == sorted(arrays):
        return {}
    return {POSITIONS: " ".join(str(positions[name]) for name in sorted(arrays))}


def is_frozen(name: str, terms: Mapping[str, Any]) -> bool:
    """Returns whether the job with these terms keeps a tensor as it is in the first model."""
    return is_listed(name, terms, "frozen")


def is_listed(name: str, terms: Mapping[str, Any], role: str) -> bool:
    """Returns whether a tensor matches one of the job's patterns for this role."""
    patterns = terms.get("tensors", {}).get(role, [])
    # Only `*` is special in a job's patterns.
    return any(fnmatchcase(name, re.sub(r"[\[?]", r"[\g<0>]", each)) for each in patterns)


def rounded(array: Array, stored: str) -> Array:
    """Returns the values that an array has in a file of this type."""
    return _decode("", {"dtype": stored, "shape": array.shape, "data": _encode(array, stored)})


def are_equal(first: Array, second: Array) -> bool:
    return bool(numpy.array_equal(first, second))


def distance(first: Array, second: Array) -> float:
    """Returns the Euclidean distance in float32, because squares soon overflow in float16."""
    return float(numpy.linalg.norm(numpy.subtract(first, second, dtype="f4")))


def _in_order(file: bytes, names: list[str]) -> list[str]:
    end = LENGTH_BYTES + int.from_bytes(file[:LENGTH_BYTES], "little")
    metadata = json.loads(file[LENGTH_BYTES:end]).get(METADATA) or {}
    by_position = dict(zip(metadata.get(POSITIONS, "").split(), names, strict=False))
    try:
        return [by_position[str(position)] for position in range(len(names))]
    except KeyError:
        return names


def _convert_one(name: str, tensor: Any) -> tuple[Array, str]:
    is_torch = str(getattr(tensor, "dtype", "")).startswith("torch.")
    if is_torch:
        element = str(tensor.dtype).removeprefix("torch.")
    else:
        # Flower's arrays have only this method.
        tensor = numpy.asarray(tensor.numpy() if hasattr(tensor, "numpy") else tensor)
        element = tensor.dtype.name
    if element not in TYPES:
        raise TypeError(f"tensor {name!r} has the type {element}; use one of {', '.join(TYPES)}")
    if is_torch:
        tensor = tensor.detach().cpu()
        tensor = (tensor.float() if element == "bfloat16" else tensor).numpy()
    return numpy.asarray(tensor, NUMPY_TYPES[TYPES[element]]), TYPES[element]


def _decode(name: str, tensor: Mapping[str, Any]) -> Array:
    stored = tensor["dtype"]
    if stored not in NUMPY_TYPES:
        raise MeshError(
            f"tensor {name!r} has the type {stored}, which the Python package cannot read; "
            "create the job from a model in bfloat16 or float32"
        )
    if stored == "BF16":
        flat = (numpy.frombuffer(tensor["data"], "<u2").astype("u4") << 16).view("f4")
    else:
        flat = numpy.frombuffer(tensor["data"], _little_endian(stored))
    return flat.reshape(tensor["shape"])


def _encode(array: Array, stored: str) -> Array:
    flat = numpy.asarray(array, _little_endian(stored)).ravel()
    if stored != "BF16":
        return flat
    # Round to nearest, ties to even. The carry could turn a NaN into a number, and so hide it.
    bits = flat.view("<u4")
    rounded = (bits + 0x7FFF + ((bits >> 16) & 1)) >> 16
    rounded[numpy.isnan(flat)] = 0x7FC0
    return rounded.astype("<u2")


def _little_endian(stored: str) -> Any:
    return numpy.dtype(NUMPY_TYPES[stored]).newbyteorder("<")

# SPDX-License-Identifier: Apache-2.0
"""Reads a file of weights without its numbers, so that a small task can check it."""

from __future__ import annotations

import mmap
from pathlib import Path

KEPT_TENSOR_BYTES = 1024  # Small tensors hold shapes and axes.
DAMAGED_START_BYTES = 1024
MAX_DEPTH = 100

# The messages of onnx.proto that can contain a tensor, with the fields that lead there.
NESTED: dict[str, dict[int, str]] = {
    "model": {7: "graph", 25: "function"},
    "function": {7: "node", 11: "attribute"},
    "graph": {1: "node", 5: "tensor", 15: "sparse"},
    "node": {5: "attribute"},
    "attribute": {5: "tensor", 6: "graph", 10: "tensor", 11: "graph", 22: "sparse", 23: "sparse"},
    "sparse": {1: "tensor", 2: "tensor"},
    "tensor": {},
}
# float_data, int32_data, int64_data, raw_data, double_data and uint64_data of a tensor
TENSOR_DATA = {4, 5, 7, 9, 10, 11}
VARINT, WITH_LENGTH = 0, 2
FIXED_BYTES = {1: 8, 5: 4}


def outline_of(path: Path, max_bytes: int) -> bytes | None:
    """Returns the header of safetensors, or an ONNX model without the data of its larger tensors.
    Of a damaged file, it returns the start, from which the program can tell what is wrong. Returns
    None for other kinds of file, or above `max_bytes`."""
    if path.suffix not in (".safetensors", ".onnx"):
        return None
    if path.stat().st_size == 0:
        return b""
    with path.open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:
        if path.suffix == ".safetensors":
            end = 8 + int.from_bytes(data[:8], "little")
            outline = data[: min(end if end <= len(data) else DAMAGED_START_BYTES, max_bytes + 1)]
        else:
            try:
                outline = _without_data(data, range(len(data)), "model", 0, max_bytes)
            except ValueError:
                outline = data[:DAMAGED_START_BYTES]
    return outline if len(outline) <= max_bytes else None


def _without_data(data: mmap.mmap, place: range, kind: str, depth: int, room: int) -> bytes:
    """Copies a message. Raises ValueError if it is damaged, and stops once it exceeds `room`."""
    copy = bytearray()
    start = place.start
    while start < place.stop and len(copy) <= room:
        key, at = _read_varint(data, start, place.stop)
        number, wire_type = key >> 3, key & 7
        size = FIXED_BYTES.get(wire_type, -1)
        if wire_type in (VARINT, WITH_LENGTH):
            value, at = _read_varint(data, at, place.stop)
            size = value if wire_type == WITH_LENGTH else 0
        if not 0 <= size <= place.stop - at or depth > MAX_DEPTH:
            raise ValueError
        end, is_large = at + size, size > KEPT_TENSOR_BYTES
        if is_large and (nested := NESTED[kind].get(number)):
            inner = _without_data(data, range(at, end), nested, depth + 1, room - len(copy))
            copy += _varint(key) + _varint(len(inner)) + inner
        elif not (is_large and kind == "tensor" and number in TENSOR_DATA):
            copy += data[start : min(end, start + room + 1)]
        start = end
    return bytes(copy)


def _read_varint(data: mmap.mmap, start: int, stop: int) -> tuple[int, int]:
    value = 0
    for at in range(start, min(start + 10, stop)):
        value |= (data[at] & 0x7F) << 7 * (at - start)
        if data[at] < 0x80:
            return value, at + 1
    raise ValueError


def _varint(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + _varint(value >> 7)

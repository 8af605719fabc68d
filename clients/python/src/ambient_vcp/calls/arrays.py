# SPDX-License-Identifier: Apache-2.0
"""Encodes and decodes numpy's arrays and scalars."""

from __future__ import annotations

import math
import re
import sys
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import numpy as np

from .decoding import expect, from_base64
from .encoding import base64

if TYPE_CHECKING:
    from .decoding import Decoder
    from .encoding import Encoder

# The element types that are plain bytes with the same meaning on all machines.
PORTABLE = re.compile(
    r"[<>|](b1|[iu][1248]|f[248]|c8|c16|[SUV][1-9]\d{0,7}|[mM]8(\[([1-9]\d{0,8})?[A-Za-z]{1,2}\])?)"
)
MAX_DIMENSIONS = 64

ReadItems = Callable[[Any], list[Any]]


def encode(encoder: Encoder, value: Any) -> list[Any] | None:
    if type(value) in (np.ndarray, np.memmap):
        return ["array", *encode_array(encoder, np.asarray(value))]
    if isinstance(value, np.generic):
        return ["scalar", *encode_array(encoder, np.asarray(value))]
    if isinstance(value, np.dtype) and _is_simple(value):
        return ["dtype", *encode_array(encoder, np.empty(0, value))]
    if type(value).__name__ == "MaskedArray" and not value.dtype.hasobject:
        data, mask = np.asarray(value.data), np.ma.getmaskarray(value)
        parts = (data, mask, np.asarray(value.fill_value))
        return ["masked", *(encode_array(encoder, part) for part in parts)]
    return None


def _is_simple(dtype: Any) -> bool:
    is_portable = dtype.kind == "O" or PORTABLE.fullmatch(dtype.str) is not None
    return is_portable and dtype.kind != "V" and dtype.metadata is None


def decode(decoder: Decoder, index: int | None, kind: str, *parts: Any) -> Any:
    if kind == "masked":
        data, mask, fill = (decode_array(decoder.items, *part) for part in parts)
        has_objects = any(part.dtype.hasobject for part in (data, mask, fill))
        if mask.shape != data.shape or fill.shape != () or has_objects:
            raise ValueError("the parts of a masked array do not match")
        return np.ma.MaskedArray(data, mask, fill_value=fill)
    array = decode_array(decoder.items, *parts)
    if kind == "scalar" and array.shape == ():
        return array[()]
    if kind == "dtype":
        return array.dtype
    if kind != "array":
        raise ValueError("expected an array or a scalar")
    return array


def encode_array(encoder: Encoder, array: Any) -> list[Any]:
    """Returns the shape, the order in memory, the element type and the elements."""
    order = "F" if array.flags.f_contiguous and not array.flags.c_contiguous else "C"
    dtype = array.dtype
    if dtype.names:  # Field by field, because the padding between them is arbitrary.
        if dtype != np.dtype([(name, dtype[name]) for name in dtype.names]):
            encoder.note("a structured array that arrives without its padding")
        fields = [[name, *encode_array(encoder, array[name])] for name in dtype.names]
        return [list(array.shape), order, "fields", fields]
    if dtype.kind == "O":
        return [list(array.shape), order, "object", encoder.items(array.ravel(order))]
    if not PORTABLE.fullmatch(dtype.str):
        raise TypeError(f"an array of {dtype} cannot travel; convert it with astype")
    return [list(array.shape), order, dtype.str, base64(array.tobytes(order))]


def decode_array(read: ReadItems, shape: Any, order: Any, element: Any, content: Any) -> Any:
    """Creates an array. Its size follows from `content`, so `shape` cannot exhaust memory."""
    sizes = tuple(expect(int, size) for size in expect(list, shape))
    if len(sizes) > MAX_DIMENSIONS or not all(0 <= size <= sys.maxsize for size in sizes):
        raise ValueError("an array has an invalid shape")
    if element == "fields":
        return _structured(read, sizes, order, content)
    flat = objects(read(content)) if element == "object" else _plain(element, content)
    if flat.size != math.prod(sizes):
        raise ValueError("an array's shape does not match its content")
    return flat.reshape(sizes, order=order)


def objects(items: list[Any]) -> Any:
    """Returns a one-dimensional array of objects, without looking into them."""
    return np.fromiter(items, dtype=object, count=len(items))


def _plain(element: Any, content: Any) -> Any:
    if not PORTABLE.fullmatch(expect(str, element)):
        raise ValueError("an array has an invalid element type")
    raw = bytearray(from_base64(content))
    if element[1] == "U" and np.frombuffer(raw, f"{element[0]}u4").max(initial=0) > sys.maxunicode:
        raise ValueError("an array has invalid characters")
    if element[1] == "b" and np.frombuffer(raw, "u1").max(initial=0) > 1:
        raise ValueError("an array has invalid booleans")
    return np.frombuffer(raw, element)


def _structured(read: ReadItems, shape: tuple[int, ...], order: Any, content: Any) -> Any:
    fields = [(expect(str, name), decode_array(read, *parts)) for name, *parts in content]
    if not fields or any(field.shape[: len(shape)] != shape for _, field in fields):
        raise ValueError("the fields of an array do not match its shape")
    dtype = np.dtype([(name, field.dtype, field.shape[len(shape) :]) for name, field in fields])
    if dtype.itemsize == 0:
        raise ValueError("the fields of an array are empty")
    array = np.zeros(shape, dtype, order)
    for name, field in fields:
        array[name] = field
    return array

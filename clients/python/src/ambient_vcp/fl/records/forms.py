# SPDX-License-Identifier: Apache-2.0
"""The form of a record, which is its types and shapes, and made-up records of the same form."""

from __future__ import annotations

import hashlib
import math
import pickle
from collections.abc import Callable, Iterator, Mapping
from itertools import count
from typing import Any

import numpy

from ..tensors import Array

MADE_UP_RECORDS = 64


def map_fields(change: Callable[[Any], Any], record: Any) -> Any:
    """Applies `change` to each value in nested dicts, lists and tuples."""
    if isinstance(record, Mapping):
        return {name: map_fields(change, each) for name, each in record.items()}
    if isinstance(record, list | tuple):
        rebuild = getattr(record, "_make", list if isinstance(record, list) else tuple)
        return rebuild([map_fields(change, each) for each in record])
    return change(record)


def fields_of(record: Any) -> list[Any]:
    fields: list[Any] = []
    map_fields(fields.append, record)
    return fields


def form_of(record: Any) -> str:
    def describe(field: Any) -> object:
        return getattr(field, "dtype", type(field)), tuple(getattr(field, "shape", ()))

    return repr(map_fields(describe, record))


def digest_of(record: Any) -> bytes:
    """Hashes a record's values, without the label that pandas gives a row."""

    def content(field: Any) -> bytes:
        array = field.cpu().double().detach().numpy() if _is_tensor(field) else numpy.asarray(field)
        return pickle.dumps(array.tolist()) if array.dtype.hasobject else array.tobytes()

    return hashlib.sha256(b"\0".join(map(content, fields_of(record)))).digest()


def made_up(template: Any) -> Iterator[Any]:
    """Yields the same records for every template of one form, and none for None."""
    if template is not None:
        draw = numpy.random.default_rng(0)
        for _ in range(MADE_UP_RECORDS):
            yield map_fields(lambda field: _made_up_field(field, draw), template)


def _made_up_field(field: Any, draw: numpy.random.Generator) -> Any:
    """Varies the range, because a field may be a probability, a label, a length or a mask."""
    shape = tuple(getattr(field, "shape", ()))
    style = draw.integers(4)
    values: Array = draw.integers(0, 2, shape) + (style == 0)
    if style == 1 and math.prod(shape) > 1:
        values = numpy.ones(shape, int)
    if style < 2 and _is_float(field):
        values = draw.uniform(0, 1, shape) if style else draw.normal(0, 1, shape)
    return _like(field, values)


def blank(record: Any) -> Any:
    """Returns a template of the record's form. Its arrays take no memory."""

    def zeros(field: Any) -> Any:
        shape = tuple(getattr(field, "shape", ()))
        if _is_tensor(field):
            return field.new_tensor(0).expand(shape)
        if isinstance(field, numpy.ndarray):
            return numpy.broadcast_to(numpy.zeros((), field.dtype), shape)
        return _like(field, numpy.zeros(shape, int))

    return map_fields(zeros, record)


def with_label(
    template: Any, place: int, label: int, rest: int, draw: numpy.random.Generator
) -> Any:
    """Makes up a record whose field number `place` is filled with `label`. Other arrays of floats
    are random, and all remaining fields are filled with `rest`."""
    places = count()

    def fill(field: Any) -> Any:
        shape = tuple(getattr(field, "shape", ()))
        if next(places) == place:
            return _like(field, numpy.full(shape, label))
        if _is_float(field) and size_of(field) > 1:
            return _like(field, draw.uniform(0, 1, shape))
        return _like(field, numpy.full(shape, rest))

    return map_fields(fill, template)


def size_of(field: Any) -> int:
    return math.prod(getattr(field, "shape", ()))


def _is_float(field: Any) -> bool:
    return "float" in str(getattr(field, "dtype", type(field)))


def _like(field: Any, values: Array) -> Any:
    """Gives `values` the type of a field."""
    values = numpy.asarray(values)
    if _is_tensor(field):
        return field.new_tensor(values)
    if hasattr(field, "iloc"):
        return type(field)(values, *field.axes)
    if isinstance(field, numpy.ndarray | numpy.number | numpy.bool_):
        return values.astype(field.dtype)[()]
    return type(field)(values.item()) if type(field) in (bool, float, str) else values.tolist()


def _is_tensor(field: Any) -> bool:
    return hasattr(field, "new_tensor")

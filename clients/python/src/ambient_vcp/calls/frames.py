# SPDX-License-Identifier: Apache-2.0
"""Encodes and decodes pandas' frames, series, indexes and scalars.

They are built from arrays through pandas' public interface, so the two sides may have different
versions of pandas.
"""

from __future__ import annotations

import binascii
import datetime
import re
from typing import TYPE_CHECKING, Any

import numpy as np
import pandas as pd

from .arrays import ReadItems, decode_array, encode_array, objects
from .decoding import expect
from .standard import check_offsets

if TYPE_CHECKING:
    from .decoding import Decoder
    from .encoding import Encoder

FREQUENCY = re.compile(r"-?\d{0,6}[A-Za-z]{1,5}(-[A-Z0-9]{3,4})?")
MISSING = {"NA": pd.NA, "NaT": pd.NaT}
NULLABLE = {
    "b": pd.arrays.BooleanArray,
    "i": pd.arrays.IntegerArray,
    "u": pd.arrays.IntegerArray,
    "f": pd.arrays.FloatingArray,
}


def encode(encoder: Encoder, value: Any) -> list[Any] | None:
    kind = type(value)
    if kind in (pd.DataFrame, pd.Series) and not value.flags.allows_duplicate_labels:
        encoder.note(f"a {kind.__name__} that arrives without its flags")
    if kind is pd.DataFrame:
        columns = [_column(encoder, column) for _, column in value.items()]
        axes = [_index(encoder, axis) for axis in value.axes]
        return ["frame", encoder.encode(dict(value.attrs)), columns, *axes]
    if kind is pd.Series:
        parts = [_column(encoder, value), _index(encoder, value.index), encoder.encode(value.name)]
        return ["series", encoder.encode(dict(value.attrs)), *parts]
    if isinstance(value, pd.Index):
        return ["index", _index(encoder, value)]
    if isinstance(value, pd.api.extensions.ExtensionArray):
        return ["array", _column(encoder, pd.Series(value))]
    if kind in (pd.Timestamp, pd.Timedelta, pd.Period, pd.Interval):
        return ["scalar", _column(encoder, pd.Series([value]))]
    if isinstance(value, pd.api.extensions.ExtensionDtype):
        return _dtype(encoder, value)
    return next((["missing", name] for name, each in MISSING.items() if each is value), None)


def _dtype(encoder: Encoder, dtype: Any) -> list[Any] | None:
    """Encodes a type as an empty column, if that describes it exactly."""
    try:
        column = pd.Series([], dtype=dtype)
        return ["dtype", _column(encoder, column)] if column.dtype == dtype else None
    except TypeError:
        return None


def _index(encoder: Encoder, index: Any) -> list[Any]:
    names = encoder.items(index.names)
    if isinstance(index, pd.RangeIndex):
        return ["range", names, index.start, index.stop, index.step]
    if isinstance(index, pd.MultiIndex):
        levels = [_column(encoder, level) for level in index.levels]
        return ["levels", names, levels, [encode_array(encoder, codes) for codes in index.codes]]
    frequency = None
    if isinstance(index, (pd.DatetimeIndex, pd.TimedeltaIndex)) and index.freq is not None:
        if FREQUENCY.fullmatch(index.freqstr) and index.freq == index.freqstr:
            frequency = index.freqstr
        else:
            encoder.note("an index that arrives without its frequency")
    return ["labels", names, _column(encoder, index), frequency]


def _column(encoder: Encoder, column: Any) -> list[Any]:
    """Encodes the values of a series or an index."""
    dtype, values = column.dtype, column.array
    if isinstance(dtype, np.dtype):
        return ["plain", encode_array(encoder, column.to_numpy())]
    if isinstance(dtype, pd.CategoricalDtype):
        codes = encode_array(encoder, values.codes)
        return ["categories", codes, _column(encoder, dtype.categories), bool(dtype.ordered)]
    if isinstance(dtype, pd.DatetimeTZDtype):
        instants = encode_array(encoder, values.tz_convert(None).to_numpy())
        return ["zoned", instants, encoder.encode(dtype.tz), _checksum_of_offsets(values)]
    if isinstance(dtype, pd.PeriodDtype):
        return ["periods", encode_array(encoder, values.asi8), values.freqstr]
    if isinstance(dtype, pd.IntervalDtype):
        ends = [_column(encoder, end) for end in (values.left, values.right)]
        return ["intervals", *ends, values.closed]
    if isinstance(dtype, pd.StringDtype):
        return ["text", values.to_numpy(object, na_value=None).tolist(), dtype.na_value is pd.NA]
    if type(values) in NULLABLE.values():
        filled = values.to_numpy(dtype.numpy_dtype, na_value=dtype.numpy_dtype.type(0))
        return ["nullable", *(encode_array(encoder, part) for part in (filled, values.isna()))]
    raise TypeError(f"a column of {dtype} cannot travel; convert it with astype")


def _checksum_of_offsets(times: Any) -> int:
    offsets = times.tz_localize(None).asi8 - times.asi8
    return binascii.crc32(offsets.astype("<i8").tobytes())


def decode(decoder: Decoder, index: int | None, kind: str, *parts: Any) -> Any:
    match kind, parts:
        case "frame", (attributes, list(columns), rows, labels):
            frame = _read_frame(decoder, columns, _read_index(decoder, rows), labels)
            return _with_attributes(decoder, frame, attributes)
        case "series", (attributes, column, rows, name):
            series = _read_series(decoder, column, _read_index(decoder, rows))
            [series.name] = decoder.keys([name])
            return _with_attributes(decoder, series, attributes)
        case "index", (labels,):
            return _read_index(decoder, labels)
        case "array", (column,):
            return _series(_read_column(decoder, decoder.items, column)).array
        case "scalar", (column,):
            return _series(_read_column(decoder, decoder.items, column)).iloc[0]
        case "dtype", (column,):
            return _read_column(decoder, decoder.items, column).dtype
        case "missing", (str(name),):
            return MISSING[name]
    raise ValueError("expected a value of pandas")


def _with_attributes(decoder: Decoder, value: Any, attributes: Any) -> Any:
    if "__same__" in expect(dict, attributes):
        raise ValueError("the attributes of a frame cannot be shared")  # They would be copied.
    value.attrs = expect(dict, decoder.decode(attributes))
    return value


def _read_frame(decoder: Decoder, columns: list[Any], rows: Any, labels: Any) -> Any:
    positions = pd.RangeIndex(len(rows))  # Labels would make pandas align the columns.
    series = {i: _read_series(decoder, column, positions) for i, column in enumerate(columns)}
    frame = pd.DataFrame(series, index=positions)
    frame.index, frame.columns = rows, _read_index(decoder, labels)
    return frame


def _read_series(decoder: Decoder, column: Any, rows: Any) -> Any:
    series = _series(_read_column(decoder, decoder.items, column))
    series.index = rows  # Unlike the constructor, this never repeats a value to fill the rows.
    return series


def _series(values: Any) -> Any:
    return pd.Series(values, dtype=values.dtype, copy=False)


def _read_index(decoder: Decoder, tree: Any) -> Any:
    match tree:
        case ["range", [name], int(start), int(stop), int(step)]:
            return pd.RangeIndex(start, stop, step, name=decoder.keys([name])[0])
        case ["levels", names, list(levels), list(codes)]:
            labels = [_read_labels(decoder, level) for level in levels]
            places = [_vector(each, "i") for each in codes]
            return pd.MultiIndex(labels, places, names=decoder.keys(names))
        case ["labels", [name], column, frequency]:
            index = _read_labels(decoder, column)
            if frequency is not None:
                index = type(index)(index, freq=_frequency(frequency))
            [index.name] = decoder.keys([name])
            return index
    raise ValueError("expected an index")


def _read_labels(decoder: Decoder, column: Any) -> Any:
    values = _read_column(decoder, decoder.keys, column)
    return pd.Index(values, dtype=values.dtype, tupleize_cols=False)


def _read_column(decoder: Decoder, read: ReadItems, tree: Any) -> Any:
    match tree:
        case ["plain", array]:
            return _vector(array, "biufcmMOS", read)
        case ["categories", codes, categories, bool(ordered)]:
            labels = _read_labels(decoder, categories)
            return pd.Categorical.from_codes(_vector(codes, "i"), labels, ordered)
        case ["zoned", instants, zone, int(checksum)]:
            if not isinstance(tzinfo := decoder.decode(zone), datetime.tzinfo):
                raise ValueError("expected a time zone")  # pandas would open a file of that name.
            universal = pd.DatetimeIndex(_vector(instants, "M")).tz_localize("UTC")
            times = universal.tz_convert(tzinfo).array
            check_offsets(tzinfo, checksum, _checksum_of_offsets(times))
            return times
        case ["periods", ordinals, frequency]:
            dtype = pd.PeriodDtype(_frequency(frequency))
            return pd.arrays.PeriodArray(_vector(ordinals, "i"), dtype=dtype)
        case ["intervals", left, right, str(closed)]:
            ends = [_read_column(decoder, _no_objects, end) for end in (left, right)]
            return pd.arrays.IntervalArray.from_arrays(*ends, closed)
        case ["text", list(texts), bool(uses_na)] if set(map(type, texts)) <= {str, type(None)}:
            dtype = pd.StringDtype() if uses_na else pd.StringDtype(na_value=np.nan)
            return pd.array(objects(texts), dtype=dtype)
        case ["nullable", filled, missing]:
            values = _vector(filled, "biuf")
            return NULLABLE[values.dtype.kind](values, _vector(missing, "b"))
    raise ValueError("expected a column")


def _no_objects(trees: Any) -> list[Any]:
    raise ValueError("expected an array without objects")


def _vector(tree: Any, kinds: str, read: ReadItems = _no_objects) -> Any:
    array = decode_array(read, *tree)
    if array.ndim != 1 or array.dtype.kind not in kinds:
        raise ValueError("a column has an invalid shape or type")
    return array


def _frequency(text: Any) -> str:
    if not FREQUENCY.fullmatch(expect(str, text)):
        raise ValueError("expected a frequency")
    return str(text)

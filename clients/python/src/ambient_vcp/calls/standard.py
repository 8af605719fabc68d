# SPDX-License-Identifier: Apache-2.0
"""Encodes and decodes dates, numbers and containers of the standard library."""

from __future__ import annotations

import sys

from .decoding import expect

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable
    from typing import Any

    from .decoding import Decoder
    from .encoding import Encoder

DAY = ("year", "month", "day")
TIME = ("hour", "minute", "second", "microsecond")

# The types that are created from numbers, with their modules and the attributes for the numbers.
NUMERIC = {
    "complex": ("builtins", ("real", "imag")),
    "range": ("builtins", ("start", "stop", "step")),
    "date": ("datetime", DAY),
    "time": ("datetime", TIME),
    "datetime": ("datetime", DAY + TIME),
    "timedelta": ("datetime", ("days", "seconds", "microseconds")),
}
MODULES = {
    **{name: module for name, (module, _) in NUMERIC.items()},
    "timezone": "datetime",
    "ZoneInfo": "zoneinfo",
    "Decimal": "decimal",
    "Fraction": "fractions",
    "UUID": "uuid",
    "deque": "collections",
    "Counter": "collections",
    "OrderedDict": "collections",
}


def encode(encoder: Encoder, value: Any) -> list[Any] | None:
    name = type(value).__name__
    if type(value) is not getattr(sys.modules.get(MODULES.get(name, "")), name, None):
        return None
    if name in NUMERIC:
        numbers = [getattr(value, attribute) for attribute in NUMERIC[name][1]]
        if name not in ("time", "datetime"):
            return [name, numbers]
        return [name, numbers, encoder.encode(value.tzinfo), value.fold, _offset_by_rules(value)]
    if name == "timezone":
        return [name, *encoder.items(value.__getinitargs__())]
    if name == "ZoneInfo":
        return value.key and [name, value.key]
    if name == "Fraction":
        return [name, *encoder.items(value.as_integer_ratio())]
    if name == "deque":
        return [name, encoder.items(value), value.maxlen]
    if name in ("Counter", "OrderedDict"):
        return [name, encoder.items(value), encoder.items(value.values())]
    return [name, str(value)]


def decode(decoder: Decoder, index: int | None, name: str, *parts: Any) -> Any:
    kind = getattr(__import__(MODULES[name]), name)
    if name in ("time", "datetime"):
        numbers, zone, fold, offset = parts
        moment = kind(*_numbers(numbers), tzinfo=decoder.decode(zone), fold=expect(int, fold))
        check_offsets(moment.tzinfo, offset, _offset_by_rules(moment))
        return moment
    if name in NUMERIC:
        return kind(*_numbers(*parts))
    if name == "timezone":
        return kind(*decoder.items(list(parts)))
    if name == "Fraction":
        return kind(*(expect(int, number) for number in decoder.keys(list(parts))))
    if name == "deque":
        items, limit = parts
        queue = decoder.keep(index, kind(maxlen=limit))
        queue.extend(decoder.items(items))
        return queue
    if name in ("Counter", "OrderedDict"):
        keys, values = parts
        mapping = decoder.keep(index, kind())
        for key, value in zip(decoder.keys(keys), decoder.items(values), strict=True):
            mapping[key] = value
        return mapping
    [text] = parts
    if name == "ZoneInfo" and ("." in expect(str, text) or "\\" in text):
        raise ValueError("a time zone has an invalid name")
    return kind(expect(str, text))


def _offset_by_rules(moment: Any) -> float | None:
    """Returns the seconds ahead of UTC, if they depend on this machine's database of zones."""
    is_named = type(moment.tzinfo) is getattr(sys.modules.get("zoneinfo"), "ZoneInfo", None)
    offset = moment.utcoffset() if is_named else None
    return None if offset is None else float(offset.total_seconds())


def check_offsets(zone: object, sent: object, found: object) -> None:
    """A zone travels by its name, so the two sides may disagree about its offsets."""
    if sent != found:
        raise ValueError(
            f"the time zone {zone} has other rules on nodes than in the caller, so times would "
            "shift; convert them to UTC, or update the caller's tzdata"
        )


def encode_fixed_zone(encoder: Encoder, value: Any) -> Any:
    """Encodes a zone of dateutil or pytz as `timezone` if its offset is fixed, or returns None."""
    package = str(type(value).__module__).partition(".")[0]
    if package not in ("dateutil", "pytz"):
        return None
    import datetime

    if not isinstance(value, datetime.tzinfo) or (offset := value.utcoffset(None)) is None:
        return None
    encoder.note(f"a time zone of {package} that becomes a plain offset")
    return encoder.encode(datetime.timezone(offset))


def _numbers(trees: Any) -> list[Any]:
    if not set(map(type, expect(list, trees))) <= {int, float}:
        raise ValueError("expected numbers")
    return list(trees)


def in_order(members: Iterable[Any]) -> list[Any]:
    """Sorts the members of a set, whose own order depends on its history and on the process."""
    kinds = set(map(type, members))
    return sorted(members, key=None if kinds in ({str}, {int}) else _sort_key)


def _sort_key(value: Any, depth: int = 3) -> tuple[str, str, list[Any]]:
    """Describes a value without its address. Looks `depth` levels into mutable objects, which may
    form cycles."""
    from .instances import state_of

    kind = type(value)
    text, parts = "", []
    if isinstance(value, (tuple, frozenset)):
        parts = [_sort_key(item, depth) for item in value]
    elif kind is int:
        text = hex(value)
    elif isinstance(value, (str, bytes, int, float)) or kind.__name__ in MODULES:
        text = repr(value)
    elif str(kind.__module__).startswith(("numpy", "pandas", "pathlib")):
        text = repr(value)
    elif isinstance(value, type) or kind is type(in_order):
        text = value.__qualname__
    elif depth:
        inside = value if kind in (list, set) else state_of(value).values()
        parts = [_sort_key(item, depth - 1) for item in (value.items() if kind is dict else inside)]
    return kind.__qualname__, text, sorted(parts) if isinstance(value, (set, frozenset)) else parts

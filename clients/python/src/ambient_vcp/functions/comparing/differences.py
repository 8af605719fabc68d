# SPDX-License-Identifier: Apache-2.0
"""Finds the first difference between two decoded results. It runs no method of a sent class but
`__hash__` and `__eq__` of keys, which decoding runs too."""

from __future__ import annotations

import cmath
import dataclasses
import enum
import inspect
import math
import numbers
import os
import sys
from collections import OrderedDict, deque
from collections.abc import Iterable, Iterator
from typing import Any

from ...calls.instances import state_of
from ...many.items import shown
from ..origins import top_level
from ..reducing import reduced

RELATIVE = {2: 1e-2, 4: 1e-4, 8: 1e-9}  # the default tolerance, by the bytes of a float
# The rounding errors of an array's small elements stem from its large ones. So each may be off by
# this many units in the last place of the largest. The limit keeps one huge element, such as a fill
# value, from hiding real differences in the others.
ROUNDINGS, MAX_ROUNDING = 8, 1e-3
CONTEXT = 30  # the characters that are shown before and after a difference in a long text
# The values of these modules have a `repr` that shows more than `==` compares, such as a time zone.
SHOWN_IN_FULL = ("datetime", "decimal", "fractions", "pathlib", "uuid", "zoneinfo")
ADDRESSES = ("_stop_words_id",)  # scikit-learn's vectorizers keep the address of an object here.


@dataclasses.dataclass(frozen=True)
class Tolerance:
    relative: float | None = None  # None stands for the default of a float's size.
    absolute: float = 0

    @staticmethod
    def of(given: Any) -> Tolerance:
        """Reads the option `compare_tolerance`."""
        if given is None or isinstance(given, Tolerance):
            return given or Tolerance()
        parts = given if isinstance(given, (tuple, list)) and len(given) == 2 else (given, 0)
        if not all(isinstance(it, numbers.Real) and not isinstance(it, bool) for it in parts):
            raise TypeError(
                f"compare_tolerance is a relative tolerance such as 1e-6, or a pair of that and an "
                f"absolute one, not {given!r}"
            )
        if not all(0 <= it < math.inf for it in parts):
            raise ValueError(f"compare_tolerance must be finite and 0 or more, not {given!r}")
        return Tolerance(*map(float, parts))

    def relative_for(self, size: int) -> float:
        return RELATIVE[min(size, 8)] if self.relative is None else self.relative


@dataclasses.dataclass(frozen=True)
class Difference:
    place: str  # an expression such as result['rows'][3]
    first: str
    second: str
    is_of_floats: bool = False


def first_difference(first: Any, second: Any, tolerance: Tolerance) -> Difference | None:
    return next(_Walk(tolerance).values("result", first, second), None)


class _Walk:
    """Each method yields the differences between two values. Only the first is meaningful."""

    def __init__(self, tolerance: Tolerance) -> None:
        self._tolerance = tolerance
        self._seen: dict[tuple[int, int], object] = {}  # Holding the values keeps their ids unique.

    def values(self, place: str, a: Any, b: Any) -> Iterator[Difference]:
        if a is b:
            return
        kind, home = type(a), top_level(str(type(a).__module__))
        if kind is not type(b):
            yield Difference(place, _with_type(a), _with_type(b))
        elif kind in (float, complex):
            relative, absolute = self._tolerance.relative_for(8), self._tolerance.absolute
            is_close = cmath.isclose(a, b, rel_tol=relative, abs_tol=absolute)
            if not is_close and not (cmath.isnan(a) and cmath.isnan(b)):
                yield Difference(place, repr(a), repr(b), cmath.isfinite(a - b))
        elif kind in (str, bytes, bytearray):
            yield from _texts(place, a, b)
        elif kind in (int, bool, range):
            if a != b:
                yield Difference(place, shown([a]), shown([b]))
        elif kind is slice:
            for name in ("start", "stop", "step"):
                yield from self.values(f"{place}.{name}", getattr(a, name), getattr(b, name))
        elif isinstance(a, enum.Enum):
            yield Difference(place, str(a._name_), str(b._name_))
        elif inspect.isroutine(a):  # SciPy's objects have their own methods as attributes.
            yield from self.values(place, a.__name__, b.__name__)
        elif home in SHOWN_IN_FULL:
            if repr(a) != repr(b):
                yield Difference(place, repr(a), repr(b))
        elif (id(a), id(b)) not in self._seen:  # A result may have cycles, or repeat its parts.
            self._seen[id(a), id(b)] = a, b
            yield from self._objects(place, a, b, home)

    def _objects(self, place: str, a: Any, b: Any, home: str) -> Iterator[Difference]:
        numpy = sys.modules.get("numpy")
        if home == "numpy" and numpy and isinstance(a, (numpy.ndarray, numpy.generic)):
            yield from self._arrays(place, a, b)
        elif home == "pandas":
            yield from self._pandas(place, a, b)
        elif isinstance(a, BaseException):
            return  # Its message depends on the version of Python, so only its type counts.
        elif isinstance(a, (set, frozenset)):
            yield from self._sets(place, a, b)
        elif isinstance(a, dict):
            yield from self._members(place, "[{}]", dict(dict.items(a)), dict(dict.items(b)))
            if isinstance(a, OrderedDict):
                keys = ([*OrderedDict.__iter__(it)] for it in (a, b))
                yield from self._items(f"list({place})", *keys)
        elif isinstance(a, (list, tuple, deque)):
            base: Any = next(it for it in (list, tuple, deque) if isinstance(a, it))
            yield from self._items(place, [*base.__iter__(a)], [*base.__iter__(b)])
        elif home == "scipy" and hasattr(a, "tocoo"):
            yield from self._members(place, ".{}", _entries(a), _entries(b))
            return
        elif home in ("numpy", "scipy", "sklearn") and not hasattr(a, "__dict__"):
            yield from self.values(f"{place}.__reduce__()", _recipe(a), _recipe(b))
        elif home == "builtins":  # Classes and sentinels are equal only if identical.
            yield Difference(place, repr(a), repr(b))
        if home not in ("builtins", "numpy", "pandas"):
            yield from self._members(place, ".{}", _attributes(a), _attributes(b))

    def _items(self, place: str, a: list[Any], b: list[Any]) -> Iterator[Difference]:
        for index, pair in enumerate(zip(a, b, strict=False)):
            yield from self.values(f"{place}[{index}]", *pair)
        yield from self.values(f"len({place})", len(a), len(b))

    def _members(
        self, place: str, form: str, a: dict[Any, Any], b: dict[Any, Any]
    ) -> Iterator[Difference]:
        def inner(key: Any) -> str:
            return place + form.format(shown([key]) if "[" in form else key)

        # Some keys equal no copy of themselves, such as NaN, so the rest are paired in order.
        lone_a, lone_b = [it for it in a if it not in b], [it for it in b if it not in a]
        for key in a:
            if key in b:
                yield from self.values(inner(key), a[key], b[key])
        for one, other in zip(lone_a, lone_b, strict=False):
            if next(self.values(place, one, other), None):
                yield Difference(inner(one), shown([a[one]]), "missing")
            yield from self.values(inner(one), a[one], b[other])
        for key in lone_a[len(lone_b) :]:
            yield Difference(inner(key), shown([a[key]]), "missing")
        for key in lone_b[len(lone_a) :]:
            yield Difference(inner(key), "missing", shown([b[key]]))

    def _sets(self, place: str, a: Any, b: Any) -> Iterator[Difference]:
        lone_a, lone_b = _sorted(set(a) - set(b)), _sorted(set(b) - set(a))
        for pair in zip(lone_a, lone_b, strict=False):
            yield from self.values(f"a member of {place}", *pair)
        for member in lone_a[len(lone_b) :]:
            yield Difference(f"a member of {place}", shown([member]), "missing")
        for member in lone_b[len(lone_a) :]:
            yield Difference(f"a member of {place}", "missing", shown([member]))

    def _arrays(self, place: str, a: Any, b: Any) -> Iterator[Difference]:
        numpy = sys.modules["numpy"]
        if a.shape != b.shape:
            yield Difference(f"{place}.shape", str(a.shape), str(b.shape))
        elif a.dtype.names or b.dtype.names:
            fields = ({name: it[name] for name in it.dtype.names or ()} for it in (a, b))
            yield from self._members(place, "[{}]", *fields)
        elif a.dtype.kind != b.dtype.kind:
            yield Difference(f"{place}.dtype", str(a.dtype), str(b.dtype))
        elif hasattr(a, "mask"):
            yield from self._arrays(f"{place}.mask", *map(numpy.ma.getmaskarray, (a, b)))
            yield from self._arrays(f"{place}.compressed()", a.compressed(), b.compressed())
        elif a.dtype.kind == "O":
            for index in numpy.ndindex(a.shape):
                yield from self.values(_element(place, index), a[index], b[index])
        else:
            a, b = numpy.asarray(a), numpy.asarray(b)
            with numpy.errstate(all="ignore"):
                differs = numpy.asarray(~self._are_close(a, b))
                if not differs.any():
                    return
                index = numpy.unravel_index(differs.argmax(), differs.shape)
                is_of_floats = a.dtype.kind in "fc" and bool(numpy.isfinite(a[index] - b[index]))
            texts = (repr(it[index].item()) if a.dtype.kind in "SU" else it[index] for it in (a, b))
            first, second = map(str, texts)
            yield Difference(_element(place, index), first, second, is_of_floats)

    def _are_close(self, a: Any, b: Any) -> Any:
        numpy = sys.modules["numpy"]
        equal = numpy.asarray((a == b) | ((a != a) & (b != b)))  # noqa: PLR0124
        if a.dtype.kind not in "fc":
            return equal
        kind = min(a.real.dtype, b.real.dtype, key=lambda it: it.itemsize)
        relative = self._tolerance.relative_for(kind.itemsize)
        a, b = (it.astype(numpy.promote_types(it.dtype, float)) for it in (a, b))
        size = numpy.maximum(abs(a), abs(b))
        size = numpy.where(numpy.isfinite(size), size, 0)
        floor = 0.0
        if relative >= Tolerance().relative_for(kind.itemsize):
            rounding = float(numpy.finfo(kind).eps) * size.max(initial=0)
            floor = min(ROUNDINGS * rounding, MAX_ROUNDING)
        allowed = numpy.maximum(relative * size, max(floor, self._tolerance.absolute))
        return equal | (abs(a - b) <= allowed)

    def _pandas(self, place: str, a: Any, b: Any) -> Iterator[Difference]:
        """Compares labels, values and categories. Other types are left out, since the defaults for
        text and times depend on the version of pandas."""
        pandas = sys.modules["pandas"]
        if isinstance(a, (pandas.DataFrame, pandas.Series)):
            yield from self.values(f"{place}.attrs", a.attrs, b.attrs)
        if isinstance(a, pandas.DataFrame):
            yield from self._columns(f"{place}.columns", a.columns, b.columns)
            yield from self._columns(f"{place}.index", a.index, b.index)
            for at, label in enumerate(a.columns):
                column = f"{place}[{shown([label])}]"
                yield from self._columns(column, a.iloc[:, at], b.iloc[:, at])
        elif isinstance(a, pandas.Series):
            yield from self.values(f"{place}.name", a.name, b.name)
            yield from self._columns(f"{place}.index", a.index, b.index)
            yield from self._columns(place, a, b)
        elif isinstance(a, (pandas.Index, pandas.api.extensions.ExtensionArray)):
            yield from self._columns(place, a, b)
        elif repr(a) != repr(b):
            yield Difference(place, repr(a), repr(b))

    def _columns(self, place: str, a: Any, b: Any) -> Iterator[Difference]:
        pandas = sys.modules["pandas"]
        if isinstance(a, pandas.Index):
            yield from self._items(f"{place}.names", [*a.names], [*b.names])
        if all(isinstance(it.dtype, pandas.CategoricalDtype) for it in (a, b)):
            kind, first, second = f"{place}.dtype", a.dtype, b.dtype
            yield from self.values(f"{kind}.ordered", first.ordered, second.ordered)
            yield from self._columns(f"{kind}.categories", first.categories, second.categories)
        cells = f"{place}.iloc" if isinstance(a, pandas.Series) else place
        first, second = _numbers_of(a), _numbers_of(b)
        if len(a) != len(b) or first is None or second is None:
            yield from self._items(cells, _cells_of(a), _cells_of(b))
        elif first.dtype.kind != second.dtype.kind:
            yield Difference(f"{place}.dtype", str(a.dtype), str(b.dtype))
        else:
            yield from self._arrays(cells, first, second)


def _numbers_of(column: Any) -> Any:
    """Returns a column as an array, whose type decides the tolerance, or None if it has none."""
    numpy = sys.modules["numpy"]
    if isinstance(column.dtype, numpy.dtype):
        return column.to_numpy() if column.dtype.kind in "biufc" else None
    nullable = getattr(column.dtype, "numpy_dtype", None)
    is_of_floats = nullable is not None and nullable.kind == "f"
    return column.to_numpy(nullable, na_value=math.nan) if is_of_floats else None


def _cells_of(column: Any) -> list[Any]:
    is_missing = sys.modules["pandas"].isna
    return [None if is_missing(cell) is True else cell for cell in column.tolist()]


def _texts(place: str, a: Any, b: Any) -> Iterator[Difference]:
    if a != b:
        start = max(len(os.path.commonprefix([a, b])) - CONTEXT, 0)
        end = start + 2 * CONTEXT
        if max(len(a), len(b)) <= 2 * CONTEXT:
            yield Difference(place, repr(a), repr(b))
        else:
            yield Difference(f"{place}[{start}:{end}]", repr(a[start:end]), repr(b[start:end]))


def _attributes(value: Any) -> dict[str, Any]:
    return {name: it for name, it in state_of(value).items() if name not in ADDRESSES}


def _entries(sparse: Any) -> dict[str, Any]:
    """Returns the content of a sparse array in a form that is independent of its layout."""
    entries = sparse.tocoo(copy=True)
    entries.sum_duplicates()
    entries.eliminate_zeros()
    return {"shape": entries.shape, "nonzero()": entries.nonzero(), "tocoo().data": entries.data}


def _recipe(value: Any) -> Any:
    """Returns the data of a native object, such as a fitted tree, or else the name of its type."""
    try:
        return reduced(value)[1:3]
    except TypeError:
        return getattr(value, "__name__", type(value).__name__)


def _sorted(members: Iterable[Any]) -> list[Any]:
    """Orders the members of a set so that nearly equal floats meet."""

    def key(it: Any) -> tuple[Any, ...]:
        if type(it) is tuple:
            return 0, [*map(key, it)]
        return (1, it) if type(it) in (int, float) and it == it else (2, shown([it]))  # noqa: PLR0124

    return sorted(members, key=key)


def _element(place: str, index: tuple[int, ...]) -> str:
    return f"{place}[{', '.join(map(str, index))}]" if index else place


def _with_type(value: Any) -> str:
    text, name = shown([value]), type(value).__name__
    return text if value is None or text == f"<{name}>" else f"the {name} {text}"

# SPDX-License-Identifier: Apache-2.0
"""How the option `compare` tells values, exceptions and functions apart. No mesh is needed."""

import collections
import copy
import datetime
import enum
import functools
import importlib
import math
import random
import warnings
from decimal import Decimal

import pytest

from ambient_vcp import MeshWarning
from ambient_vcp.functions.comparing.compared_calls import raised_in
from ambient_vcp.functions.comparing.comparer import Comparer
from ambient_vcp.functions.comparing.differences import Tolerance, first_difference
from harness.calls.frames import example_frames, native_packages

Pair = collections.namedtuple("Pair", "a b")
Colour = enum.Enum("Colour", "RED BLUE")
NOON = datetime.datetime(2024, 1, 1, 12, tzinfo=datetime.UTC)


@pytest.fixture(scope="module")
def np():
    with native_packages():
        yield importlib.import_module("numpy")


@pytest.fixture
def pd(np):
    return importlib.import_module("pandas")


def found(first, second, tolerance=None):
    difference = first_difference(first, second, Tolerance.of(tolerance))
    return difference and f"{difference.place}: {difference.first}, {difference.second}"


@pytest.mark.parametrize(("first", "second", "expected"), [
    (1, True, "result: the int 1, the bool True"),
    (10**20, 10**20 + 1, f"result: {10**20}, {10**20 + 1}"),
    (1e-20, 1e-30, "result: 1e-20, 1e-30"),
    (math.inf, 1e308, "result: inf, 1e+308"),
    (math.nan, 0.0, "result: nan, 0.0"),
    ([1, 2], [1], "len(result): 2, 1"),
    ({"a": 1}, {"b": 1}, "result['a']: 1, missing"),
    ({}, {"b": 1}, "result['b']: missing, 1"),
    ({1, 2}, {1}, "a member of result: 2, missing"),
    (Pair(1, [2]), Pair(1, [3]), "result[1][0]: 2, 3"),
    (Colour.RED, Colour.BLUE, "result: RED, BLUE"),
    (Decimal("1.0"), Decimal("1.00"), "result: Decimal('1.0'), Decimal('1.00')"),
    ("x" * 99 + "a", "x" * 99 + "b", f"result[69:129]: '{'x' * 30}a', '{'x' * 30}b'"),
    (slice(1, 2), slice(1, 3), "result.stop: 2, 3"),
    (slice(1, 2), slice(1, 2), None),
    ({"a": 1, "b": 2}, {"b": 2, "a": 1}, None),
    ({float("nan"): 0.1 + 0.2}, {float("nan"): 0.3}, None),
    ({(1, 0.1 + 0.2), (2, 0.1 + 0.7)}, {(2, 0.8), (1, 0.3)}, None),
    ([KeyError("old words")], [KeyError("new words")], None),
])
def test_plain_values(first, second, expected):
    assert found(first, second) == expected


def test_equal_moments_in_other_zones_differ():
    assert found(NOON, NOON.astimezone(datetime.timezone(datetime.timedelta(hours=1))))


def test_cycles_and_repeated_parts_are_visited_once():
    value = [1]
    for _ in range(100):
        value = [value, value]
    value.append(value)
    assert found(value, copy.deepcopy(value)) is None


def test_arrays(np):
    grid = np.arange(6.0).reshape(2, 3)
    assert found(grid, grid + 1e-15) is None
    assert found(grid, grid + 1e-15, 0) == "result[0, 0]: 0.0, 1e-15"
    assert found(grid, grid + (grid > 4)) == "result[1, 2]: 5.0, 6.0"
    assert found(grid, grid.T) == "result.shape: (2, 3), (3, 2)"
    assert found(grid, grid.astype(int)) == "result.dtype: float64, int64"
    assert found(np.array([1e12, 0.5]), np.array([1e12, 0.6])) == "result[1]: 0.5, 0.6"
    assert found(*(np.array([np.inf, np.nan, it]) for it in (1, 2))) == "result[2]: 1.0, 2.0"
    assert found(np.array([np.inf]), np.array([-np.inf]))
    assert found(np.float32(1), np.float32(1.000001)) is None
    assert found(np.float64(1), np.float64(1.000001)) == "result: 1.0, 1.000001"
    assert found(np.array([2**62]), np.array([2**62 + 1]))
    assert found(np.array(["a", "b"]), np.array(["a", "c"])) == "result[1]: 'b', 'c'"
    assert found(np.array([None, {1}]), np.array([None, {2}])) == "a member of result[1]: 1, 2"
    assert found(*(np.array([(1, it)], "i4,f8") for it in (2, 3))) == "result['f1'][0]: 2.0, 3.0"
    assert "[1]" in found(*(np.array(["NaT", it], "M8[D]") for it in ("2024", "2025")))
    assert found(np.zeros((0, 2)), np.zeros((0, 2))) is None


def test_rounding_of_large_elements_excuses_only_small_differences(np):
    assert found(np.array([1, 1e-17]), np.array([1, -1e-17])) is None
    assert found(np.array([1, 1e-17]), np.array([1, -1e-17]), 1e-12) == "result[1]: 1e-17, -1e-17"
    assert found(*(np.array([2e8, it], "f4") for it in (40, 36))) == "result[1]: 40.0, 36.0"


def test_categories_attributes_and_nullable_floats(pd):
    def grades(order, ordered=True):
        return pd.Series(["a"], dtype=pd.CategoricalDtype(list(order), ordered))

    assert found(grades("ab"), grades("ba")) == "result.dtype.categories[0]: 'a', 'b'"
    assert found(grades("ab"), grades("ab", False)) == "result.dtype.ordered: True, False"
    noted = grades("ab")
    noted.attrs["unit"] = "m"
    assert found(noted, grades("ab")) == "result.attrs['unit']: 'm', missing"
    close, far = ([pd.Series([None, it], dtype="Float32") for it in (1, other)]
                  for other in (1.000001, 1.5))
    assert (found(*close), found(*far)) == (None, "result.iloc[1]: 1.0, 1.5")
    assert found(pd.Series([1]), pd.Series([1.0])) == "result.dtype: int64, float64"


def test_tables(np, pd):
    frame = pd.DataFrame({"name": ["a", None], "mean": [0.3, np.nan]})
    assert found(frame, frame.assign(mean=[0.1 + 0.2, np.nan]).astype({"name": object})) is None
    assert found(frame, frame.assign(mean=[0.3, 1])) == "result['mean'].iloc[1]: nan, 1.0"
    assert found(frame, frame.assign(name=["b", None])) == "result['name'].iloc[0]: 'a', 'b'"
    assert found(frame, frame[["name"]]) == "len(result.columns): 2, 1"
    assert found(frame["mean"], frame["mean"].set_axis([0, 2])) == "result.index[1]: 1, 2"
    for example in example_frames(np, pd):
        assert found(example, copy.deepcopy(example)) is None


@pytest.mark.parametrize(("log", "name"), [
    ("Traceback (most recent call last):\n  File x\na.b.<locals>.Odd: one\nOther: two\n", "Odd"),
    ("Traceback (most recent call last):\n  File x\nKeyError: 1\n\nDuring handling:\n\n"
     "Traceback (most recent call last):\n  File x\nStop\nambient_vcp: a note\n", "Stop"),
    ("  + Exception Group Traceback (most recent call last):\n  |   File x\n"
     "  | ExceptionGroup: a\n    | Traceback (most recent call last):\n    | KeyError: 1\n",
     "ExceptionGroup"),
    ("ValueError: invalid literal\n", "ValueError"),
    ("the last words of a program\ndone\n", ""),
])
def test_the_exception_is_read_from_a_log(log, name):
    assert raised_in(log) == name


def test_any_log_gives_a_name_or_nothing():
    parts = ["Traceback (most recent call last):", "\n", "  | ", "a.", "Error", ": ", "\x1b", " "]
    chance = random.Random(1)
    for _ in range(3000):
        name = raised_in("".join(chance.choices(parts, k=chance.randrange(20))))
        assert not name or name.isidentifier()


def test_calls_are_counted_by_the_code_that_they_run():
    def decorated(function):
        return lambda: function()  # noqa: PLW0108

    comparer = Comparer(1)
    for is_first in (True, False):
        functions = [lambda: 1, lambda: 2, abs, len, decorated(abs), decorated(len),
                     functools.partial(map, abs), functools.partial(map, len), Pair(1, 2)._asdict]
        assert [*map(comparer.selects, functions)] == [is_first] * len(functions)


def test_the_order_of_keys_counts_only_in_an_ordered_dict():
    first, second = map(collections.OrderedDict.fromkeys, ("ab", "ba"))
    assert found(first, second) == "list(result)[0]: 'a', 'b'"
    assert found(dict(first), dict(second)) is found(first, first.copy()) is None


def test_a_tolerance_without_compare_gets_a_warning():
    for mesh, options in (Comparer(), {"compare_tolerance": 0.1}), (Comparer(0, 0.1), {}):
        with pytest.warns(MeshWarning, match="compare_tolerance has no effect"):
            mesh.overridden_by(options)
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        assert Comparer(0, 0.1).overridden_by({"compare": 1}).tolerance.relative == 0.1
        assert Comparer(1).overridden_by({"compare_tolerance": 0.1}).count == 1
        assert Comparer().overridden_by({"compare": 0, "compare_tolerance": 0.1}).count == 0

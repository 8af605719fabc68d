# SPDX-License-Identifier: Apache-2.0
"""Native pandas for the tests' own process, and values to send with it."""

import datetime
import sys
from contextlib import contextmanager

import pytest

from harness.tools.interpreters import NUMPY
from harness.tools.packages import CACHE, installed, python314

PANDAS = ["pandas==3.1.2", "python-dateutil==4.0.0", "pytz==2026.6"]


@contextmanager
def native_packages():
    """Makes numpy, pandas and IPython importable, and yields their folder."""
    folder = _install("function-data", sys.executable, ["numpy==2.6.0", *PANDAS, "ipython==9.19.1"])
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(folder)
        yield folder


def packages_of_nodes():
    """Returns a folder with the interpreters' numpy and pandas, for `call_natively`."""
    return _install("function-data-of-nodes", python314(), [NUMPY, *PANDAS])


def _install(name, python, wanted):
    place = CACHE / name
    installed(place, wanted, [python, "-m", "venv", "venv"],
              [place / "venv/bin/pip", "install", "--quiet", "--no-compile", *wanted])
    [folder] = place.glob("venv/lib/python3.??/site-packages")
    return folder


def example_frames(np, pd):
    """Returns frames, series, indexes and scalars of every kind that can travel."""
    days = pd.date_range("2026-03-28", periods=3, tz=datetime.UTC, name="day")
    frame = pd.DataFrame({
        "int": [1, 2, 3], "float": [0.5, np.nan, 1], "text": ["a", None, "c"], "zoned": days,
        "object": pd.Series([(1, 2), None, "x"], dtype=object), "bins": pd.cut([1, 5, 9], 2),
        "kind": pd.Categorical(["b", None, "a"], ["b", "a"], ordered=True),
        "nullable": pd.array([1, None, 3], "Int32"), "flag": pd.array([True, None, False]),
        "string": pd.array(["a", None, ""], "string"), "naive": days.tz_localize(None),
        "month": pd.period_range("2026-01", periods=3, freq="M"), "gap": days - days[0]})
    frame.attrs["unit"] = "m"
    twins = pd.DataFrame([[1, 2.0], [3, 4.0]], [7, 7], ["a", "a"])
    return [frame, frame.set_index(days), frame.set_index(["text", "int"]), frame.iloc[:0], twins,
            frame[[]], pd.DataFrame(), frame.groupby("kind")[["int"]].agg(["min", "max"]),
            frame["bins"], frame["object"].rename(("a", 1)), days, frame.columns,
            frame["kind"].array, days[0], pd.Timedelta(1), pd.Period("2026Q1"), pd.Interval(0, 1),
            pd.NA, pd.NaT]


def assert_same(pd, found, expected, **tolerance):
    """Compares values of pandas or Python, or lists of them."""
    assert type(found) is type(expected)
    if isinstance(expected, list):
        for pair in zip(found, expected, strict=True):
            assert_same(pd, *pair, **tolerance)
    elif isinstance(expected, pd.DataFrame):
        pd.testing.assert_frame_equal(found, expected, **tolerance)
        assert found.attrs == expected.attrs
    elif isinstance(expected, pd.Series):
        pd.testing.assert_series_equal(found, expected, **tolerance)
    else:
        assert repr(found) == repr(expected)

# SPDX-License-Identifier: Apache-2.0
"""Arrays, frames and notebooks. A native Python with numpy and pandas stands in for the node."""

import datetime
import importlib
import json
import math
import os
import random
import struct
import sys
import warnings
import zoneinfo
from pathlib import Path

import pytest

from ambient_vcp import MeshWarning
from ambient_vcp.functions.definition import Definition
from ambient_vcp.functions.layer import Terms
from ambient_vcp.functions.results import decode_result
from ambient_vcp.functions.riders.stored import read_array, read_value
from harness.calls.frames import assert_same, example_frames, native_packages, packages_of_nodes
from harness.calls.modules import users_folder
from harness.calls.native import call_natively
from harness.calls.values import decode_damaged, encode


@pytest.fixture(scope="module")
def site():
    with native_packages() as folder:
        yield folder


@pytest.fixture
def np(site):
    return importlib.import_module("numpy")


@pytest.fixture
def pd(site):
    return importlib.import_module("pandas")


@pytest.fixture
def call(site, tmp_path):
    path = [packages_of_nodes()]
    return lambda *args, **keywords: call_natively(tmp_path, *args, path=path, **keywords)


@pytest.fixture
def arrays(np):
    grid = np.arange(6).reshape(2, 3)
    records = np.array([(1, [2.5, 3], "a")], [("n", "u1"), ("at", "f4", (2,)), ("name", "U2")])
    return [grid, grid.T, grid[:, ::2], grid.astype(">f8"), np.zeros((0, 4)), np.array(5), grid > 1,
            np.array([1j, np.nan]), np.array(["é", "abc"]), np.array([b"a"]), records,
            np.array(["2026-01", "NaT"], "M8[M]"), np.array([None, (1, 2), {3}], object),
            np.ma.masked_less(grid, 2), np.float32(0.1), np.float64(0.1), np.int64(2**40), np.True_,
            np.str_("a"), np.timedelta64(3, "h"), np.float16(1), np.uint64(2**63), records[0]]


@pytest.fixture
def frames(np, pd):
    return example_frames(np, pd)


def same(value):
    return value


def test_arrays_and_scalars_travel_both_ways(np, call, arrays):
    for sent, back in zip(arrays, call(same, arrays), strict=True):
        assert (type(back), back.dtype, back.shape) == (type(sent), sent.dtype, sent.shape)
        assert repr(back) == repr(sent)
        if type(sent) is np.ndarray:
            assert back.flags.writeable and back.flags.f_contiguous >= sent.flags.f_contiguous


def test_frames_travel_both_ways(pd, call, frames):
    for sent, back in zip(frames, call(same, frames), strict=True):
        assert repr(back) == repr(sent)
        assert_same(pd, back, sent, check_exact=True)


def test_the_types_of_columns_travel_both_ways(np, call, frames):
    types = [*frames[0].dtypes, np.dtype(">u2"), np.dtype("U3")]
    assert call(same, types) == types
    assert call(lambda frame: frame.dtypes, frames[0]).equals(frames[0].dtypes)


def test_a_frame_that_loses_its_flags_gets_a_warning(pd):
    with pytest.warns(MeshWarning, match="a Series that arrives without its flags"):
        Definition(same, False, (), ()).call([pd.Series().set_flags(allows_duplicate_labels=False)])


def test_a_fixed_zone_of_dateutil_can_be_returned(site):
    moment = importlib.import_module("dateutil.parser").parse("2026-01-02T03:04+05:30")
    assert decode_result(encode(moment, {}), {}).isoformat() == "2026-01-02T03:04:00+05:30"


@pytest.fixture
def two_zones(tmp_path):
    """Defines the zones Before and After, which are an hour apart."""
    header = b"TZif" + bytes(16) + struct.pack(">6i", 0, 0, 0, 0, 1, 4)
    for name, hours in (("Before", -8), ("After", -7)):
        (tmp_path / name).write_bytes(header + struct.pack(">ibb4s", hours * 3600, 0, 0, b"ABC"))
    zoneinfo.reset_tzpath([tmp_path])
    yield
    zoneinfo.reset_tzpath()


def test_a_time_is_refused_if_the_two_sides_have_other_rules_for_its_zone(pd, two_zones):
    moment = datetime.datetime(2026, 12, 1, 12, tzinfo=zoneinfo.ZoneInfo("Before"))
    for value in (moment, pd.Timestamp(moment), pd.Series([moment, None])):
        content = encode(value, {})
        assert_same(pd, decode_result(content, {}), value)
        with pytest.raises(ValueError, match="zone After has other rules on nodes.*tzdata"):
            decode_result(content.replace(b'"Before"', b'"After"'), {})


def test_a_function_uses_numpys_functions_types_and_objects(np, call):
    from numpy import sin
    from numpy.linalg import norm

    weights, kind = np.array([3.0, 4.0]), np.dtype("f4")

    def compute(generator, scale):
        return [norm(weights) * scale, sin(0), weights.astype(kind).nbytes, generator.integers(99)]

    expected = compute(np.random.default_rng(1), np.int8(2))
    assert call(compute, np.random.default_rng(1), scale=np.int8(2)) == expected


def test_an_array_that_differs_between_machines_is_refused(np):
    with pytest.raises(TypeError, match="an array of float128 cannot travel; convert it"):
        Definition(same, False, (), ()).call([np.zeros(1, np.longdouble)])


def test_an_argument_can_need_a_package(np, pd):
    definition = Definition(same, False, (), ())
    assert definition.call([1]).imports == set()
    assert definition.call([pd.Series([1])]).imports == {"numpy", "pandas"}
    with pytest.raises(TypeError, match="an argument needs numpy; the interpreter in use does not"):
        definition.check(definition.call([np.int64(1)]), ())


def test_numpys_floats_become_plain_ones_where_numpy_is_missing(np, tmp_path):
    assert repr(call_natively(tmp_path, same, np.float64(0.5))) == "0.5"


def test_the_named_nans_keep_their_identity(np, call, tmp_path):
    def identify(values, one):
        return [[x is np.nan, x is math.nan] for x in [*values, one]]

    values = [np.nan, "a", math.nan, float("nan"), np.nan]
    for each in (values, [*values, ()], np.array(values, object)):
        assert call(identify, each, one=np.nan) == identify(each, np.nan)
    assert call_natively(tmp_path, lambda xs: len(set(xs)), [np.nan, np.nan, float("nan")]) == 2


def test_a_generator_of_numpy_in_two_calls_gets_a_warning(np):
    definition, generator = Definition(same, False, (), ()), np.random.default_rng(0)
    definition.call([generator])
    with pytest.warns(MeshWarning, match="same random generator as an earlier call"):
        definition.call([generator])


@pytest.mark.filterwarnings("ignore")
def test_damaged_arrays_and_frames_are_refused_or_decoded(arrays, frames):
    encodings = [encode(value, {}) for value in arrays + frames]
    accepted = sum(1 for _ in decode_damaged(random.Random(4), encodings, {}, 5000))
    assert 100 < accepted < 4500


@pytest.mark.parametrize("parts", [
    [[1], "C", "|O", "AAAAAAAAAAA="],
    [[10**12], "C", "|V0", ""],
    [[10**12], "C", "<f8", "AAAAAAAAAAA="],
    [[10**12], "C", "fields", [["a", [10**12, 0], "C", "<f8", ""]]],
    [[1], "C", "<U1", "/////w=="],
], ids=["pointers", "empty elements", "short content", "empty fields", "no character"])
def test_an_array_is_never_larger_or_other_than_its_content(np, parts):
    with pytest.raises(ValueError, match="an array"):
        decode_result(json.dumps({"__arrays__": ["array", *parts]}).encode(), {})


CELLS = [
    "import numpy as np\nfrom dataclasses import dataclass\nSCALE = 1",
    "@dataclass\nclass Fit:\n    slope: float\n    def doubled(self): return Fit(2 * self.slope)",
    "def helper(x): return 0",
    "%config InteractiveShell.cache_size = 0\ndef helper(x): return SCALE * np.sum(x)",
    "def fit(x):\n    assert callable(open)\n    return Fit(helper(x)).doubled()",
    "SCALE = 5",
]


@pytest.fixture
def shell(site, tmp_path, monkeypatch):
    monkeypatch.setenv("IPYTHONDIR", str(tmp_path))
    monkeypatch.setitem(sys.modules, "__main__", sys.modules["__main__"])
    kind = importlib.import_module("IPython").InteractiveShell
    yield kind.instance()
    kind.clear_instance()


def test_a_function_travels_from_the_cells_of_a_notebook(np, call, shell):
    for cell in CELLS:
        shell.run_cell(cell, store_history=True).raise_error()
    assert call(shell.user_ns["fit"], np.arange(3)) == shell.user_ns["Fit"](30)


TIMED_CELLS = [
    "%%time\nimport math\nclass Half:\n    def of(self, x): return math.floor(x / 2)",
    "%%time\ndef first(x): return Half().of(x) + 1\nearlier = first\nfirst(2)",
    "%%time\ndef first(x): return Half().of(x) + 2\nboth = lambda x: [earlier(x), first(x)]",
]


def test_a_function_travels_from_a_timed_cell(shell, call):
    for cell in TIMED_CELLS:
        shell.run_cell(cell, store_history=True).raise_error()
    assert call(shell.user_ns["both"], 10) == [6, 7]
    shell.run_cell_magic("time", "", "def hidden(): pass")
    with pytest.raises(TypeError, match="%%time hide its source"):
        call(shell.user_ns["hidden"])


def test_large_arrays_and_frames_can_travel_as_files_of_their_own(np, pd, tmp_path):
    grid = np.arange(6000.0).reshape(3, -1).T
    frame = pd.DataFrame({"n": range(3000), "text": "a"})
    definition = Definition(same, False, (), (), terms=Terms(stores_large_values=True))
    call = definition.call([[grid, frame, grid]])
    assert len(call.input) < 10_000 and call.imports == {"numpy", "pandas"}
    for name, content in zip(("grid", "frame"), call.files.values(), strict=True):
        (tmp_path / name).write_bytes(content.read())
    assert np.array_equal(read_array(tmp_path / "grid", "<f8", grid.shape, "F"), grid)
    assert_same(pd, read_value(tmp_path / "frame"), frame)


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_numpys_handling_of_errors_gets_a_warning_if_it_would_raise(np):
    def own_handling(x):
        with np.errstate(all="raise"):
            return np.log(x)

    with np.errstate(all="ignore"):
        Definition(lambda x: np.log(x), False, (), ())
    with np.errstate(divide="raise"):
        Definition(own_handling, False, (), ())
        with pytest.warns(MeshWarning, match="numpy.seterr"):
            Definition(lambda x: np.log(x), False, (), ())


def test_a_memory_map_that_can_be_written_gets_a_warning(np, tmp_path):
    definition = Definition(len, False, (), ())
    with pytest.warns(MeshWarning, match="memmap travels as a copy"):
        definition.call([np.memmap(tmp_path / "cells", float, "w+", shape=2)])
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        definition.call([np.memmap(tmp_path / "cells", float, "r")])


MODEL = """from __future__ import annotations
import math
def rate(x):
    def inner(y: int): return math.floor(y) + 1
    return inner(x)
class Base:
    def get(self): return 0
class Cell(Base):
    def get(self): return super().get() + 1
    @property
    def size(self): return 0 + 1
def total(x): return [rate(x), Cell().get(), Cell().size]
"""


def test_functions_travel_as_autoreload_has_patched_them(shell, call, tmp_path):
    with users_folder(tmp_path) as load:
        model = load(MODEL)
        shell.run_cell("%load_ext autoreload\n%autoreload 2").raise_error()
        edited = "\n\n" + MODEL.replace("+ 1", "+ added()") + "def added(): return math.isqrt(9)\n"
        Path(model.__file__).write_text(edited)
        os.utime(model.__file__, (2**32, 2**32))
        shell.run_cell("pass").raise_error()
        assert model.rate.__code__.co_firstlineno == 1  # The module was not simply run again.
        assert call(model.total, 1) == model.total(1) == [4, 3, 3]


@pytest.mark.parametrize("before, after", [
    ("return dict(a=1)", "return dict(b=1)"),
    ("x()\n try: y()\n except E: pass", "try: x(); y()\n except E: pass"),
])
def test_a_small_edit_without_a_reload_is_refused(call, tmp_path, before, after):
    with users_folder(tmp_path) as load:
        model = load(f"def f():\n {before}\n")
        Path(model.__file__).write_text(f"\ndef f():\n {after}\n")
        with pytest.raises(TypeError, match="has changed since it was loaded"):
            call(model.f)

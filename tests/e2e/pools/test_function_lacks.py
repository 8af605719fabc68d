# SPDX-License-Identifier: Apache-2.0
"""A call gives the local result, or warns of what the sandbox lacked, and never both."""

import calendar
import csv
import runpy
import sys
import warnings
from collections.abc import Callable, Iterator
from datetime import date
from pathlib import Path
from typing import Any

import pytest

from ambient_vcp import Mesh, MeshWarning, Pool, TaskFailed, send
from ambient_vcp.functions.definition import Definition
from ambient_vcp.functions.habits.lacks import lacks_in
from ambient_vcp.functions.layer import Terms
from harness.calls.modules import users_folder
from harness.tools.interpreters import python_interpreter

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

Load = Callable[..., Any]
HEAD = """
import array, calendar, collections, copy, importlib, inspect, locale, os, pickle, random, struct
import hashlib, io, ipaddress, sys, time
from datetime import date, datetime
from fractions import Fraction
from pathlib import Path
from struct import Struct, unpack
from time import strftime
DAY, RANDOM = datetime(2024, 3, 5, 14, 7), random.Random
Pair = collections.namedtuple("Pair", "a b")
class Key:
    of = hash
    def __hash__(self): return hash((0.5, 2**40))
class Ratio(Fraction): pass
"""


@pytest.fixture(scope="module")
def mesh(server: Any, real_node: Any) -> Iterator[Mesh]:
    with Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
              python=python_interpreter()) as mesh:
        yield mesh


def define(function: Any) -> Definition:
    return Definition(function, False, (), ())


@pytest.fixture
def load(tmp_path: Path) -> Iterator[Load]:
    with users_folder(tmp_path) as load:
        yield lambda body, **others: load(f"{HEAD}def f(x=None):\n {body}", **others).f


@pytest.mark.parametrize("body, argument, why", [
    ("return struct.calcsize(x)", "2l", "native type 'l'"),
    ("return unpack('@L', x[:4])[0]", bytes(8), "native type 'L'"),
    ("return Struct('P').size", None, "native type 'P'"),
    ("return len(array.array('l', x))", bytes(8), "native type 'l'"),
    ("return array.array('L', [1]).tobytes()", None, "native type 'L'"),
    ("return hashlib.md5(array.array('l', x)).hexdigest()", [1, 2], "native type 'l'"),
    ("a = array.array('l', x); return io.BytesIO().write(a)", [1, 2], "native type 'l'"),
    ("return len(memoryview(x).cast('l'))", bytes(8), "native type 'l'"),
    ("return hash(x)", 0.1, "hash of a float"),
    ("return hash(x) % 7", 2**31 - 1, "hash of a float"),
    ("return list(map(hash, x))", [(1, 2)], "hash of a float"),
    ("random.seed(x); return random.random()", 0.1, "seeded a generator with a float"),
    ("return RANDOM(x).random()", -3.0, "seeded a generator with a float"),
    ("return DAY.strftime(x)", "%Y %l %^b", r"date format '%\^b', '%l'"),
    ("return strftime(x, time.gmtime(0))", "100%", "date format '%'"),
    ("return f'{x:%k}'", date.max, "date format '%k'"),
    ("return '{:%10B}'.format(DAY)", None, "date format '%10B'"),
    ("return format(DAY, x)", "%P", "date format '%P'"),
    ("locale.setlocale(locale.LC_ALL, x)", "de_DE.UTF-8", "locale 'de_DE.UTF-8'"),
    ("return calendar.LocaleTextCalendar(0, x).formatweekday(0, 9)", "fr_FR", "locale 'fr_FR'"),
])
def test_what_a_call_lacked_gets_a_warning(
    mesh: Mesh, load: Load, body: str, argument: Any, why: str
) -> None:
    with pytest.warns(MeshWarning, match=why):
        mesh.function(load(body))(argument)


@pytest.mark.parametrize("body, argument", [
    ("return [struct.calcsize(it) for it in x]", ["<l", "=L", "!l", "q", "4i", ""]),
    ("return sum(array.array('l', x))", [1, 2]),
    ("a = array.array('l', x); return io.StringIO().write(str(sum(a)))", [1, 2]),
    ("return array.array('q', x).tobytes(), sum(hash(it) for it in range(10_100))", [1, 2]),
    ("return [hash(it) for it in x], hash('a') == hash('a')", [7, -1, 3.0, 2**31 - 2, 1e999]),
    ("return len({Key(), Fraction(1, 3)}), Key().of(2), hash(('a', 0.5)) * 0", None),
    ("return [random.Random(it).random() for it in x]", [1, 2**70, -5, 3.0, "a"]),
    ("return DAY.strftime(x), f'{0.5:.1%}'", "%-d %e %b %4Y %f %% %%l %z%Z %c %G-%V é"),
    ("old = locale.setlocale(locale.LC_TIME, 'C'); locale.setlocale(locale.LC_TIME, old)", None),
    ("return pickle.loads(pickle.dumps(hash))(1), copy.deepcopy(strftime).__name__", None),
])
def test_what_is_the_same_on_nodes_gets_none(
    mesh: Mesh, load: Load, body: str, argument: Any
) -> None:
    function = load(body)
    assert mesh.function(exact=True)(function)(argument) == function(argument)


@pytest.mark.parametrize("pattern", ["**", "inner/**", "**/", "**/*", "**/*.txt"])
def test_a_search_for_files_finds_the_same_or_warns(
    mesh: Mesh, load: Load, tmp_path: Path, pattern: str
) -> None:
    folder = tmp_path / "data"
    (folder / "inner").mkdir(parents=True)
    (folder / "inner" / "a.txt").write_text("a")
    function = load("return sorted(str(it.relative_to(x[0])) for it in Path(x[0]).glob(x[1]))")
    with warnings.catch_warnings(record=True, action="always") as caught:
        is_same = mesh.function(function)([send(folder), pattern]) == function([folder, pattern])
    assert is_same != pattern.endswith("**")
    assert ["finds only folders" in str(it.message) for it in caught] == ([] if is_same else [True])


def test_a_pool_warns_of_a_built_in_function(mesh: Mesh) -> None:
    with Pool(mesh=mesh) as pool, pytest.warns(MeshWarning, match="hash of a float"):
        pool.map(hash, [0.1])


def test_the_default_locale_matters_if_the_caller_has_one(monkeypatch: pytest.MonkeyPatch) -> None:
    log = "ambient_vcp: lacked: locale \nambient_vcp: lacked: size Z\n"
    monkeypatch.setenv("LC_ALL", "C.UTF-8")
    assert not list(lacks_in(log))
    monkeypatch.setenv("LC_ALL", "de_DE")
    assert "'de_DE'" in "".join(lacks_in(log))


@pytest.mark.parametrize("body, is_reusable", [
    ("return struct.pack('<l', x), struct.unpack(f'>{x}L', x), struct.calcsize('d')", False),
    ("return f'{x:.1%} {x:>{x}}'", False),
    ("random.seed(hash(x)); return struct.pack('l', x), DAY.strftime(x), locale.atof(x)", True),
])
def test_a_call_gets_no_needless_rider(load: Load, body: str, is_reusable: bool) -> None:
    function = load(body)
    definition = Definition(function, False, (), (), terms=Terms(is_reusable=is_reusable))
    assert b"riders" not in definition.files[".ambient_vcp/function"]


def test_a_call_gets_only_the_watchers_that_it_needs(load: Load) -> None:
    sent = define(load("return random.Random(x).random()")).files[".ambient_vcp/function"]
    assert b"def watch_seeds" in sent
    assert b"def watch_dates" not in sent


@pytest.mark.parametrize("write", [
    "print(7, end='', file=sys.__stdout__, flush=True)",
    "sys.__stdout__.buffer.write(b'7')",
    "os.write(1, b'7')",
])
def test_digits_of_an_imported_module_stay_out_of_the_result(
    mesh: Mesh, load: Load, write: str
) -> None:
    function = load("import progress; return 5", progress=f"import os, sys\n{write}")
    assert mesh.function(files=["progress.py"])(function)() == 5


def test_the_stream_for_printed_text_works_like_a_file(
    mesh: Mesh, load: Load, capsys: pytest.CaptureFixture[str]
) -> None:
    function = mesh.function(stdout=True, exact=True)(load(
        "out = sys.stdout; print('a'); os.write(out.fileno(), b'b\\n'); print('c')\n"
        " with open(out.fileno(), 'w', closefd=False) as again: print('d', file=again)\n"
        " print('e'); 1 / x; return out.name, out.mode, out.buffer.mode, os.isatty(out.fileno())"))
    assert function(1) == ("<stdout>", "w", "wb", False)
    assert capsys.readouterr().out == "a\nb\nc\nd\ne\n"
    with pytest.raises(TaskFailed, match="a\nc\ne\n"):
        function(0)


def test_the_command_line_can_be_pickled(
    mesh: Mesh, load: Load, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "argv", ["fit.py", "--verbose"])
    function = load("return type(pickle.loads(pickle.dumps(sys.argv))) is list")
    with pytest.warns(MeshWarning, match="read sys.argv"):
        assert mesh.function(function)()


@pytest.mark.parametrize("method, argument", [
    ("Fraction.from_float", 0.5),
    ("Ratio.from_float", 0.5),
    ("Pair._make", [1, 2]),
    ("ipaddress.IPv4Address._prefix_from_prefix_string", "24"),
    ("date.fromisoformat", "2024-03-05"),
    ("importlib.machinery.BuiltinImporter.find_spec", "no_such_module"),
    ("importlib.machinery.PathFinder._path_hooks", "/no/such/folder"),
])
def test_class_methods_and_static_methods_of_libraries_travel(
    mesh: Mesh, load: Load, method: str, argument: Any
) -> None:
    function = load("return str(x[0](x[1]))")
    pair = eval(method, function.__globals__), argument
    assert mesh.function(function)(pair) == function(pair)


@pytest.mark.parametrize("lookup", [
    "getattr(sys.modules[__name__], x, None)",
    "hasattr(sys.modules.get('__main__'), x)",
    "sys.modules[type(x).__module__].__dict__.get(x)",
    "vars(importlib.import_module(__name__))",
    "inspect.getmembers(inspect.getmodule(f))",
    "f.__globals__.get(x)",
    "x in sys._getframe().f_globals",
])
def test_a_lookup_in_the_own_module_gets_a_warning(load: Load, lookup: str) -> None:
    with pytest.warns(MeshWarning, match="looks up names in its own module"):
        define(load(f"return {lookup}"))


def test_other_uses_of_modules_get_none(load: Load) -> None:
    function = load("return (sys.modules.get('json'), sys.modules[__name__].__name__,"
                    " sys._getframe().f_globals['__name__'], importlib.import_module(x))")
    assert define(function).files


@pytest.mark.parametrize("top, body, setting", [
    ("calendar.setfirstweekday(6)", "calendar.monthcalendar(2024, 3)", "setfirstweekday"),
    ("from calendar import *\nsetfirstweekday(6)", "monthcalendar(2024, 3)", "setfirstweekday"),
    ("from csv import reader\ncsv.field_size_limit(9)", "reader([])", "field_size_limit"),
    ("sqlite3.register_converter('a', int)", "sqlite3.connect('', detect_types=1)", "converter"),
    ("def main():\n kind = complex\n sqlite3.register_adapter(kind, str)\nmain()",
     "sqlite3.connect('')", "register_adapter"),
    ("mimetypes.add_type('a/b', '.ab')", "mimetypes.guess_type('')", "add_type"),
    ("ET.register_namespace('a', 'b')", "ET.tostring(1)", "register_namespace"),
    ("calendar.setfirstweekday(6)", "calendar.isleap(2024)", None),
    ("calendar.setfirstweekday(0)", "calendar.monthcalendar(2024, 3)", None),
    ("calendar.setfirstweekday(6)", "calendar.setfirstweekday(6), calendar.month(1, 1)", None),
    ("print(csv.field_size_limit())", "csv.reader([])", None),
    ("csv.field_size_limit(9)", "csv.writer(1)", None),
    ("sqlite3.register_converter('a', int)", "sqlite3.connect('')", None),
    ("locale.setlocale(locale.LC_TIME, 'C')", "locale.atof('1')", None),
    ("ET.register_namespace('a', 'b')", "ET.fromstring('')", None),
    ("collections.abc.Sized.register(type('A', (), {}))", "collections.Counter()", None),
])
def test_a_script_is_warned_of_the_settings_that_its_function_needs(
    tmp_path: Path, top: str, body: str, setting: str | None
) -> None:
    (script := tmp_path / "script.py").write_text(
        "import calendar, collections.abc, csv, locale, mimetypes, sqlite3\n"
        f"import xml.etree.ElementTree as ET\n{top}\ndef f(): return {body}\ndefine(f)")
    limit = csv.field_size_limit()
    with warnings.catch_warnings(record=True) as warned:
        warnings.simplefilter("always")
        try:
            runpy.run_path(str(script), {"define": define}, "__main__")
        finally:
            csv.field_size_limit(limit)
            calendar.setfirstweekday(0)
    found = [str(it.message) for it in warned if it.category is MeshWarning]
    assert [f"{setting} (script.py" in it for it in found] == ([True] if setting else [])

# SPDX-License-Identifier: Apache-2.0
"""Differences from a local worker that show only while a call runs."""

import os
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from ambient_vcp import Mesh, MeshWarning, send
from ambient_vcp.tasks import result_folder
from harness.calls.modules import users_folder
from harness.tools.interpreters import python_interpreter

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

HEAD = "import contextlib, glob, gzip, logging, os, re, tempfile\nfrom pathlib import Path\n"
TRIAL = "../data/treated/x.csv"


@pytest.fixture(scope="module")
def mesh(server, real_node):
    with Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
              python=python_interpreter()) as mesh:
        yield mesh


@pytest.fixture(autouse=True)
def load(tmp_path):
    for name in ("data/treated/x.csv", "data/treated/x.json", "data/units", "notebooks/a.csv"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("1")
    with users_folder(tmp_path / "notebooks") as load:
        yield lambda body: load(f"{HEAD}def f(p=None):\n {body}").f


def saved():
    files = filter(Path.is_file, Path("results").rglob("[!.]*"))
    return {str(it.relative_to("results")): it.read_text() for it in files}


@pytest.mark.parametrize("body", [
    "return p.parent.name == 'treated'",
    "return p.resolve().parents[0].stem[:2] == 'tr'",
    "return 'treated' in p.parts",
    "return p.parts[-2] == 'treated'",
    "text = str(p); open(text).close(); return 'treated' in text",
    "return f'{p}'.split('/')[-2] == 'treated'",
    "return os.path.basename(os.path.dirname(p)) == 'treated'",
    "return os.path.dirname(p).endswith('treated')",
    "return bool(re.search('treated', p.as_posix()))",
    "return p.match('treated/*')",
    "return str(p)",
])
def test_reading_the_name_of_a_hidden_folder_gets_a_warning(mesh, load, body):
    with pytest.warns(MeshWarning, match="name of a sent file's folder"):
        mesh.function(load(body))(send(TRIAL))


@pytest.mark.parametrize("body", [
    "return p.with_suffix('.json').exists()",
    "return os.path.exists(os.path.join(os.path.dirname(p), 'x.json'))",
    "return (p.parent.parent / 'units').exists()",
    "return len(list(p.parent.glob('x.*')))",
    "return len(os.listdir(p.parent))",
])
def test_missing_a_file_beside_a_sent_one_gets_a_warning(mesh, load, body):
    with pytest.warns(MeshWarning) as warned:
        mesh.function(load(body))(p=send(TRIAL))
    assert ["looked for 'sent/" in str(it.message) for it in warned] == [True]


@pytest.mark.parametrize("body, path", [
    ("return [p.read_text(), p.name, p.stem, p.parts[-1], p.match('*.csv')]", TRIAL),
    ("print(p); logging.info(f'reading {p}')\n with open(p) as file: return file.read()", TRIAL),
    ("text = str(p); gzip.open(text).close(); return text.endswith('.gz')", TRIAL),
    ("return [os.path.basename(p), os.path.splitext(p)[1], str(p).split('/')[-1]]", TRIAL),
    ("return [os.path.getsize(p), p.with_suffix('.none').exists(), Path(p).resolve().name]", TRIAL),
    ("return [[it.parent.name, it.parts[-2]] for it in p.glob('*/*.csv')]", "../data"),
    ("return [Path(os.path.join(p, it)).read_text() for it in os.listdir(p)]", "../data/treated"),
])
def test_other_uses_of_a_hidden_path_are_silent(mesh, load, body, path):
    function = load(body)
    assert mesh.function(function)(send(path)) == function(Path(path))


def test_sorting_files_of_different_hidden_folders_gets_a_warning(mesh):
    names = mesh.function(lambda *paths: [os.path.basename(it) for it in sorted(paths)])
    assert names(send("../data/treated/x.json"), send(TRIAL)) == ["x.csv", "x.json"]
    with pytest.warns(MeshWarning, match="name of a sent file's folder"):
        names(send("../data/units"), send(TRIAL))


def execute(path, statement):
    with closing(sqlite3.connect(path)) as database, database:
        return len(database.execute(statement).fetchall())


def test_a_database_comes_back_only_if_it_has_changed(mesh):
    execute("fits.db", "create table fits (slope)")
    select, insert = "select * from fits", "insert into fits values (1)"
    mesh.function(out="results")(execute)(send("fits.db"), select)
    assert not saved()
    mesh.function(out="results")(execute)(send("fits.db"), insert)
    assert (execute("fits.db", select), execute("results/fits.db", select)) == (0, 1)
    with pytest.warns(MeshWarning, match="wrote 'fits.db' .* discarded"):
        mesh.function(limits={"scratch_bytes": 1 << 20})(execute)(send("fits.db"), insert)


@pytest.mark.parametrize("body", [
    "os.write(os.open('a.csv', os.O_WRONLY), b'2')",
    "Path('new').write_text('2'); os.replace('new', 'a.csv')",
])
def test_a_changed_file_of_equal_size_comes_back(mesh, load, body):
    mesh.function(out="results", files=["a.csv"])(load(body))()
    assert saved() == {"a.csv": "2"} and Path("a.csv").read_text() == "1"


@pytest.mark.parametrize("body, argument, path", [
    ("os.makedirs('tmp', exist_ok=True); open('tmp/a', 'w').write('2'); open('/tmp/b', 'w')",
     None, "tmp/a"),
    ("p.write_text('2'); tempfile.mkstemp()", Path("tmp/deep/a"), "tmp/deep/a"),
    ("at = Path.cwd() / p; at.mkdir(exist_ok=True); (at / 'a').write_text('2'); tempfile.mkstemp()",
     "tmp", "tmp/a"),
    ("Path('a').write_text('2'); os.rename('a', './tmp/a')", None, "tmp/a"),
    ("Path('state', 'a').write_text('2')", None, "state/a"),
])
def test_files_in_a_relative_tmp_come_back(mesh, load, body, argument, path):
    mesh.function(out="results")(load(body))(argument)
    assert saved() == {path: "2"}


def test_a_file_below_a_computed_tmp_gets_a_warning(mesh, load):
    Path("tmp/trial-fits").mkdir(parents=True)
    with pytest.warns(MeshWarning, match="wrote 'tmp/trial-fits/a'"):
        mesh.function(out="results")(load("Path(p.lower(), 'trial-fits/a').write_text('2')"))("TMP")


@pytest.mark.parametrize("name, files, content", [("log", [], "2"), ("a.csv", ["a.csv"], "12")])
def test_appending_to_one_file_in_several_calls_gets_a_warning(mesh, load, name, files, content):
    append = mesh.function(out="results", files=files)(load("open(p, 'a').write('2')"))
    append(name)
    with pytest.warns(MeshWarning, match=f"several calls appended to {name} .* not merged"):
        append(name)
    assert saved() == {name: content} and Path("a.csv").read_text() == "1"


def test_appending_does_not_replace_the_rows_of_an_earlier_process(mesh, load):
    append = mesh.function(out="results")(load("open('log', 'a').write(p)"))
    append("1")
    result_folder._folder_at.cache_clear()
    with pytest.warns(MeshWarning, match="renamed to log.kept"):
        append("2")
    assert saved() == {"log": "2", "log.kept": "1"}


@pytest.mark.parametrize("body", [
    "try: return len(bytearray(p))\n except Exception: return None",
    "from concurrent.futures import Future\n future, sizes = Future(), [None]\n"
    " future.add_done_callback(lambda _: sizes.append(len(bytes(p))))\n"
    " future.set_result(0); return sizes[-1]",  # The library catches the error.
    "with contextlib.suppress(Exception): return len(bytes(p))",
    "held = []\n try:\n  while len(held) < p: held.append(bytes(400))\n  return p\n"
    " except Exception: pass",
])
def test_swallowing_a_refusal_of_memory_gets_a_warning(mesh, load, body):
    function = mesh.function(limits={"memory_mb": 64})(load(body))
    assert function(1) == 1
    with pytest.warns(MeshWarning, match="refused memory .*memory_mb"):
        assert function(1 << 29) is None


def test_swallowing_another_error_is_silent(mesh, load):
    assert mesh.function(load("try: 1 / 0\n except Exception as e: return str(e)"))() == (
        "division by zero")


def test_reading_a_variable_before_setting_it_gets_a_warning(mesh, monkeypatch):
    monkeypatch.setenv("STUDY", "1")

    def swap():
        old, os.environ["STUDY"] = os.getenv("STUDY"), "2"
        return old

    with pytest.warns(MeshWarning, match="variable STUDY"):
        mesh.function(swap)()

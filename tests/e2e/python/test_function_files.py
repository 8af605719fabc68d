# SPDX-License-Identifier: Apache-2.0
"""The files that functions and scripts read and write."""

import json
import os
import re
import tempfile
import warnings
from pathlib import Path

import pytest

from ambient_vcp import Mesh, MeshWarning, TaskFailed, send
from ambient_vcp.functions.habits.file_reports import FileReports
from ambient_vcp.functions.riders.watch import REPORT
from harness.calls.modules import users_folder
from harness.tools.interpreters import python_interpreter
from harness.tools.shell import Shell
from harness.tools.wheels import make_wheel, use_only_wheels_in

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

SCRATCH = {"scratch_bytes": 1 << 20}
HEAD = "import configparser, glob, os, sqlite3, tempfile\nfrom pathlib import Path\n"


@pytest.fixture(scope="module")
def mesh(server, real_node):
    with Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
              python=python_interpreter()) as mesh:
        yield mesh


@pytest.fixture(autouse=True)
def load(tmp_path):
    for name in ("a.csv", "data/b.csv", "data/c.csv", "deep/er/still/d.csv"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(name)
    with users_folder(tmp_path) as load:
        yield lambda source: load(HEAD + source).f


@pytest.mark.parametrize("source", [
    "def f(path=Path('a.csv')): return path.exists()",
    "PATHS = [os.path.abspath('a.csv')]\ndef f(): return [os.path.isfile(it) for it in PATHS]",
    "def f():\n try: return open(f'data/{chr(98)}.csv').read()\n except OSError: return ''",
    "from os import walk\ndef f(): return list(walk('data'))",
    "def f(): return glob.glob('*.csv')",
    "def f(): return len(list(Path().rglob('b.*')))",
    "def f(): return glob.glob('**/d.csv', recursive=True)",
    "def f(): return len(os.listdir())",
    "def f(): return configparser.ConfigParser().read('a.csv')",
])
def test_missing_a_file_that_exists_here_gets_a_warning(mesh, load, source):
    with pytest.warns(MeshWarning, match=r"looked for .*ambient_vcp\.send\(path\)"):
        mesh.function(load(source))()


@pytest.mark.parametrize("source", [
    "def f(): return glob.glob('data/*.csv')",
    "def f(): return os.listdir('data')",
    "def f(): return len(list(Path().rglob('*.csv')))",
])
def test_finding_only_some_of_the_files_gets_a_warning(mesh, load, source):
    with pytest.warns(MeshWarning, match=r"looked for '.*\*"):
        mesh.function(files={"data/b.csv": b""})(load(source))()


def test_a_folder_with_brackets_in_its_name_is_compared_too(mesh, load):
    os.rename("data", "run[1]")
    function = load("def f(): return os.listdir('run[1]')")
    with pytest.warns(MeshWarning, match="looked for 'run"):
        mesh.function(files={"run[1]/b.csv": b""})(function)()


@pytest.mark.parametrize("source", [
    "KEY = 'STUDY_A'\ndef f(): return os.getenv(KEY)",
    "def setting(name): return os.environ.get('STUDY_' + name)\ndef f(): return setting('A')",
    "def f(key='STUDY_A'): return key in os.environ",
    "def f(): return os.path.expandvars('$STUDY_A')",
])
def test_missing_a_variable_with_a_computed_name_gets_a_warning(mesh, load, source, monkeypatch):
    monkeypatch.setenv("STUDY_A", "1")
    with pytest.warns(MeshWarning, match="variable STUDY_A, .*env="):
        mesh.function(load(source))()
    assert mesh.function(env={"STUDY_A": "1"})(load(source))() in ("1", True)


@pytest.mark.parametrize("source", [
    "def f(): open('a.csv', 'a').close()",
    "def f(): Path('a.csv').write_text('resumed' if os.path.exists('a.csv') else 'begun')",
    "def f(): sqlite3.connect('a.csv').execute('create table a(b)')",
])
def test_continuing_a_file_that_exists_only_here_gets_a_warning(mesh, load, source):
    with pytest.warns(MeshWarning, match=r"looked for 'a\.csv'"):
        mesh.function(out="results")(load(source))()


@pytest.mark.parametrize("source, advice", [
    ("def f(): os.makedirs('/tmp/cache/joblib')", "scratch_bytes"),
    ("def f(): open('/tmp/work', 'w')", "/tmp only if it uses tempfile"),
    ("def f(): from itertools import newer", r'python_version="3\.13"'),
])
def test_an_error_names_its_remedy(mesh, load, source, advice):
    with pytest.raises(TaskFailed, match=advice):
        mesh.function(load(source))()


@pytest.mark.parametrize("source, options", [
    ("def f(): Path('result').write_text('1')", {"limits": SCRATCH}),
    ("def f(): sqlite3.connect('result').execute('create table a(b)')", {"limits": SCRATCH}),
    ("def f(): os.mkdir('/out'); open('/out/result', 'w')", {"limits": SCRATCH}),
    ("def f(): open('result', 'w').write('b')", {"limits": SCRATCH, "files": {"result": b"a"}}),
    ("def f(): os.rename(tempfile.mkstemp()[1], 'result')", {}),
    ("def f(at=os.getcwd()): os.makedirs(at); open(at + '/result', 'w')", {"limits": SCRATCH}),
    ("def f():\n try: open('result', 'w')\n except OSError: pass", {}),
])
def test_losing_a_file_gets_a_warning(mesh, load, source, options):
    with pytest.warns(MeshWarning, match="wrote '.*result' .* discarded.*out=FOLDER"):
        mesh.function(**options)(load(source))()


@pytest.mark.parametrize("source, options", [
    ("def f(path=Path('a.csv')): return [path.stem, os.path.exists('absent'), 'data']", {}),
    ("def f(): return [glob.glob('*.csv'), glob.glob('*.none'), os.path.exists('a.csv')]",
     {"files": ["a.csv"]}),
    ("def f(): return [sorted(os.listdir('data')), len(glob.glob('data/**/*', recursive=True))]",
     {"files": ["data"]}),
    ("import shutil\ndef f(): shutil.copy('data/b.csv', 'a.csv')",
     {"files": ["data"], "out": "results"}),
    ("import shutil\ndef f(): return [os.getenv('NOT_SET'), shutil.which('no such')]", {}),
    ("def f():\n with tempfile.TemporaryDirectory() as at: return Path(at, 'a').write_text('12')",
     {}),
    ("def f(): Path(tempfile.mkdtemp(), 'a').touch(); open('/tmp/b', 'w')", {}),
    ("def f():\n from importlib.metadata import entry_points as e\n return len(e(group='none'))",
     {"limits": SCRATCH}),
    ("def f(): open('work', 'w').close(); os.remove('work')", {"limits": SCRATCH}),
])
def test_a_call_that_misses_and_loses_nothing_is_silent(mesh, load, source, options):
    function = load(source)
    assert mesh.function(**options)(function)() == (
        None if "/tmp/b" in source else function())


def test_a_watched_call_fails_as_any_other(mesh, load):
    with pytest.raises(TaskFailed, match=r"'a.csv'\n.*ambient_vcp\.send") as failure:
        mesh.function(load("def f(): os.path.exists('a.csv'); open('a.csv')"))()
    assert "watch" not in failure.value.log


def test_only_calls_with_temporary_files_ask_for_scratch_space(mesh):
    def limits(function):
        task = mesh.function(function).submit()
        task.result()
        return mesh.request("GET", f"/tasks/{task.id}/settings").json()["limits"]

    assert limits(lambda: tempfile.gettempdir())["scratch_bytes"] > 0
    assert not limits(lambda: os.path.exists("absent")).get("scratch_bytes")


@pytest.mark.parametrize("report", [
    "[]", "[" * 50_000, '{"missing": 1}', '{"missing": [1], "lost": [null]}',
    json.dumps({"missing": ["\0", "//host/share", "/etc/passwd"], "listed": ["0 /*/*/*/*", "*"]})])
def test_a_forged_report_is_ignored(report):
    with warnings.catch_warnings(record=True) as warned:
        FileReports("f").read(REPORT + report)
    assert not warned


def read(*paths, **named):
    files = [file for path in (*paths, *named.values())
             for file in (sorted(path.iterdir()) if path.is_dir() else [path])]
    return [file.read_text() for file in files]


def test_marked_files_and_folders_travel(mesh, tmp_path_factory):
    twins = [tmp_path_factory.mktemp("twin") / "same" for _ in range(2)]
    for text, twin in zip(("1", "2" * 5000), twins, strict=True):
        twin.write_text(text)
    given = [send("data"), send("data/b.csv"), *map(send, twins)]
    assert mesh.function(files=["data"])(read)(*given) == read(*given)
    assert list(mesh.function(read).map(given[1:3], shared=send("a.csv"))) == [
        ["data/b.csv", "a.csv"], ["1", "a.csv"]]
    nested = {"table": [send("a.csv")]}
    assert mesh.function(lambda: [str(it) for it in nested["table"] if it.exists()])() == ["a.csv"]


def test_nothing_travels_that_is_not_marked(mesh):
    marked = send("data/b.csv")
    with pytest.warns(MeshWarning, match="looked for 'a.csv'"):
        assert mesh.function(lambda _, folder, other: [os.listdir(folder), os.path.exists(other)])(
            marked, marked.parent, "a.csv") == [["b.csv"], False]
    Path("data/link").symlink_to("../a.csv")
    with pytest.raises(TypeError, match="link cannot be sent: a link leads from the marked folder"):
        mesh.function(read)(send("data"))
    with pytest.raises(FileNotFoundError, match="absent"):
        send("absent")


def test_an_empty_folder_that_stays_behind_gets_a_warning(mesh):
    Path("data/empty").mkdir()
    with pytest.warns(MeshWarning, match="data/empty is not sent"):
        assert mesh.function(lambda it: len(os.listdir(it)))(send("data")) == 2


def test_the_files_that_calls_write_come_back(mesh):
    @mesh.function(out="results")
    def double(path):
        file = open(f"doubled/{path.name}", "w")  # It is left open, and its folder is not made.
        file.write(path.read_text() * 2)
        Path("/tmp/work").touch()
        return path.name

    assert list(double.map(map(send, ["a.csv", "data/b.csv"]))) == ["a.csv", "b.csv"]
    saved = {str(it): it.read_text() for it in Path("results").rglob("[!.]*") if it.is_file()}
    assert saved == {"results/doubled/a.csv": "a.csva.csv",
                     "results/doubled/b.csv": "data/b.csvdata/b.csv"}


def test_a_result_destroys_no_file(mesh):
    write = mesh.function(out=".")(lambda text: Path("a.csv").write_text(text))
    for text, why in (("1", "in the way of a result"), ("2", "also the result of an earlier call")):
        with pytest.warns(MeshWarning, match=why):
            write(text)
    assert [it.read_text() for it in sorted(Path().glob("a.csv*"))] == ["2", "a.csv", "1"]


def test_the_task_of_a_function_can_be_saved(mesh):
    write = mesh.function(limits={"files_bytes": 100})(lambda: Path("/out/a").write_text("1"))
    task = write.submit()
    assert mesh.save(task, "saved") == [Path("saved/a")] and mesh.file(task, "a") == b"1"
    with pytest.raises(TypeError, match="expected an answer or a task, not a int"):
        mesh.save(task.result(), "saved")


def test_a_package_may_import_what_the_sandbox_lacks(mesh, tmp_path, monkeypatch):
    make_wheel(tmp_path, "extra")
    wheel = make_wheel(tmp_path, "unix", files={"unix.py": """
try: import fcntl
except ImportError: fcntl = None
import mmap, os, pwd
class Mapped(mmap.mmap): pass
FACTS = [fcntl, os.getuid(), mmap.PAGESIZE]"""},
                       metadata=["Provides-Extra: more", "Requires-Dist: extra; extra == 'more'"])
    use_only_wheels_in(tmp_path, tmp_path / "cache", monkeypatch)

    @mesh.function(packages=[f"{wheel}[more]"])
    def facts():
        import extra
        import unix
        try:
            unix.Mapped(-1, 1)
        except OSError as error:
            return [*unix.FACTS, extra.VERSION, str(error)]

    assert facts() == [None, 1000, 4096, "1.0", "mmap.mmap cannot work in the sandbox"]


@pytest.fixture
def script(tmp_path):
    """A script that prints 6, in a folder with its modules and with files that it does not use."""
    files = {
        "fit.py": "'''\nimport secret\n'''  # import secret\nimport os, helper as h\n"
                  "try: import secret\nexcept ImportError: pass\ndef unused():\n  import secret\n"
                  "print(h.SIX, *sorted(os.listdir('study')))",
        "helper.py": "from lab import (\n  units as u,\n)\nSIX = 2 * u.THREE",
        "lab/__init__.py": "", "lab/units.py": "from .three import THREE",
        "lab/three.py": "THREE = 3", "secret.py": ""}
    (tmp_path / "study/lab").mkdir(parents=True)
    for name, text in files.items():
        (tmp_path / "study" / name).write_text(text)
    return "study/fit.py"


def sweep_with_vcp(vcp, script, count):
    Path("sweep.toml").write_text(f'program = "python"\nargv = ["{script}"]\ncount = {count}')
    source = Path(send.__code__.co_filename).parents[2]
    return vcp("sets", "submit", "sweep.toml", env={"PYTHONPATH": str(source)})


def test_a_sweep_finds_its_interpreter_and_the_modules_of_its_script(mesh, vcp, script):
    printed = "6 fit.py helper.py lab"
    sweep = mesh.sets.sweep("python", script, "{n}", parameters={"n": [1]})
    assert mesh.sets.table(sweep.id)[0]["output"].strip() == printed
    ran = sweep_with_vcp(vcp, script, count=1)
    assert ran.stdout.decode().strip() == printed, ran.stderr
    assert b"also sending what the script imports: 'study/helper.py'" in ran.stderr


def test_vcp_warns_if_no_file_is_kept(vcp, real_node, tmp_path, monkeypatch):
    def run(code, *command):
        ran = vcp(*command, "--scratch-mb", "1", "--out", "results", "--argv=-c", f"--argv={code}")
        assert ran.returncode == 0, ran.stderr
        return ran

    def warns(code, *command):
        return b"no files were kept" in run(code, *command).stderr

    both = "import os; open('/out/a', 'w'); open('b', 'w').write('1'); os.write(2, b'no line end')"
    Path("sweep.toml").write_text(f'program = "{python_interpreter()}"\nout_mb = 1\ncount = 1')
    for command in (["submit", python_interpreter()], ["sets", "submit", "sweep.toml"]):
        assert warns("open('a', 'w')", *command) and not warns("open('/out/a', 'w')", *command)
        ran = run(both, *command)
        assert re.search(rb"^(vcp: )?warning: (task .*: )?b was discarded", ran.stderr, re.M)
    Path("sweep.toml").write_text(f'program = "{python_interpreter()}"\ncount = 1')
    assert b"add --out-mb" in run("print(open('a', 'w'))", "sets", "submit", "sweep.toml").stderr
    use_only_wheels_in(tmp_path, tmp_path / "cache", monkeypatch)
    ran = vcp("submit", python_interpreter(), "--package", make_wheel(tmp_path, "any"), "--", "-c",
              "open('a.txt', 'w')")
    assert ran.returncode == 0 and b"a.txt will be discarded" in ran.stderr


def test_exec_fails_if_a_scripts_result_is_discarded(server, real_node, tmp_path, monkeypatch):
    use_only_wheels_in(tmp_path, tmp_path / "cache", monkeypatch)
    shell = Shell(server, tmp_path)
    (shell.folder / "s.py").write_text("import sys; print(open(sys.argv[1], 'w').write('new'))")
    call = f"--package {make_wheel(tmp_path, 'any')} {python_interpreter()} s.py"
    errors = shell.refusal(f"vcp exec {call} a.txt")
    assert "a.txt will be discarded, so nothing was delivered" in errors
    assert shell.run(f"vcp exec --accept {errors.split()[-1]} {call} a.txt")[0] == "3\n"
    shell.run(f"vcp exec {call} /out/a.txt")
    assert shell.files()["a.txt"] == b"new"

# SPDX-License-Identifier: Apache-2.0
"""Where calls on nodes could silently differ from local ones, they do not, or the user is told."""

import argparse
import errno
import logging
import os
import random
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import httpx
import pytest

from ambient_vcp import Mesh, MeshWarning, Pool, TaskFailed, send
from ambient_vcp.parallel import pool as pool_module
from ambient_vcp.tasks.answers import Answer
from harness import modules
from harness.calls.joblib_package import import_joblib
from harness.calls.modules import users_folder
from harness.calls.scripts import run_script
from harness.expect import ok
from harness.node import FakeNode
from harness.tools.interpreters import python_interpreter
from harness.wait import eventually

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

REUSE = {"reuse": True, "seed": 0}


@pytest.fixture(scope="module")
def mesh(server: Any, real_node: Any) -> Iterator[Mesh]:
    with Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
              python=python_interpreter()) as mesh:
        yield mesh


@pytest.fixture(params=["pool", "executor", "joblib"])
def run(request: Any, mesh: Mesh, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Maps a function in each of the three ways."""
    def run(function: Any, items: Any, **options: Any) -> list[Any]:
        if request.param == "joblib":
            joblib = import_joblib(monkeypatch)
            loop = joblib.Parallel(2, backend="vcp", mesh=mesh, **options)
            return loop(map(joblib.delayed(function), items))
        create = partial(Pool, mesh=mesh) if request.param == "pool" else mesh.executor
        with create(max_workers=2, **options) as workers:
            return list(workers.map(function, items))
    return run


# --- Unread failures

UNREAD = """
import contextlib, time, joblib
from ambient_vcp import Mesh, Pool
def fail(label): raise KeyError(label)
def use(start):
    pool = Pool()
    kept = start(pool)
    pool.close()
    pool.join()
    return kept

use(lambda pool: [pool.apply_async(fail, ["dropped"]) for _ in range(3)])
kept = use(lambda pool: pool.map_async(fail, ["kept"]))
use(lambda pool: pool.imap(fail, ["imap"]))
with Mesh().executor() as executor: executor.map(fail, ["executor"])
loop = joblib.Parallel(2, backend="vcp", return_as="generator")
unread = loop([joblib.delayed(fail)("loop")])
while not loop._aborting: time.sleep(0.05)

use(lambda pool: pool.apply_async(fail, ["handled"], error_callback=id))
with contextlib.suppress(KeyError): use(lambda pool: pool.apply_async(fail, ["handled"])).get()
with contextlib.suppress(KeyError): use(lambda pool: pool.imap(fail, ["handled"])).next()
with contextlib.suppress(KeyError):
    joblib.Parallel(2, backend="vcp")([joblib.delayed(fail)("handled")] * 2)
with Mesh().executor() as executor: future = executor.submit(fail, "handled")
future.exception()
with Pool(requirements={"labels": {"node": "absent"}}) as pool: cancelled = pool.apply_async(int)
cancelled.wait()
"""


def test_only_unread_failures_are_logged(server: Any, real_node: Any, tmp_path: Path) -> None:
    log = run_script(server, tmp_path, UNREAD).stderr
    for label in ("dropped", "kept", "imap", "executor", "loop"):
        assert f"KeyError: '{label}'" in log
    assert log.count("never read") == 5 and "2 more" in log and "handled" not in log


def test_a_wrong_token_is_logged(server: Any, tmp_path: Path) -> None:
    script = "import ambient_vcp\np = ambient_vcp.Pool()\np.apply_async(int)\np.close()\np.join()"
    log = run_script(server, tmp_path, script, VCP_TOKEN="wrong").stderr
    assert "never read" in log and "token" in log


# --- Snapshots

STUDY = """
import random, config
scale, bonus, rows, table, chance = 1, 1, [[1], [2]], [1] * 3000, random.Random(1)
class Item:
    def value(self): return bonus
class Reader:
    def value(self): return rows[0][0]
def nested(item): return item[0]["model"].value()
def total(item): return item.value() + scale + config.level + rows[0][0] + table[0]
def place(row): return [it is row for it in rows]
def grow(_): rows.append(0); return len(rows)
def draw(_): return chance.random()
"""


@pytest.fixture
def study(tmp_path: Path) -> Iterator[Any]:
    with users_folder(tmp_path) as load:
        yield load(STUDY, config="level = 1")


@pytest.mark.parametrize("options", [{}, REUSE])
@pytest.mark.parametrize("change", [
    "scale = bonus = config.level = 9", "rows[0][0] = 1.0", "table[0] = 9", "del scale",
    "rows.append(n for n in ())"])
def test_a_map_ignores_later_changes(mesh: Mesh, study: Any, options: Any, change: str) -> None:
    changed = threading.Event()
    with Pool(mesh=mesh, **options) as pool:
        results = pool.imap(study.total, (changed.wait() and study.Item() for _ in range(2)))
        exec(change, vars(study))
        changed.set()
        assert repr(list(results)) == "[5, 5]"


@pytest.fixture
def held(monkeypatch: pytest.MonkeyPatch) -> list[Any]:
    """Holds back the work of sending each map, which the test then calls."""
    work: list[Any] = []
    monkeypatch.setattr(pool_module, "_start_thread", work.append)
    return work


@pytest.mark.parametrize("options", [{}, REUSE])
def test_a_snapshot_has_nested_code(mesh: Mesh, study: Any, held: Any, options: Any) -> None:
    job = Pool(mesh=mesh, **options).map_async(study.nested, [({"model": study.Reader()}, 0)])
    study.rows[0][0] = 9
    held.pop()()
    assert job.get() == [1]


@pytest.mark.parametrize("change, named", [
    ("items[0]['n'] = 2", "an item"), ("items[1].n = 2", "an item"),
    ("rows[0][0] = 2", "a variable of Reader"), ("file.write_text('b')", "in.txt")])
def test_a_change_before_sending_is_reported(
    mesh: Mesh, study: Any, held: Any, tmp_path: Path, change: str, named: str
) -> None:
    (file := tmp_path / "in.txt").write_text("a")
    items = [{"n": 1}, study.Reader(), [send(file)]]
    early, late = (Pool(mesh=mesh).map_async(bool, items) for _ in range(2))
    held[0]()
    assert early.get() == [True] * 3
    exec(change, {"items": items, "rows": study.rows, "file": file})
    with pytest.warns(MeshWarning, match=f"{named} changed before the map of bool"):
        held[1]()
    assert late.get() == [True] * 3


def test_changed_initargs_are_reported(mesh: Mesh) -> None:
    pool = Pool(1, len, [numbers := [1]], mesh=mesh)
    assert pool.map(abs, [1]) == [1]
    numbers.clear()
    with pytest.warns(MeshWarning, match="initargs have changed"):
        pool.map(abs, [1])


AFTER_LOKY = """
import dataclasses, typing, joblib, ambient_vcp
@dataclasses.dataclass(frozen=True)
class Data:
    x: int
    more: list = dataclasses.field(default_factory=list)
class Named(typing.NamedTuple): x: int
class Plain:
    def __init__(self, x): self._x = x
    @property
    def x(self): return self._x * SCALE
SCALE = 2
def grown(item): return type(item)(item.x + 1)
items = [Data(1), Named(1), Plain(1)]
for backend in ("loky", "vcp"):
    print([it.x for it in joblib.Parallel(2, backend=backend)(map(joblib.delayed(grown), items))])
"""


def test_classes_travel_after_a_local_run(server: Any, real_node: Any, tmp_path: Path) -> None:
    assert run_script(server, tmp_path, AFTER_LOKY).stdout == "[2, 2, 6]\n" * 2


def test_options_of_other_workers_are_accepted_or_named(mesh: Mesh) -> None:
    assert mesh.executor(mp_context=object(), max_tasks_per_child=1).submit(int).result() == 0
    assert mesh.executor(initializer=None, initargs=()).submit(int).result() == 0
    with pytest.raises(TypeError, match=r"initializer= .* use ambient_vcp\.Pool"):
        mesh.executor(initializer=draw, initargs=[1]).submit(int)
    with pytest.raises(TypeError, match=r"seed_per_call= .* mesh\.executor"):
        mesh.function(draw, seed_per_call=0)


def test_a_global_is_encoded_once(mesh: Mesh) -> None:
    class Counted:
        def __reduce__(self) -> Any:
            type(self).copies += 1
            return int, (7,)
        copies = 0

    value = Counted()
    assert list(Pool(mesh=mesh).imap(lambda n: n + value, range(10))) == list(range(7, 17))
    assert Counted.copies == 1


def test_a_snapshot_keeps_identities_and_separates_calls(mesh: Mesh, study: Any) -> None:
    with Pool(mesh=mesh) as pool:
        assert pool.map(study.place, study.rows) == [[True, False], [False, True]]
        assert pool.map(study.grow, range(3), 3) == [3, 3, 3]
        assert pool.map([1, 2].pop, [0, 0], 2) == [1, 1]
        with pytest.warns(MeshWarning, match="same random generator"):
            list(pool.imap(study.draw, map(study.draw, range(2))))


def test_an_item_that_cannot_be_sent_fails_alone(mesh: Mesh) -> None:
    for unsendable in (threading.Lock(), httpx.URL):
        results = Pool(mesh=mesh).imap(str, [unsendable, 2])
        with pytest.raises(TypeError, match="cannot be sent"):
            next(results)
        assert list(results) == ["2"]


def test_a_costly_initializer_gets_advice(mesh: Mesh, caplog: pytest.LogCaptureFixture) -> None:
    numbers = range(1_000_000)
    Pool(1, int, mesh=mesh).map(sum, [numbers] * 4, 1)
    assert "chunksize" not in caplog.text
    assert list(Pool(1, sum, [numbers], mesh=mesh).imap(abs, range(4))) == [0, 1, 2, 3]
    assert caplog.text.count("pass a larger chunksize") == 1


# --- Seeds

def draw(_: object) -> int:
    return random.getrandbits(32)


def test_a_shared_seed_is_reported_unless_results_are_reused(run: Any) -> None:
    with pytest.warns(MeshWarning, match="seed_per_call=42"):
        first, second = run(draw, range(2), seed=42)
    assert run(draw, range(2), seed=42, reuse=True) == [first, first] == [second, second]


def test_a_calls_seed_follows_from_its_position(run: Any, mesh: Mesh) -> None:
    found = run(draw, [0] * 3, seed_per_call=42)
    with Pool(mesh=mesh, seed_per_call=42, reuse=True, name="seeded") as pool:
        assert pool.map(draw, [0] * 3, 2) == found
        found += [*pool.imap(draw, [0]), pool.apply(draw, [0])]
    assert len({*found, *run(draw, [0], seed_per_call=43)}) == 6
    assert mesh.tasks(name="seeded")[0].data["seed"] == 8244837863520837
    for mistake in ({"seed_per_call": True}, {"seed_per_call": 1, "seed": 1}):
        with pytest.raises(TypeError, match="seed_per_call"):
            run(draw, [0], **mistake)


# --- Errors of the sandbox

def guarded(way: int) -> Any:
    try:
        return [int, lambda: subprocess.run("true"), lambda: signal.alarm(0),
                lambda: os.system("true")][way]()
    except Exception:
        return None


def test_a_caught_refusal_is_reported(run: Any) -> None:
    assert run(guarded, [0]) == [0]
    for way, name in enumerate(["subprocess.Popen", "signal.alarm", "os.system"], 1):
        with pytest.warns(MeshWarning, match=f"guarded went on without {name}, because"):
            assert run(guarded, [way]) == [None]


def import_timer() -> None:
    from signal import setitimer  # noqa: F401


def import_resource() -> None:
    import resource  # noqa: F401


@pytest.mark.parametrize("work, name", [
    (import_timer, "signal.setitimer"), (import_resource, "resource"),
    (lambda: threading.Timer(1, int).start(), "threading.Thread"),
    (lambda: ThreadPoolExecutor().submit(int), "threading.Thread")])
def test_a_caught_import_or_thread_is_reported(run: Any, work: Any, name: str) -> None:
    def attempt(_: object) -> Any:
        try:
            return work()
        except Exception:
            return "fallback"

    with pytest.warns(MeshWarning, match=f"went on without {name}, because"):
        assert run(attempt, [0]) == ["fallback"]


def read_arguments(way: int) -> Any:
    parse = argparse.ArgumentParser().parse_args
    return [lambda: vars(parse([])), lambda: vars(parse()), lambda: "--fast" in sys.argv,
            lambda: len(sys.argv) > 1, lambda: sys.argv[1:]][way]()


def test_a_look_at_the_scripts_arguments_is_reported(run: Any, monkeypatch: Any) -> None:
    monkeypatch.setattr(sys, "argv", ["script.py"])
    assert run(read_arguments, [2]) == [False]
    sys.argv.append("--fast")
    assert run(read_arguments, [0]) == [{}]
    for way in range(1, 5):
        with pytest.warns(MeshWarning, match="read_arguments read sys.argv"):
            assert not run(read_arguments, [way])[0]
    with pytest.warns(MeshWarning, match="read sys.argv"):
        assert type(run(lambda _: sys.argv, [0])[0]) is list


SETTINGS = """
import sys, warnings, ambient_vcp
def fit(kind):
    try: warnings.warn("diverged", kind)
    except Warning: return None
sys.set_int_max_str_digits(0)
warnings.simplefilter("error", RuntimeWarning)
ambient_vcp.Pool().map(fit, [RuntimeWarning, FutureWarning], 1)
"""


@pytest.mark.parametrize("option, count", [("", 1), ("error::RuntimeWarning", 0)])
def test_lost_settings_are_reported(
    server: Any, real_node: Any, tmp_path: Path, option: str, count: int
) -> None:
    log = run_script(server, tmp_path, SETTINGS, PYTHONWARNINGS=option).stderr
    assert log.count("went on after") == log.count("went on after a RuntimeWarning") == count
    assert "fit runs with the default limit on digits" in log


def test_a_raised_recursion_limit_is_reported(run: Any, mesh: Mesh, request: Any) -> None:
    request.addfinalizer(partial(sys.setrecursionlimit, sys.getrecursionlimit()))
    sys.setrecursionlimit(5000)
    with pytest.warns(MeshWarning, match="default recursion limit"):
        run(draw, [0])
    run(lambda n: sys.setrecursionlimit(n), [5000])
    pool = Pool(1, sys.setrecursionlimit, [5000], mesh=mesh)
    assert pool.map(lambda _: sys.getrecursionlimit(), [0]) == [5000]


# --- Printed text

def restore(n: int) -> int:
    sys.stdout = sys.__stdout__
    print(n, end="")
    return n * n


def write_digit(n: int) -> int:
    os.write(1, b"3")
    return n * n


def write_line(n: int) -> int:
    with open(1, "w", closefd=False) as stream:
        print(n, file=stream)
    return n * n


@pytest.mark.parametrize("options", [{}, REUSE, {"stdout": True}])
def test_the_real_stdout_stays_out_of_the_result(run: Any, options: Any, capsys: Any) -> None:
    for function in (restore, write_digit, write_line):
        assert run(function, [3], **options) == [9]
    assert capsys.readouterr().out == ("333\n" if "stdout" in options else "")


def write_to(descriptor: int) -> int:
    with open(descriptor, "w", closefd=False) as stream:
        stream.write("7")
    return 5


def reopen(n: int) -> int:
    sys.stdout = open(1, "w")
    print(7, end="", flush=True)
    return n


@pytest.mark.parametrize("options", [{}, REUSE])
def test_digits_on_an_opened_descriptor_stay_out_of_the_result(run: Any, options: Any) -> None:
    assert run(write_to, [1], **options) == run(reopen, [5], **options) == [5]


def test_a_call_that_opens_another_descriptor_keeps_its_output(mesh: Mesh) -> None:
    task = mesh.function(write_to).submit(2)
    assert task.result() == 5
    assert Answer.read(task.info()).bytes == b"5"


def test_stdout_separates_digits_that_no_name_gives_away(run: Any, capsys: Any) -> None:
    def write(n: int) -> int:
        with open(**{"file": 1, "mode": "w", "closefd": False}) as stream:
            stream.write("7")
        return n

    assert run(write, [5], stdout=True) == [5]
    assert capsys.readouterr().out == "7"


def test_a_second_run_stays_outside_the_set(mesh: Mesh) -> None:
    request = partial(mesh._async._work.api.request, "POST", "/sets", json={"tasks": 1})
    set_id = mesh._loop.call(request).json()["set_id"]
    assert list(mesh.function(write_digit, set_id=set_id).map([3])) == [9]


def test_printed_text_arrives_whole_and_unchanged(run: Any, capsysbinary: Any) -> None:
    def write(size: int) -> None:
        print("é\r" * size)
        sys.stdout.buffer.write(b"\xff")
        sys.stdout.close()

    run(write, [200_000], stdout=True)
    assert capsysbinary.readouterr().out == "é\r".encode() * 200_000 + b"\n\xff"
    with pytest.warns(MeshWarning, match="reads the clock"):
        run(lambda _: print(time.time()), [0], stdout=True)


def test_a_call_prints_once_even_if_it_fails_or_runs_again(mesh: Mesh, capsys: Any) -> None:
    def hoard(n: int) -> None:
        print(n)
        sys.path.append("hoarded")
        if sys.path.count("hoarded") > 1 or n < 0:
            raise MemoryError

    with Pool(mesh=mesh, stdout=True) as pool:
        pool.map(hoard, [1, 2], 2)
        with pytest.raises(MemoryError):
            pool.apply(hoard, [-1])
    assert sorted(capsys.readouterr().out.split()) == ["-1", "1", "2"]
    with pytest.raises(TaskFailed, match="\n-1\nTraceback"):
        mesh.executor(stdout=True).submit(hoard, -1).result()


def test_a_terminal_gets_no_control_characters(mesh: Mesh, capsys: Any, monkeypatch: Any) -> None:
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    Pool(mesh=mesh, stdout=True).apply(print, ["\x1b[2J"])
    assert capsys.readouterr().out == "\\x1b[2J\n"


@pytest.mark.parametrize("workers, hints", [
    ("Pool()", 1), ("Mesh().executor()", 1), ("Pool(stdout=False)", 0)])
def test_redirected_output_gets_a_hint(
    server: Any, real_node: Any, tmp_path: Path, workers: str, hints: int
) -> None:
    ran = run_script(server, tmp_path, f"from ambient_vcp import *\n[*{workers}.map(print, 'ab')]")
    assert (ran.stdout, ran.stderr.count("stdout=True")) == ("", hints)
    assert ran.stderr.count("nor your logging handlers") == hints


# --- Results, timeouts and the log

@pytest.mark.parametrize("options", [{}, REUSE])
def test_an_exception_can_be_a_result(mesh: Mesh, options: Any) -> None:
    def describe(name: str) -> Any:
        error = FileNotFoundError(errno.ENOENT, "absent", name)
        error.reason = KeyError(Path(name))
        return error, error

    [(error, same)] = Pool(mesh=mesh, **options).map(describe, ["a"])
    assert (type(error), error.errno, error.filename) == (FileNotFoundError, errno.ENOENT, "a")
    assert error is same and error.reason.args == (Path("a"),)
    with pytest.raises(TaskFailed, match="cannot be returned"):
        Pool(mesh=mesh, **options).map(iter, [[]])


def test_a_batch_outlasts_a_lost_node_and_is_split_at_its_first_timeout(server: Any) -> None:
    node = FakeNode(server, "played", features=["files"])
    with Mesh(server.url, server.token("submitter", "timeouts"), ca_file=server.ca_file,
              python=modules.echo().encode()) as mesh:
        job = Pool(mesh=mesh, requirements=node.requirements()).map_async(abs, [7, 7], 2)
        lost = node.lease_one(30)
        node.token = ok(node.register()).get("node_token", node.token)
        retried = node.lease_one(30)
        assert retried["task_id"] == lost["task_id"]
        ok(node.result(retried, status="timeout"))
        eventually(lambda: mesh.tasks(status="cancelled"), "the end of the batch")
        for _ in range(2):
            ok(node.result(node.lease_one(30), b"[[7], null, []]"))
        assert job.get(60) == [7, 7]


def test_only_the_users_requests_are_logged(mesh: Mesh, server: Any, caplog: Any) -> None:
    caplog.set_level(logging.DEBUG)
    Pool(mesh=mesh).map(abs, [1])
    assert not [it for it in caplog.records if it.name.startswith("http")]
    httpx.get(f"{server.url}/readyz", verify=server.ca_file or True)
    assert "/readyz" in caplog.text
    caplog.set_level(logging.DEBUG, "ambient_vcp")
    mesh.nodes()
    assert "/nodes" in caplog.text

# SPDX-License-Identifier: Apache-2.0
"""The interpreter with numpy computes what a desktop does, and starts like the plain one.

This belongs to the step `science` of `scripts/test`, because the build takes long.
"""

import gzip
import hashlib
import json
import math
from pathlib import Path

import pytest

import ambient_vcp
from ambient_vcp.interpreter import NUMPY
from harness.node import FakeNode
from harness.tools.interpreters import native_numpy, numpy_interpreter, python_interpreter
from harness.tools.packages import succeed
from harness.tools.pauses import LocalRun

CASES = Path(__file__).with_name("numpy_cases.py")

DESCRIBE_TASK = """
import os, random, sys, time, warnings
print(sys.argv, sys.path, sys.flags, sys.getrecursionlimit(), sorted(globals()), __name__)
print(dict(os.environ), os.getcwd(), sorted(os.listdir("/")), open("data.txt").read())
print(int(time.time()), int(time.monotonic()), int(time.process_time()), random.random())
print(repr(sys.stdin.read()), warnings.filters[0][0] == "error", "é")
for s in (sys.stdin, sys.stdout, sys.stderr):
    print(s, s.errors, s.isatty(), s.seekable(), s.line_buffering, s.write_through, type(s.buffer))
print("to the log", file=sys.stderr)
"""


@pytest.fixture(scope="session")
def interpreter():
    return numpy_interpreter()


def same(found, expected, tolerance=1e-9):
    """Compares outcomes. Floats may differ by rounding, and everything else must be equal."""
    if isinstance(expected, dict):
        return found.keys() == expected.keys() and all(
            same(found[key], expected[key], tolerance) for key in found)
    if isinstance(expected, list):
        return len(found) == len(expected) and all(
            same(*pair, tolerance) for pair in zip(found, expected, strict=True))
    if isinstance(expected, float):
        both_nan = math.isnan(found) and math.isnan(expected)
        return both_nan or math.isclose(found, expected, rel_tol=tolerance, abs_tol=tolerance / 10)
    return found == expected


def test_types_values_warnings_and_errors_are_those_of_native_numpy(run_python, interpreter):
    lines = succeed(native_numpy(), CASES).splitlines()  # LAPACK prints complaints among them.
    [expected] = (json.loads(line) for line in lines if line.startswith("{"))
    ran = run_python(interpreter, "-c", CASES.read_text(), options=["--memory-mb", 512])
    assert ran.returncode == 0, ran.stderr.decode()
    found = json.loads(ran.stdout)
    assert found.keys() == expected.keys()
    differences = [f"{case}\n  here:   {found[case]!s:.1500}\n  native: {expected[case]!s:.1500}"
                   for case in expected if not same(found[case], expected[case])]
    assert not differences, "\n".join(differences)


def test_the_standard_library_works(check_standard_library, interpreter):
    check_standard_library(interpreter)


@pytest.mark.parametrize("arguments", [
    ["-c", DESCRIBE_TASK, "an argument", "ü"],
    ["-u", "-O", "-W", "error", "script.py", "--flag"],
    ["-m", "json.tool"],
    ["-c", "raise SystemExit(7)"],
    ["-c", "1 / 0"],
    ["-c", "import atexit; atexit.register(print, 'last'); print('first', end='')"],
    ["-c", "class A:\n def __del__(self): print('deleted')\na = A()"],
    ["missing.py"],
    ["--no-such-option"],
    ["--version"],
], ids=range(10))
def test_a_task_sees_nothing_of_the_snapshot(run_python, interpreter, tmp_path, arguments):
    (tmp_path / "script.py").write_text(DESCRIBE_TASK)
    (tmp_path / "data.txt").write_text("data")
    options = ["--file", "script.py", "--file", "data.txt", "--env", "A=b=c", "--env", "EMPTY=",
               "--seed", 5]
    plain, snapshot = (run_python(one, *arguments, options=options, stdin=b'{"a":\r\n1}')
                       for one in (python_interpreter(), interpreter))
    assert plain.stdout or plain.returncode
    assert (snapshot.returncode, snapshot.stdout.decode(), snapshot.stderr.decode()) == (
        plain.returncode, plain.stdout.decode(), plain.stderr.decode())


def test_files_that_were_left_open_are_complete(run_python, interpreter, tmp_path):
    code = ("import gzip\ndef cycle(): pass\n"
            "a = open('/out/a', 'w'); a.write('text')\n"
            "b = gzip.open('/out/b', 'w'); b.write(b'zip')")
    assert run_python(interpreter, "-c", code, options=["--out", "out"]).returncode == 0
    assert (tmp_path / "out/a").read_text() == "text"
    assert gzip.decompress((tmp_path / "out/b").read_bytes()) == b"zip"


def test_arrays_are_loaded_and_saved(run_python, interpreter, tmp_path):
    (tmp_path / "in").write_bytes(bytes(range(6)))
    code = """
import numpy as np
with open("in", "rb") as file:
    parts = [file.read(1), np.fromfile(file, "u1", 3).tolist(), file.read()]
for _ in range(2000):  # This would run out of descriptors if they stayed open.
    np.save("/out/a.npy", parts[1])
np.load("/out/a.npy").astype("u1").tofile("/out/raw")
print(parts)
"""
    ran = run_python(interpreter, "-c", code, options=["--file", "in", "--out", "out"])
    assert ran.stdout == rb"[b'\x00', [1, 2, 3], b'\x04\x05']" + b"\n", ran.stderr.decode()
    assert (tmp_path / "out/raw").read_bytes() == bytes([1, 2, 3])


def test_random_numbers_follow_the_seed_of_the_task(run_python, interpreter):
    code = "import numpy as np; print(np.random.random(), np.random.default_rng().random())"
    runs = [run_python(interpreter, "-c", code, options=["--seed", seed]) for seed in (1, 1, 2)]
    first, again, other = (ran.stdout.split() for ran in runs)
    assert first == again and len({*first, *other}) == 4


@pytest.mark.parametrize("size", [2**29, 2**32 + 8, 2**48 + 8])
def test_an_array_beyond_the_memory_limit_is_an_error(run_python, interpreter, size):
    ran = run_python(interpreter, "-c", f"import numpy; numpy.empty({size}, 'u1')")
    assert b"Unable to allocate" in ran.stderr


def test_addresses_above_two_gibibytes_work(run_python, interpreter):
    code = ("import numpy as np; low = np.empty(2**31, 'u1'); a = np.ones((200, 200))\n"
            "print(a.ctypes.data > 2**31, (a @ a.copy()).sum())")
    ran = run_python(interpreter, "-c", code, options=["--memory-mb", 3000])
    assert ran.stdout == b"True 8000000.0\n", ran.stderr.decode()


def test_with_only_old_nodes_a_function_gets_the_plain_interpreter(start_daemon):
    daemon = start_daemon()
    FakeNode(daemon, "old")

    def rarely_needs_numpy(needed):
        if needed:
            import numpy  # noqa: F401

    with ambient_vcp.Mesh(daemon.url, daemon.token("submitter"), ca_file=daemon.ca_file) as mesh:
        with pytest.warns(ambient_vcp.MeshWarning, match="without numpy until a node is upgraded"):
            task = mesh.function(rarely_needs_numpy).submit(False)
        plain = hashlib.sha256(python_interpreter().read_bytes()).hexdigest()
        assert task.info().data["module_id"] == f"sha256:{plain}"
        task.cancel()


@pytest.mark.usefixtures("real_node")
def test_a_function_that_imports_numpy_runs_on_a_node(server, interpreter):
    is_pinned = hashlib.sha256(interpreter.read_bytes()).hexdigest() == NUMPY.sha256
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
                          python=None if is_pinned else interpreter) as mesh:

        @mesh.function
        def trace_of_square(n):
            import numpy as np

            a = np.diag(np.arange(float(n)))
            return float(np.trace(a @ a))

        assert list(trace_of_square.map([3, 100])) == [5, 328350]


def test_a_computation_continues_in_other_processes(programs, interpreter, tmp_path):
    script = """
import numpy as np
chance = np.random.default_rng()
a = chance.normal(size=(60, 60))
for _ in range(20):
    a = np.linalg.qr(a @ chance.normal(size=a.shape))[0] + np.fft.fft2(a).real / 99
np.save("/out/a", a)
"""
    run = LocalRun(programs, tmp_path, [interpreter, "--", "-c", script])
    ending, states = run.check_pauses(10)
    assert ending.code == 0 and "a.npy" in {file.name for file in ending.files} and states >= 6

# SPDX-License-Identifier: Apache-2.0
"""An interpreter that resumes from its snapshot behaves like a native one that starts afresh.

test_python313.py runs these tests again for that version.
"""

import gzip
import subprocess

import pytest

from harness.tools.interpreters import DEBIAN_PYTHON, python_interpreter

DESCRIBE_TASK = """
import os, sys, warnings
print(sys.argv, __name__, __debug__, sys.getrecursionlimit(), sorted(globals()))
with open("data.txt") as file:
    print(os.environ["A"], repr(os.environ["EMPTY"]), file.read())
print(repr(sys.stdin.read()), warnings.filters[0][0] == "error", "é")
for s in (sys.stdin, sys.stdout, sys.stderr):
    print(s, s.errors, s.line_buffering, s.write_through, type(s.buffer))
print("to the log", file=sys.stderr)
"""

COMMAND_LINES = {
    "a command": ["-c", DESCRIBE_TASK, "an argument", "ü"],
    "a script with options": ["-u", "-O", "-W", "error", "script.py", "--flag"],
    "a module": ["-m", "json.tool"],
    "an exit code": ["-c", "raise SystemExit(7)"],
    "an exception": ["-c", "1 / 0"],
    "atexit": ["-c", "import atexit; atexit.register(print, 'last'); print('first', end='')"],
    "a finaliser": ["-c", "class A:\n def __del__(self): print('deleted')\na = A()"],
    "a finaliser after sys.exit": [
        "-c", "class A:\n def __del__(self): print('deleted')\na = A()\nraise SystemExit(3)"],
    "a finaliser after an exception": [
        "-c", "class A:\n def __del__(self): print('deleted')\n(lambda a: 1 / 0)(A())"],
    "long integers": ["-X", "int_max_str_digits=0", "-c", "print(len(str(10**5000)))"],
    "tracing": ["-X", "tracemalloc=3", "-c", "import tracemalloc as t; print(t.is_tracing())"],
    "a missing script": ["missing.py"],
    "an unknown option": ["--no-such-option"],
}


@pytest.fixture
def interpreter():
    return python_interpreter()


@pytest.fixture
def native_python():
    return DEBIAN_PYTHON


@pytest.mark.parametrize("case", COMMAND_LINES)
def test_a_task_sees_nothing_of_the_snapshot(run_python, interpreter, native_python, tmp_path,
                                             case):
    (tmp_path / "script.py").write_text(DESCRIBE_TASK)
    (tmp_path / "data.txt").write_text("data")
    arguments, stdin = COMMAND_LINES[case], b'{"a":\r\n1}'
    options = ["--file", "script.py", "--file", "data.txt", "--env", "A=b=c", "--env", "EMPTY="]
    ran = run_python(interpreter, *arguments, options=options, stdin=stdin)
    native = subprocess.run([native_python, "-S", "-X", "utf8", *arguments], input=stdin,
                            env={"A": "b=c", "EMPTY": ""}, cwd=tmp_path, capture_output=True)
    assert native.stdout or native.returncode
    assert ran.stdout.decode() == native.stdout.decode()
    if native.returncode:
        assert f"exited with code {native.returncode}" in ran.stderr.decode()
    else:
        assert (ran.returncode, ran.stderr.decode()) == (0, native.stderr.decode())


def test_files_that_were_left_open_are_complete(run_python, interpreter, tmp_path):
    code = ("import gzip\ndef cycle(): pass\n"
            "a = open('/out/a', 'w'); a.write('text')\n"
            "b = gzip.open('/out/b', 'w'); b.write(b'zip')")
    assert run_python(interpreter, "-c", code, options=["--out", "out"]).returncode == 0
    assert (tmp_path / "out/a").read_text() == "text"
    assert gzip.decompress((tmp_path / "out/b").read_bytes()) == b"zip"


def test_random_numbers_follow_the_seed_of_the_task(run_python, interpreter):
    code = "import random, secrets, uuid; print(random.random(), secrets.token_hex(), uuid.uuid4())"
    runs = [run_python(interpreter, "-c", code, options=["--seed", n]) for n in (1, 1, 2)]
    first, again, other = (ran.stdout.split() for ran in runs)
    assert first == again and len({*first, *other}) == 6

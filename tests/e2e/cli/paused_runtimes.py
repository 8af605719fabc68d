# SPDX-License-Identifier: Apache-2.0
"""Moves programs with large runtimes from process to process. The step `suites` runs this file."""

from pathlib import Path
from typing import Any

from harness.tools.interpreters import python_interpreter
from harness.tools.packages import succeed
from harness.tools.pauses import LocalRun

ROOT = Path(__file__).parents[3]

SCRIPT = """
import json, os, random, sqlite3, sys, tempfile, time
database = sqlite3.connect("/tmp/numbers.db")
database.execute("create table numbers (value real)")
with tempfile.TemporaryFile("w+") as unnamed, open("/out/times", "w") as times:
    for line in sys.stdin:
        values = sorted(random.gauss(0, int(line)) for _ in range(200))
        database.executemany("insert into numbers values (?)", [(value,) for value in values])
        database.commit()
        unnamed.write(json.dumps(values))
        print(time.time_ns(), os.urandom(4).hex(), file=times, flush=True)
    unnamed.seek(0)
    print(len(unnamed.read()), *database.execute("select count(*), sum(value) from numbers"))
"""


def test_go_continues_its_goroutines(programs: Any, tmp_path: Path) -> None:
    succeed(ROOT / "examples" / "build", "--go", tmp_path)
    run = LocalRun(programs, tmp_path, ["primes.wasm"], stdin=b'{"from": 1000000, "to": 1000500}')
    ending, states = run.check_pauses(12)
    assert b"1000003" in ending.output
    assert states >= 8


def test_python_continues_with_a_database_and_a_deleted_file(programs: Any, tmp_path: Path) -> None:
    arguments = [python_interpreter(), "--scratch-mb", 8, "--", "-c", SCRIPT]
    run = LocalRun(programs, tmp_path, arguments, stdin=b"3\n" * 40)
    ending, states = run.check_pauses(12)
    assert b"(8000, " in ending.output
    assert states >= 8

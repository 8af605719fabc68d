# SPDX-License-Identifier: Apache-2.0
"""Sweeps as the stages of a pipeline: their files, their tables and their retries."""

import csv
from collections.abc import Callable
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest

from harness import modules

Run = Callable[..., tuple[str, str]]

pytestmark = pytest.mark.usefixtures("real_node")


@pytest.fixture
def run(vcp: Callable[..., CompletedProcess[bytes]], tmp_path: Path) -> Run:
    """Runs vcp in a folder, and returns standard output and standard error."""

    def run(*arguments: str, status: int = 0) -> tuple[str, str]:
        done = vcp(*arguments, cwd=tmp_path)
        assert done.returncode == status, done
        return done.stdout.decode().strip(), done.stderr.decode()

    return run


@pytest.fixture
def sweep(run: Run, tmp_path: Path) -> Run:
    """Submits job/s.toml for a program in WebAssembly's text format, or for a module's name."""
    (tmp_path / "job").mkdir()

    def sweep(program: str, text: str, *flags: str, status: int = 0) -> tuple[str, str]:
        if "(module" in program:
            (tmp_path / "job" / "p.wat").write_text(program)
            program = "p.wat"
        (tmp_path / "job" / "s.toml").write_text(f'program = "{program}"\n{text}')
        return run("sets", "submit", "job/s.toml", *flags, status=status)

    return sweep


def test_the_script_of_a_named_module_is_sent(
    run: Run, sweep: Run, tmp_path: Path, names: Any
) -> None:
    name = names("interpreter")
    (tmp_path / "interpreter.wat").write_text(modules.reading("fit.py"))
    run("modules", "add", "interpreter.wat", "--name", name)
    (tmp_path / "job" / "fit.py").write_text("script")
    (tmp_path / "job" / "other.py").write_text("other")
    text = 'argv = ["fit.py", "{a}"]\n[parameters]\na = [1, 2]'
    assert sweep(name, text) == ("script\nscript", "")
    assert sweep(name, 'file = ["fit.py=other.py"]\n' + text) == ("other\nother", "")


def test_each_task_gets_the_file_that_its_parameters_name(sweep: Run, tmp_path: Path) -> None:
    large = "s" * 20_000
    for name, content in {"rates": "r", "north.csv": "n", "south.csv": large}.items():
        (tmp_path / "job" / name).write_text(content)
    program = modules.reading("rates", "in")
    text = 'file = ["rates", "in={site}.csv"]\n[parameters]\nsite = '
    assert sweep(program, text + '["north", "south", "south"]') == (f"rn\nr{large}\nr{large}", "")
    _, told = sweep(program, text + '["north", "west"]', status=1)
    assert "task 1 (site=west): --file: job/west.csv does not exist" in told


def test_a_table_from_pandas_gives_a_table_of_json_members(sweep: Run, tmp_path: Path) -> None:
    (tmp_path / "job" / "t.csv").write_text(",a,label\n0,-1.5,=1+1\n1,2.0,007\n")
    text = """parameters_file = "t.csv"
              inputs = '{"a": {a}, "fit": {"=label": "{label}"}}' """
    assert sweep(modules.echo(), text, "--csv", "r.csv") == ("", "")
    with (tmp_path / "r.csv").open(newline="") as table:
        heading, *rows = csv.reader(table)
    assert heading[:6] == ["index", "a", "label", "status", "failure", "output"]
    assert [row[6:] for row in (heading, *rows)] == [
        ["output.a", "fit.=label"],
        ["-1.5", "'=1+1"],
        ["2.0", "007"],
    ]


def test_an_output_that_is_no_json_among_others_is_named(sweep: Run, tmp_path: Path) -> None:
    (tmp_path / "job" / "data").mkdir()
    (tmp_path / "job" / "data" / "a").write_text('{"=x": 1}')
    (tmp_path / "job" / "data" / "b").write_text("diverged")
    _, told = sweep(modules.echo(), 'input_folder = "data"', "--csv", "r.csv")
    assert "the output of task 1 is not one JSON object" in told
    heading, _, last = (tmp_path / "r.csv").read_text().splitlines()
    assert (heading, last) == ("index,file,status,failure,output,'=x", "1,b,completed,,diverged,")


def test_a_sweep_runs_in_segments(run: Run, sweep: Run) -> None:
    of, _ = sweep(modules.counting_in_state(3), "segments = 5\ncount = 2", "--no-wait")
    run("sets", "wait", of)
    assert run("sets", "output", of)[0] == "\3\n\3"
    assert "not a run of segments" in run("receipts", "get", of[:18], status=1)[1]


def test_a_stage_says_which_file_is_missing(sweep: Run) -> None:
    first, _ = sweep(modules.writing("x"), "out_mb = 1\ncount = 2", "--no-wait")
    reader, source = modules.reading("in"), f"in={first[:18]}/{{index}}/"
    assert sweep(reader, "count = 2", "--file-from", source + "x")[0] == "aaaaa\naaaaa"
    _, told = sweep(reader, "count = 2", "--file-from", source + "y", status=1)
    assert f"cancelled: a file that it needs is missing: task 1 of set {first} left no" in told


def test_tasks_are_retried_alone_or_with_their_dependents(run: Run, tmp_path: Path) -> None:
    (tmp_path / "p.wat").write_text(modules.printing("done"))
    first, _ = run("submit", "p.wat", "--label", "placed=never", "--no-wait")
    second, _ = run("submit", "p.wat", "--after", first[:18], "--no-wait")
    run("tasks", "cancel", first)
    told = run("tasks", "wait", first, status=1)[1]
    assert told.splitlines() == [
        f"vcp: task {first} cancelled by the submitter",
        f"vcp: `vcp tasks retry {first} --dependents` starts over",
    ]
    again, _ = run("tasks", "retry", first)
    ids, told = run("tasks", "retry", first, "--dependents")
    assert ids.split()[0] == again
    assert f"task {second} is retried as {ids.split()[1]}" in told
    run("tasks", "cancel", again)

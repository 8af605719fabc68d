# SPDX-License-Identifier: Apache-2.0
"""Sweeps and flags do what their author meant, or warn that they might not."""

import csv
import json
import select
from collections.abc import Callable
from pathlib import Path
from subprocess import DEVNULL, PIPE, CompletedProcess, Popen
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok

Vcp = Callable[..., CompletedProcess[bytes]]
Sweep = Callable[..., tuple[str, str]]

pytestmark = pytest.mark.usefixtures("real_node")


@pytest.fixture
def job(tmp_path: Path) -> Path:
    """The folder of the sweep file, with a program that echoes its input."""
    (tmp_path / "job").mkdir()
    (tmp_path / "job" / "p.wat").write_text(modules.echo())
    return tmp_path / "job"


@pytest.fixture
def sweep(vcp: Vcp, job: Path) -> Sweep:
    """Runs a sweep from its parent folder, and returns standard output and standard error."""
    def run(text: str, *flags: str, status: int = 0) -> tuple[str, str]:
        (job / "s.toml").write_text(f'program = "p.wat"\n{text}')
        done = vcp("sets", "submit", "job/s.toml", *flags, cwd=job.parent)
        assert done.returncode == status, done
        return done.stdout.decode(errors="replace"), done.stderr.decode()
    return run


def rows(path: Path) -> list[list[str]]:
    with path.open(newline="") as table:
        return list(csv.reader(table))


def test_verification_below_parameters_stops_the_sweep(sweep: Sweep, server: Any) -> None:
    before = len(server.admin.items("sets"))
    _, told = sweep('inputs = "{a}"\n[parameters]\na = 1\nverify = "recheck"\ncount = 3', status=2)
    assert 'write verify = "recheck" above [parameters]' in told
    assert "count is a parameter here" in told
    assert len(server.admin.items("sets")) == before


def test_a_used_parameter_may_be_named_like_a_setting(sweep: Sweep) -> None:
    assert sweep("""inputs = '["{verify}", {count}]'\n[parameters]\nverify = "auto"\ncount = 3"""
                 ) == ('["auto", 3]\n', "")


@pytest.mark.parametrize("text, warning", [
    ("[parameters]\nmax-time-sec = 9", "as a setting it belongs above [parameters]"),
    ('input = "{a}"\n[parameters]\na = ""', "task 0 (a=) has no input"),
    ('out = "results"', "out: results is written in the current folder, not in job"),
    ('csv = "r.csv"\nno_wait = true', "with --no-wait nothing is written"),
    ("reuse = true\n[parameters]\nrep = [1, 2]", "task 0 (rep=1) and task 1 (rep=2) get the same"),
    ('csv = "r.csv"\n[parameters]\nstatus = 1', "two columns called 'status'"),
])
def test_doubtful_sweeps_run_with_a_warning(sweep: Sweep, text: str, warning: str) -> None:
    assert warning in sweep(text)[1]


def test_a_table_may_have_another_encoding(sweep: Sweep, job: Path) -> None:
    (job / "t.csv").write_text("site\nKöln €\n", "cp1252")
    text = """inputs = '"{site}"'\nparameters_file = "t.csv"\n"""
    assert sweep(text, "--encoding", "cp1252") == ('"Köln €"\n', "")


def test_reuse_warns_only_if_random_numbers_are_shared(sweep: Sweep, job: Path) -> None:
    text = 'reuse = true\nargv = ["{rep}"]\n[parameters]\nrep = [1, 2]'
    assert sweep(text)[1] == ""
    (job / "p.wat").write_text(modules.clock_and_random())
    assert "all tasks draw the same random numbers" in sweep(text)[1]
    assert sweep("reuse = true\ncount = 2")[1] == ""


def test_paths_in_the_file_are_relative_to_it(sweep: Sweep, job: Path) -> None:
    (job / "007.txt").write_text("beside")
    (job.parent / "007.txt").write_text("current")
    text = 'input = "{d:03d}.txt"\n[parameters]\nd = 7'
    assert sweep(text) == ("beside\n", "")
    (job / "007.txt").unlink()
    output, told = sweep(text)
    assert output == "current\n" and "job/007.txt does not exist" in told


@pytest.mark.parametrize("flags, name, content", [
    (["--input", "in"], "in", "{}"),
    (["--input-folder", "data"], "data/in", "{}"),
    (["--parameters-file", "t.csv", "--inputs", '"{a}"'], "t.csv", "a\n{}\n"),
    (["--file", "in", "--program", "reader.wat"], "in", "{}"),
])
def test_flags_are_relative_to_the_current_folder(
        sweep: Sweep, job: Path, flags: list[str], name: str, content: str) -> None:
    for folder, word in ((job, "beside"), (job.parent, "current")):
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(content.format(word))
    (job.parent / "reader.wat").write_text(modules.reading("in"))
    assert "current" in sweep("", *flags)[0]


def test_a_flag_still_finds_what_is_only_beside_the_file(sweep: Sweep, job: Path) -> None:
    (job / "in").write_text("beside")
    output, told = sweep("", "--input", "in")
    assert output == "beside\n" and "so job/in is used" in told


def test_what_an_input_folder_leaves_out_is_named(sweep: Sweep, job: Path) -> None:
    (job / "data" / "more").mkdir(parents=True)
    (job / "data" / "gone").symlink_to("nowhere")
    (job / "data" / "a").write_text("a")
    output, told = sweep('input_folder = "data"')
    assert output == "a\n" and "get no task: 'gone', 'more'" in told


def test_doubtful_rows_of_a_table_run_with_a_warning(sweep: Sweep, job: Path) -> None:
    (job / "t.tsv").write_text("site\tx\nnorth\t64,32\nTotal\t1,5E-05\n")
    output, told = sweep("""parameters_file = "t.tsv"\ninputs = '"{site} {x}"'""")
    assert output == '"north 64.32"\n"Total 1.5E-05"\n'
    assert "t.tsv: line 2: x '64,32' is read as the number 64.32" in told
    assert "t.tsv: line 3: 'Total' looks like a row of totals" in told


@pytest.mark.parametrize("flags, mark", [([], "'"), (["--raw"], "")])
def test_tables_of_results_hold_no_formulas(
        sweep: Sweep, job: Path, flags: list[str], mark: str) -> None:
    (job / "in").write_text("=2*21\n")
    sweep('input = "in"\ncsv = "r.csv"\n[parameters]\n"@g" = ["+/-", -5]', "--out", "out", *flags)
    assert rows(job.parent / "r.csv") == [
        ["index", mark + "@g", "status", "failure", "output"],
        ["0", mark + "+/-", "completed", "", mark + "=2*21"],
        ["1", "-5", "completed", "", mark + "=2*21"]]
    index = rows(job.parent / "out" / "index.csv")
    assert [row[1] for row in index] == [mark + "@g", mark + "+/-", "-5"]


def test_infinities_stay_numbers_in_tables(sweep: Sweep, job: Path) -> None:
    (job / "in").write_text('{"low": -Infinity, "note": "-inf+1"}')
    sweep('input = "in"\ncsv = "r.csv"\n[parameters]\nfloor = ["-inf"]', "--out", "out")
    row = dict(zip(*rows(job.parent / "r.csv"), strict=True))
    assert (row["floor"], row["low"], row["note"]) == ("-inf", "-Infinity", "'-inf+1")
    assert rows(job.parent / "out" / "index.csv")[1][1] == "-inf"


def test_a_missing_value_in_a_single_column_is_a_row(sweep: Sweep, job: Path) -> None:
    (job / "t.csv").write_text('a\n0.1\n""\n\n0.3\n')
    printed, told = sweep('inputs = \'"x{a}"\'\nparameters_file = "t.csv"')
    assert printed.split() == ['"x0.1"', '"x"', '"x0.3"'] and "line 3: a is passed on as ''" in told


def test_a_table_has_the_parameters_of_all_tasks(vcp: Vcp, client: Any, tmp_path: Path) -> None:
    module = tasks.upload(client, modules.echo())
    of = ok(client.post("sets", json={"tasks": 2}), 201)["set_id"]
    for index, parameters in enumerate([{"a": "1"}, {"b": "2"}]):
        tasks.submit(client, module, set_id=of, set_index=index, parameters=parameters)
    assert vcp("sets", "output", of, "--csv", tmp_path / "r.csv").returncode == 0
    assert [row[:3] for row in rows(tmp_path / "r.csv")] == [
        ["index", "a", "b"], ["0", "1", ""], ["1", "", "2"]]


def test_a_linked_folder_is_sent_only_if_it_is_named(vcp: Vcp, job: Path) -> None:
    for name in ("data", "big"):
        (job / name).mkdir()
    (job / "big" / "x").write_text("linked")
    (job / "data" / "raw").symlink_to("../big")
    (job / "p.wat").write_text(modules.reading("data/raw/x"))
    refused = vcp("submit", "p.wat", "--file", "data", cwd=job)
    assert refused.returncode == 1 and b"add --file data/raw=data/raw" in refused.stderr
    sent = vcp("submit", "p.wat", "--file", "data", "--file", "data/raw=data/raw", cwd=job)
    assert (sent.returncode, sent.stdout) == (0, b"linked"), sent


def test_counts_with_leading_zeros_are_decimal(vcp: Vcp, sweep: Sweep, job: Path) -> None:
    assert len(sweep('inputs = "{run}"', "--count", "010")[0].split()) == 10
    (job / "p.wat").write_text(modules.filling(9))
    done = vcp("submit", job / "p.wat", "--json", "--output-bytes", "010", "--priority", "09")
    assert done.returncode == 0 and json.loads(done.stdout)["priority"] == 9, done


def test_a_sweep_can_ask_for_a_referee(vcp: Vcp, sweep: Sweep) -> None:
    of = sweep('verify = "refereed"', "--no-wait")[0].strip()
    asked = json.loads(vcp("sets", "tasks", of, "--json").stdout)["items"][0]["verification"]
    vcp("sets", "cancel", of)
    assert (asked["mode"], asked["referee"]) == ("quorum", True)


def test_keeping_the_state_needs_segments(vcp: Vcp, job: Path) -> None:
    refused = vcp("submit", job / "p.wat", "--keep-state")
    assert refused.returncode == 2 and b"--segments" in refused.stderr
    done = vcp("submit", job / "p.wat", "--keep-state", "--segments", "2", "--json")
    assert done.returncode == 0 and json.loads(done.stdout)["keep_state"], done


@pytest.mark.parametrize("text", [
    'argv = ["--title={a} and {a}", "two words", "{a:.1f}"]\n[parameters]\na = [1, "1.0", 2]',
    'argv = ["{run}"]\ncount = 1',
])
def test_ordinary_sweeps_get_no_warning(sweep: Sweep, text: str) -> None:
    assert sweep(text)[1] == ""


@pytest.mark.parametrize("table, output, warning", [
    ("a,b\n\u22121e\u22125,x\n", "-1e-5", ""),
    ("a,b\n#FF0000,x\n", "#FF0000", ""),
    ("a,b\n\u20133,x\n", "\u20133", "write it as a plain one"),
    ("a,b\n3\u00a0,x\n", "3\u00a0", "write it as a plain one"),
    ("a,b\nmm,kg\n1,2\n", "mm 1", "line 2: 'mm' begins what looks like a row of units"),
    ("a,b\nx,1\n#DIV/0!,2\n", "x #DIV/0!", "line 3: a is passed on as '#DIV/0!', which is how"),
    ("a,b\n#N/A,1\n", "#N/A", "how a spreadsheet shows an error"),
])
def test_cells_are_read_as_meant_or_named(
        sweep: Sweep, job: Path, table: str, output: str, warning: str) -> None:
    (job / "t.csv").write_text(table, encoding="utf-8")
    printed, told = sweep("""parameters_file = "t.csv"\ninputs = '["{a}", "{b}"]'""")
    assert " ".join(json.loads(line)[0] for line in printed.splitlines()) == output
    assert warning in told if warning else told == ""


@pytest.mark.parametrize("table, advice", [
    (",,a\nx,0,2\n", "column 2 has no name"),
    ('"a" "b"\n"1" 0.5 2\n', "write.csv"),
    ('"a"\t"b"\n"1"\t0.5\t2\n', "row.names = FALSE"),
    ("a,b\nx,1\ny,0,5\n", "if 0,5 has a decimal comma, write it with a point"),
    ('a,b\n3, "x,y"\n', "no space before them"),
    ('a,b\n"x\ny",1\n', "the value of a has a line break"),
])
def test_a_refused_table_is_told_its_fix(
        sweep: Sweep, job: Path, server: Any, table: str, advice: str) -> None:
    (job / "t.csv").write_text(table)
    before = len(server.admin.items("sets"))
    assert advice in sweep('parameters_file = "t.csv"', status=1)[1]
    assert len(server.admin.items("sets")) == before


@pytest.mark.parametrize("text, status, message", [
    ("[parameters]\na = [1, 2026-01-31]", 2, "a: item 2: is a date or a time"),
    ("[parameters]\na = [[1, 2]]", 2, "a: item 1: is a list inside a list"),
    ("[parameters]\nb = 1\na = []", 1, "a is an empty list"),
    ('argv = ["-n", 5]', 2, 'argv: item 2: expected a string (text needs quotes: "5")'),
    ('argv = ["{run}"]', 1, "{run} needs count = N"),
    ('csv = "gone/r.csv"', 1, "there is no folder gone"),
])
def test_refusals_name_the_item(sweep: Sweep, text: str, status: int, message: str) -> None:
    assert message in sweep(text, status=status)[1]


@pytest.mark.parametrize("flag, path", [
    *(("--csv", f"./job/{name}") for name in ("index.csv", "s.toml", "p.wat", "in", "data")),
    ("--out", "job"),
])
def test_results_overwrite_no_input(sweep: Sweep, job: Path, flag: str, path: str) -> None:
    for name in ("index.csv", "in", "data"):
        (job / name).write_text("a\n1\n")
    text = 'parameters_file = "index.csv"\ninput = "in"\nfile = "data"'
    assert "the results would overwrite" in sweep(text, flag, path, status=1)[1]
    assert all((job / name).read_text() == "a\n1\n" for name in ("index.csv", "in", "data"))


def test_earlier_results_in_a_folder_that_is_sent_are_replaced(sweep: Sweep) -> None:
    for _ in range(2):
        sweep('file = "."', "--csv", "job/r.csv")


def test_a_set_says_that_no_node_can_run_it(programs: Any, server: Any, job: Path) -> None:
    (job / "s.toml").write_text('program = "p.wat"\nregion = "nowhere"')
    command = [programs.path("vcp"), "--server", server.url, "--token-file", server.token_file(),
               "sets", "submit", job / "s.toml"]
    with Popen(command, stdin=DEVNULL, stderr=PIPE) as waiting:
        try:
            assert waiting.stderr is not None
            assert select.select([waiting.stderr], [], [], 120)[0]
            assert b"0 % done; no node can run it" in waiting.stderr.readline()
        finally:
            waiting.kill()


def test_replicates_that_only_the_clock_could_tell_apart(sweep: Sweep, job: Path) -> None:
    (job / "p.wat").write_text(modules.solver())
    counted = "count = 2\nsuccess_codes = [10]\n"
    assert "will be equal" in sweep(counted)[1]
    assert sweep(counted + "running_clock = true")[1] == ""
    for ignored_seed in ('argv = ["{run}"]', 'env = ["N={index}"]'):
        told = sweep(counted + ignored_seed)[1]
        assert "will be equal" not in told and "returned the same result" in told
    (job / "p.wat").write_text(modules.clock_and_random())
    assert sweep(counted)[1] == ""


@pytest.mark.parametrize(("settings", "flags", "given"), [
    ('input_folder = "data"\n[inputs]\n# rate = 0.1', [], "one"),
    ('input_folder = "data"\ninputs = {}', [], "one"),
    ('input = "data/a.txt"\n[inputs]\n[verify]\n[env]', [], "one"),
    ("[inputs]", ["--input", "job/data/a.txt"], "one"),
    ("[inputs]", ["--input-folder", "job/data"], "one"),
    ("[inputs]", ["--inputs", "7"], "7"),
    ("[inputs]", [], "{}"),
    ('input_folder = "data"\ninputs = "{}"', [], "{}")])
def test_an_empty_table_displaces_no_input(sweep: Sweep, job: Path, settings: str,
                                           flags: list[str], given: str) -> None:
    (job / "data").mkdir()
    (job / "data" / "a.txt").write_text("one")
    assert sweep(settings, *flags)[0].strip() == given

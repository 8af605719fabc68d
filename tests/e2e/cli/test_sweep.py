# SPDX-License-Identifier: Apache-2.0
"""`vcp sets submit`: one program with many parameters, and the resulting sets."""

import csv
import json
import os
import signal
import subprocess

import pytest

from harness import modules
from harness.expect import ok
from harness.wait import eventually


@pytest.fixture
def sweep(tmp_path, wat, real_node):
    """Writes sweep.toml for a program that echoes its input."""
    del real_node
    program = wat(modules.echo())

    def write(text, **files):
        for name, content in files.items():
            (tmp_path / name.replace("_", ".")).write_bytes(content)
        path = tmp_path / "sweep.toml"
        path.write_text(f'program = "{program.name}"\n{text}', encoding="utf-8")
        return path
    return write


def test_every_combination_runs_in_order(vcp, sweep):
    run = vcp("sets", "submit", sweep("""inputs = '["{a}", {b}, {index}]'
                              [parameters]
                              b = [1, 2.5]
                              a = "x" """))
    assert (run.returncode, run.stdout) == (0, b'["x", 1, 0]\n["x", 2.5, 1]\n'), run


def test_arguments_may_be_a_list(vcp, sweep, wat):
    file = sweep('''function = "mul"
                    args = ["{a}", 2]
                    [parameters]
                    a = [1.5, 4]''')
    wat(modules.calculator())
    run = vcp("sets", "submit", file)
    assert (run.returncode, run.stdout) == (0, b"[3]\n[8]\n"), run


def test_outputs_that_are_no_text_stay_as_they_are(vcp, sweep, tmp_path):
    (tmp_path / "data").mkdir()
    for name, content in {"a": b"\xff", "b": b"\xfe", "c": b"text\n"}.items():
        (tmp_path / "data" / name).write_bytes(content)
    assert vcp("sets", "submit", sweep('input_folder = "data"')).stdout == b"\xff\xfetext\n"


def test_a_table_from_a_spreadsheet_is_understood(vcp, sweep, tmp_path):
    table = '\ufeffalpha;name\r\n0,5;"a;b"\r\n;\r\n1,5;ü\r\n'.encode()
    file = sweep("""parameters_file = "points.csv"
                    inputs = '"{alpha} {name}"' """, points_csv=table)
    run = vcp("sets", "submit", file, "--csv", tmp_path / "out.csv")
    assert run.returncode == 0, run
    with open(tmp_path / "out.csv", encoding="utf-8", newline="") as written:
        rows = list(csv.DictReader(written))
    assert [(row["alpha"], row["name"], row["output"]) for row in rows] == [
        ("0.5", "a;b", '"0.5 a;b"'), ("1.5", "ü", '"1.5 ü"')]


def test_a_folder_of_inputs_becomes_a_folder_of_outputs(vcp, sweep, tmp_path):
    (tmp_path / "data").mkdir()
    contents = {"b.bin": b"\xff" * 100_000, "a.txt": b"text", "c": b""}
    for name, content in contents.items():
        (tmp_path / "data" / name).write_bytes(content)
    run = vcp("sets", "submit", sweep('input_folder = "data"'), "--out", tmp_path / "out")
    assert run.returncode == 0, run
    written = {path.name: path.read_bytes() for path in (tmp_path / "out").iterdir()}
    del written[".vcp-results"]
    assert written.pop("index.csv").startswith(b"index,file,status")
    assert written == {f"{i}-{name}": contents[name] for i, name in enumerate(sorted(contents))}


@pytest.mark.parametrize("text, table, message", [
    ('argv = ["{alhpa}"]\n[parameters]\nalpha = [1]', b"",
     "there is no parameter 'alhpa'; there are alpha"),
    ('parameters_file = "t.csv"', b"a,b\n1,2\n3\n", "t.csv: line 3: has 1 cells"),
    ('parameters_file = "t.csv"', b"a\n", "t.csv: has no rows"),
    ('input = "{f}.txt"\n[parameters]\nf = ["gone"]', b"", "gone.txt: there is no such file"),
    ('memory = 3', b"", "sweep.toml:2: memory: is not a setting"),
    ('[parameters]\na = []', b"", "there are no parameters"),
])
def test_what_is_wrong_is_told_before_anything_runs(vcp, sweep, server, text, table, message):
    before = len(server.admin.items("sets"))
    run = vcp("sets", "submit", sweep(text, t_csv=table))
    assert run.returncode != 0
    assert message in run.stderr.decode()
    assert len(server.admin.items("sets")) == before


def test_an_interrupted_submission_leaves_no_half_set(programs, server, sweep):
    file = sweep('count = 500000\n[parameters]\nn = [1]')
    before = {each["set_id"] for each in server.admin.items("sets")}

    def made():
        return [each for each in server.admin.items("sets") if each["set_id"] not in before]

    process = subprocess.Popen(
        [f"{programs.bin_dir}/vcp", "--server", server.url, "--token-file", server.token_file(),
         "sets", "submit", file], stderr=subprocess.PIPE, env=programs.environment())
    eventually(made, "a set", timeout=60)
    process.send_signal(signal.SIGINT)
    assert "interrupted; the set is cancelled" in process.communicate(timeout=60)[1].decode()
    assert process.returncode == -signal.SIGINT
    assert [each["status"] for each in made()] == ["cancelled"]


def test_failures_are_named_and_run_again(vcp, sweep, wat):
    file = sweep('[parameters]\nn = [7]')
    wat(modules.printing("no such column", descriptor=2, then="unreachable"))
    run = vcp("sets", "submit", file)
    error = run.stderr.decode()
    assert run.returncode == 1 and "task 0 (n=7) failed: trap" in error
    assert ": no such column\n" in error
    of = next(word for word in error.split() if word.count("-") == 4)
    assert vcp("sets", "retry", of).returncode == 0
    assert vcp("sets", "wait", of).returncode == 1
    listed = json.loads(vcp("sets", "tasks", of, "--json").stdout)["items"]
    assert [task["parameters"] for task in listed] == [{"n": "7"}]


def test_a_sweep_that_is_run_again_computes_only_what_is_new(vcp, sweep, server):
    text = "inputs = '[{n}]'\nreuse = true\n[parameters]\nn = [%s]"
    assert vcp("sets", "submit", sweep(text % "1, 2")).stdout == b"[1]\n[2]\n"
    run = vcp("sets", "submit", sweep(text % "1, 2, 3"), "--no-wait")
    of = run.stdout.decode().strip()
    ok(server.admin.get(f"sets/{of}?wait=30", timeout=60))
    found = server.admin.items(f"sets/{of}/tasks")
    assert ["reused_from" in task for task in found] == [True, True, False]
    assert vcp("receipts", "replay", found[0]["task_id"]).returncode == 0


@pytest.mark.parametrize("flag", ["--argv", "--env", "--function", "--name", "--tag", "--label",
                                  "--region", "--file-from"])
def test_text_that_is_not_utf8_is_refused(vcp, sweep, wat, flag):
    for command in (["submit", wat(modules.echo())], ["sets", "submit", sweep("")]):
        run = vcp(*command, flag, os.fsdecode(b"a=\xff"))
        assert run.returncode == 2 and not run.stdout, run
        assert rf"{flag}: 'a=\xff' is not UTF-8".encode() in run.stderr, run
        assert b"--input or --file" in run.stderr, run


def test_a_failed_sweep_without_out_mb_mentions_it(vcp, sweep, wat, tmp_path):
    file = sweep("")
    wat(modules.writing("a"))
    run = vcp("sets", "submit", file, "--out", tmp_path / "without")
    assert run.returncode == 1 and b"add --out-mb" in run.stderr, run
    run = vcp("sets", "submit", file, "--out", tmp_path / "with", "--out-mb", "1")
    assert run.returncode == 0 and b"--out-mb" not in run.stderr, run

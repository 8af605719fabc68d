# SPDX-License-Identifier: Apache-2.0
"""Placeholders, the warnings about a sweep, and the columns of its results."""

import csv
import json
from pathlib import Path

import pytest
from both_clients import ByClient, Client, write

from harness import modules

AS_IT_IS = "is passed on as it is"
REFUSED: list[str] = []

# an argument, the parameters, the argument of each task, a message
PLACEHOLDERS = [
    ("--a={a},{Learning rate} #{index}", {"a": [0.1], "Learning rate": [3]}, ["--a=0.1,3 #0"], ""),
    ("{a}{b}", {"a": [1, 2], "b": ["x", "y"]}, ["1x", "1y", "2x", "2y"], ""),
    ('{"a": {a:03d}, "b": {"c": {a}}, "d": {}}{', {"a": [7]},
     ['{"a": 007, "b": {"c": 7}, "d": {}}{'], ""),
    ("{a:03d}|{a:4d}|{index:04}", {"a": [-7]}, ["-07|  -7|0000"], ""),
    ("{a:.2f}|{a:07.3f}|{a:.1e}|{a:.0f}", {"a": [0.125]}, ["0.12|000.125|1.2e-01|0"], ""),
    ("{a:d}|{a:g}", {"a": ["1e+06"]}, ["1000000|1e+06"], ""),
    ("{a}", {"a": ["1", "1e+05"]}, ["1", "1e+05"], "write {a:d}"),
    ("{a}", {"a": [1e5]}, ByClient(["1e+05"], ["100000.0"]), ByClient("write {a:d}", "")),
    ("{a}", {"a": [1e-5, 1e30]}, ["1e-05", "1e+30"], ""),
    ("{a:03d}", {"a": [2.0]}, ["002"], ""),
    ("{a:03d}", {"a": [0.125]}, REFUSED, "{a:03d}: "),
    ("{a:d}", {"a": ["1e30"]}, REFUSED, "this format"),
    ("{a:.1f}", {"a": ["north"]}, REFUSED, "{a:.1f}: 'north'"),
    ("{alhpa}", {"alpha": [1]}, REFUSED, "there is no parameter 'alhpa'; there are alpha"),
    ("{aa:03d}", {"a": [1]}, REFUSED, "there is no parameter 'aa'"),
    ("{index}", {"index": [1]}, REFUSED, "called 'index'"),
    ("{top:0}", {"a": [1]}, ["{top:0}"], "unused parameters: "),
    *((text, {"a": [1]}, [text], AS_IT_IS)
      for text in ("{a:3}", "{a:>3}", "{ a }", "{{ a }}", "{a!r}", "{index+1}", "{a:+.1e}")),
    ("{a:{a}}", {"a": [1]}, ["{a:1}"], ""),
    ("${a}", {"a": [1]}, ["$1"], "${a} keeps its $"),
    ("{{a}}", {"a": [1]}, ["{1}"], "{{a}} keeps its outer braces"),
    ("{a:.2f}", {"a": [0.101, 0.102]}, ["0.10"] * 2, "turns both 0.101 and 0.102 into 0.10"),
    ("--alpha {a}", {"a": [1]}, ["--alpha 1"], "'--alpha {a}' is passed on as one argument"),
    ("{a} {index}", {"a": [1]}, ["1 0"], "is passed on as one argument"),
    ("{a}", {"a": ["\u22121"]}, ["\u22121"], "typographic minus sign"),
    ("{x:d}", {"x:d": ["text"]}, ["text"], ""),
    ("={mg/l}", {"mg/l": [1]}, ByClient(["=1"], ["={mg/l}"]), ByClient("", AS_IT_IS)),
    ("{a:03}", {"a": ["7"]}, ByClient(["007"], ["700"]), ByClient("", "write {a:03d}")),
]

# a setting of the sweep's file, Python's form of it, the values of `a`, a message
SETTINGS = [
    ('tag = ["t={a}"]', {"tags": {"t": "{a}"}}, [1], "{a} is not replaced"),
    ('name = "{index}"', {"name": "{index}"}, [1], "name: {index} is not replaced"),
    ('env = ["A={a+1}"]', {"env": {"A": "{a+1}"}}, [1], AS_IT_IS),
    ("seed = 1", {"seed": 1}, [5, 5], "the same random numbers, so their results are equal"),
    ("seed = 1", {"seed": 1}, [5, 6], ""),
    ("""inputs = '["{a}"]'""", {"input": '["{a}"]'}, ["C:\\temp"], ByClient("", "not escaped")),
]

# the outputs of a set's tasks, the columns after `output`, a message
RESULTS = [
    (['{"a": 1, "b": {"c": NaN}}', '{"status": {}}'], ["a", "b.c", "output.status"], ""),
    (["1", "[2]"], [], ""),
    (['{"a": 1}', "text"], ["a"], "the output of task 1 is not one JSON object"),
    (['{"a": 1}\n{"a": 2}'], [], "the output of task 0 is not one JSON object"),
    (['{"a.b": 1, "a": {"b": 2}}'], [], "the output of task 0 is not one JSON object"),
]


def sweep(either: Client, argument: str, parameters: dict[str, list[object]], setting: str = "",
          **options: object) -> list[str]:
    lists = "".join(f'"{name}" = {json.dumps(values)}\n' for name, values in parameters.items())
    head = f'program = "p.wat"\nargv = {json.dumps([argument])}\n{setting}'
    write({"p.wat": modules.arguments(), "s.toml": f"{head}\n[parameters]\n{lists}"})
    rows = either.run(["sets", "submit", "s.toml"], lambda: either.mesh.sets.sweep(
        "p.wat", argument, parameters=parameters, **options))
    return [row["output"].split("\0")[1] for row in rows]


@pytest.mark.parametrize("argument, parameters, expected, message", PLACEHOLDERS)
def test_placeholders(either: Client, argument: str, parameters: dict[str, list[object]],
                      expected: object, message: str) -> None:
    either.check(sweep(either, argument, parameters), expected, message)


@pytest.mark.parametrize("setting, options, values, message", SETTINGS)
def test_settings(either: Client, setting: str, options: dict[str, object], values: list[object],
                  message: str) -> None:
    found = sweep(either, "{a}", {"a": values}, setting, **options)
    either.check(found, list(map(str, values)), message)


def test_keep_files_is_refused_for_other_programs(either: Client) -> None:
    found = sweep(either, "{a}", {"a": [1]}, 'keep_files = "out"', keep_files=True)
    either.check(found, REFUSED, "files needs a program from vcp-build, and p.wat is not one")


def test_keep_files_is_refused_with_segments(either: Client) -> None:
    setting = 'keep_files = "out"\nsegments = 2'
    found = sweep(either, "{a}", {"a": [1]}, setting, keep_files=True, segments=2)
    either.check(found, REFUSED, "files does not work with")


@pytest.mark.parametrize("outputs, columns, message", RESULTS)
def test_results(either: Client, outputs: list[str], columns: list[str], message: str) -> None:
    sets = either.mesh.sets
    made = sets.wait(sets.submit(modules.echo().encode(), inputs=outputs).id).id
    either.run(["sets", "output", made, "--csv", "r.csv"],
               lambda: write({"r.csv": ",".join(sets.table(made)[0])}))
    header = next(csv.reader(Path("r.csv").read_text().splitlines()))
    either.check(header, ["index", "status", "failure", "output", *columns], message)

# SPDX-License-Identifier: Apache-2.0
"""Every flag of `vcp sets submit` can be a setting in the sweep's file."""

import re
from pathlib import Path
from typing import Any

import pytest

from harness import modules
from harness.expect import ok

# A TOML value for each placeholder of the help that does not stand for text.
VALUES = {"": "true", "N": "1", "NUMBER": "0.5", "GAS": "1e9", "DURATION": '"1h"', "CODES": "3"}


@pytest.fixture
def submit(vcp: Any, wat: Any, tmp_path: Path) -> Any:
    def run(text: str, *flags: str) -> Any:
        (tmp_path / "s.toml").write_text(f'program = "{wat(modules.echo())}"\n{text}\n')
        return vcp("sets", "submit", tmp_path / "s.toml", "--no-wait", *flags)

    return run


def test_every_flag_is_a_setting(vcp: Any, tmp_path: Path) -> None:
    shown = vcp("sets", "submit", "--help").stdout.decode()
    flags = re.findall(r"^  (?:-\w,)?--([\w-]+) ?(\S*)( \.\.\.)?", shown, re.MULTILINE)
    settings = {}
    for name, placeholder, is_repeated in flags:
        value = VALUES.get(placeholder, '"x"')
        settings[name.replace("-", "_")] = f"[{value}]" if is_repeated else value
    assert settings.pop("help") and len(settings) > 50
    settings["program"] = '""'  # This is the first thing that is checked after the file is read.
    (tmp_path / "s.toml").write_text("".join(f"{k} = {v}\n" for k, v in settings.items()))
    ran = vcp("sets", "submit", "s.toml", cwd=tmp_path)
    assert ran.stderr == b"vcp: s.toml: program is missing\n"


@pytest.mark.parametrize(
    ("setting", "flag"),
    [
        ('verify = { mode = "quorum", agree = 3 }', '--verify={"mode":"quorum","agree":3}'),
        (
            '[verify]\nmode = "recheck"\nprobability = 0.5',
            '--verify={"mode":"recheck","probability":0.5}',
        ),
        ('verify.mode = "quorum"', "--verify=quorum"),
        ('inputs = { seed = "{index}", a = [{ b = "c" }] }', '--inputs={"seed":0,"a":[{"b":"c"}]}'),
        ("inputs = [1, true]", "--inputs=[1,true]"),
        ("label = { rack = 7 }", "--label=rack=7"),
        ('tag = { name = "x" }', "--tag=name=x"),
    ],
)
def test_a_table_means_what_its_flag_does(
    server: Any, submit: Any, setting: str, flag: str
) -> None:
    def submitted(ran: Any) -> list[object]:
        assert (ran.returncode, ran.stderr) == (0, b"")
        [task] = server.admin.items(f"sets/{ran.stdout.decode().strip()}/tasks")
        path = f"tasks/{task['task_id']}"
        requirements = ok(server.admin.get(f"{path}/settings"))["requirements"]
        given = server.admin.get(f"{path}/input").body
        return [task["verification"], task.get("tags"), requirements, given]

    assert submitted(submit(setting)) == submitted(submit("", flag)) != submitted(submit(""))


@pytest.mark.parametrize(
    ("setting", "complaint"),
    [
        ('[env]\nverify = "quorum"', "s.toml:3: verify: as a setting, it belongs above [env]"),
        ('verify = { mode = "quorum", agre = 3 }', "agre"),
        ("inputs = { a = nan }", "inputs: expected strings, numbers and booleans"),
        ("inputs = { a = 2026-01-01 }", "inputs: expected strings, numbers and booleans"),
        ("inputs" + ".a" * 40 + " = 1", "at most 32 levels"),
        ("label = { python = 3.10 }", "label.python: expected a string"),
        ('env = { "a=b" = "c" }', "a name cannot contain ="),
    ],
)
def test_a_table_that_would_be_misread_is_refused(
    submit: Any, setting: str, complaint: str
) -> None:
    ran = submit(setting)
    assert ran.returncode in (1, 2) and complaint in ran.stderr.decode()


@pytest.mark.usefixtures("real_node")
def test_a_table_of_variables_reaches_the_program(vcp: Any, wat: Any, tmp_path: Path) -> None:
    program = wat(modules.environment())
    (tmp_path / "s.toml").write_text(f'program = "{program}"\n[env]\nA = "b={{index}}"\nN = 4\n')
    output = vcp("sets", "submit", tmp_path / "s.toml").stdout
    assert b"A=b=0" in output and b"N=4" in output


def test_a_flag_that_drops_a_safeguard_of_the_file_warns(submit: Any) -> None:
    file = 'verify = "recheck"\nlabel = { trusted = "yes", rack = 1 }'
    assert submit(file, "--label", "rack=2").stderr.endswith(b"are not used: 'trusted'\n")
    assert submit(file, "--verify", "").stderr.count(b"asks for no verification") == 1

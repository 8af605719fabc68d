# SPDX-License-Identifier: Apache-2.0
"""The help of each command of vcp is readable, and has an example that parses."""

import re
import shlex

import pytest

MAX_OPTIONS_UNDER_A_HEADING = 20


def sections(text):
    return dict(re.findall(r"^(\S.*):\n((?:  .*\n)*)", text, re.MULTILINE))


@pytest.fixture(scope="module")
def helps(programs):
    """The help of every command, by the command's full name."""
    found, pending = {}, ["vcp"]
    while pending:
        name = pending.pop()
        found[name] = programs.run(*name.split(), "--help").stdout.decode()
        verbs = re.findall(r"^  (\S+)", found[name].partition("\nSubcommands:")[2], re.MULTILINE)
        pending += [f"{name} {verb}" for verb in verbs]
    assert "vcp nodes launch slurm" in found
    return found


def parse_error(programs, line, folder):
    """Parses a command without running it, and returns the complaint about its arguments.

    vcp reads its variables only after it has accepted all arguments, so an invalid one stops it
    at that point.
    """
    words = shlex.split(line.partition(" > ")[0])
    run = programs.run(*words, env={"VCP_CA_FINGERPRINT": "invalid"}, cwd=folder)
    assert run.returncode == 2, run
    return "" if run.stderr.startswith(b"vcp: VCP_CA_FINGERPRINT") else run.stderr.decode()


def test_every_command_has_an_example_that_parses(programs, helps, tmp_path):
    for name in ("abstracts.csv", "fit.wasm"):
        (tmp_path / name).write_bytes(b"\0asm\1\0\0\0")
    for name in ("texts", "photos", "interviews", "tensors"):
        (tmp_path / name).mkdir()
    examples = set()
    for name, text in helps.items():
        lines = (sections(text).get("Example") or sections(text)["Examples"]).splitlines()
        assert lines and all(line.startswith(f"  {name}") for line in lines)
        examples.update(lines)

    assert {line: error for line in examples
            if (error := parse_error(programs, line, tmp_path))} == {}


@pytest.mark.parametrize("line, complaint", [
    ("vcp tasks show", "id is required"),
    ("vcp tasks --limit 0", "--limit"),
    ("vcp submit a.wasm --wait --no-wait", "excludes")])
def test_a_wrong_example_would_be_noticed(programs, tmp_path, line, complaint):
    assert complaint in parse_error(programs, line, tmp_path)


def test_options_are_grouped_and_their_values_have_readable_names(helps):
    for name, text in helps.items():
        assert not re.search(r"\b(U?INT|FLOAT)\b|TEXT:", text), name
        for heading, lines in sections(text).items():
            options = re.findall(r"^  -.*", lines, re.MULTILINE)
            assert len(options) <= MAX_OPTIONS_UNDER_A_HEADING, (name, heading)


def test_an_option_shows_its_range_and_its_default(helps):
    assert ("--limit N maximum number of entries to show [range: 1 to 1000000] [default: 100]"
            in " ".join(helps["vcp tasks list"].split()))


def test_the_command_help_prints_the_same_text(programs, helps):
    assert programs.run("vcp", "help", "tasks", "log").stdout.decode() == helps["vcp tasks log"]

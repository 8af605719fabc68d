# SPDX-License-Identifier: Apache-2.0
"""GCC's torture tests and programs from Csmith pass, unless vcp-build names what stops them."""

import random
import re
import subprocess
from functools import cache
from pathlib import Path

import pytest

from harness.tools.packages import CACHE, installed, run, succeed
from toolchain.building import EXHAUSTIVE, HERE, ROOT, VCP_BUILD

pytestmark = pytest.mark.usefixtures("terminal")

PARTS = 40
LEVELS = ["-O0", "-O1", "-O2", "-O3", "-Os"]
UNPACK = """. "$0" && source_of bookworm gcc-12 archive '*/gcc-12*.tar.xz' &&
    tar -xf archive/*.xz --strip-components=5 --wildcards '*/gcc.c-torture/execute' &&
    rm -r archive apt"""
# This leaves out the options that name a target.
OPTIONS = re.compile(r'\{ dg-(?:additional-)?options (?:\{ )?"(.*)" \}')


@cache
def torture_tests() -> dict[str, Path]:
    unpack = ["bash", "-c", UNPACK, ROOT / "scripts/wasi.sh"]
    folder = installed(CACHE / "gcc-torture", ["gcc-12"], unpack)
    files = sorted([*folder.glob("*.c"), *folder.glob("ieee/*.c")])
    assert len(files) > 1600
    return {str(one.relative_to(folder).with_suffix("")): one for one in files}


def expected_messages() -> dict[str, str]:
    """Returns the message for each test that cannot pass."""
    text = (HERE / "torture_stopped.txt").read_text()
    groups = re.findall(r"^([^#\s].*)\n((?: .*\n)+)", text, re.MULTILINE)
    return {name: message for message, names in groups for name in names.split()}


def build_and_run(*arguments: str | Path) -> subprocess.CompletedProcess[str]:
    script = 'cc -w "$@" -lm -o module && vcp run module --scratch-mb=1 </dev/null'
    return run(VCP_BUILD, "sh", "-c", script, "sh", *arguments)


def check_torture_tests(names: list[str], *flags: str) -> None:
    messages, surprises = expected_messages(), []
    for name in names:
        source = torture_tests()[name]
        options = " ".join(OPTIONS.findall(source.read_text("latin-1"))).split()
        ran = build_and_run("-O2", *options, source, *flags)
        is_stopped = ran.returncode != 0
        if is_stopped != (name in messages) or not re.search(messages.get(name, ""), ran.stderr):
            surprises.append(f"{name} ended with {ran.returncode}: {ran.stderr[:600]}")
    assert not surprises, "\n".join(surprises)


@pytest.mark.parametrize("part", range(PARTS if EXHAUSTIVE else 1))
def test_gccs_torture_tests(part: int) -> None:
    names = list(torture_tests())
    random.Random(1).shuffle(names)
    check_torture_tests(names[part::PARTS])


def generate_program(chance: random.Random, *options: str) -> str:
    """Writes a.c, and returns its native output. About one program in eight never ends."""
    for _ in range(20):
        succeed("csmith", "--seed", chance.getrandbits(31), "--max-funcs", 5, "--output", "a.c")
        succeed("gcc", "-w", *options, "a.c", "-o", "native")
        native = run("prlimit", "--cpu=1", "--core=0", "./native")
        if native.returncode == 0:
            return native.stdout
    pytest.fail("none of twenty programs ended")


def check_csmith_program(seed: int, *flags: str) -> None:
    options = ["-I/usr/include/csmith", LEVELS[seed % len(LEVELS)]]
    expected = generate_program(random.Random(seed), *options)
    ran = build_and_run(*options, "a.c", *flags)
    assert expected.startswith("checksum = ")
    assert (ran.returncode, ran.stdout) == (0, expected), ran.stderr


@pytest.mark.parametrize("seed", range(100 if EXHAUSTIVE else len(LEVELS)))
def test_a_program_from_csmith(seed: int) -> None:
    check_csmith_program(seed)

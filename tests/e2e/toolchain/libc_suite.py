# SPDX-License-Identifier: Apache-2.0
"""Compares the C library with the machine's glibc, on the seeded inputs that libc/ generates."""

import re
from pathlib import Path

import pytest

from harness.tools.packages import succeed
from toolchain.building import EXHAUSTIVE, HERE, ROOT, VCP_BUILD, build_both, compare, written

pytestmark = pytest.mark.usefixtures("terminal")

PROBES = HERE / "libc"
CASES_PER_TOPIC = 30_000 if EXHAUSTIVE else 1000
# A name that each header provides on Linux, although no standard says so.
INCLUDED_NAMES = {
    "dirent": "PATH_MAX",
    "linux/limits": "PATH_MAX",
    "malloc": "FILE",
    "regex": "off_t",
    "semaphore": "uint",
    "signal": "&getpid",
    "stdint": "__WORDSIZE",
    "stdlib": "locale_t",
    "sys/file": "O_RDONLY",
    "sys/param": "SIGINT",
    "sys/socket": "u_char",
    "sys/unistd": "&read",
    "time": "struct timeval",
}
# The first input for each parser, in the form that libc/fuzz.c describes.
FUZZING_SEEDS = {
    "regex/fnmatch": b"f\x01*[!a-c[:digit:][.x.]]?\\*\0abde*",
    "regex/regcomp": b"r\x01^(a|[b-d[:alpha:]]+){1,2}\\w*$\0abc",
    "regex/regexec": b"r\x21(a*)\\1\\b\0aa",
    "stdio/formats": b"p\x00%1$-+5.*2$lld %.y %",
    "stdio/vfscanf": b"s\x20%5lf,%i %l[^a-c]\0-1e3,0x1f NA",
    "stdlib/strtod": b"n\xff1.5\x001e-300",
    "time/strftime": b"d\x00%_12s %^Ec %V\x001234567",
    "time/strptime": b"d\x00%Y %j %U %a %r %z\x002024 185 26 Wed 01:02:03 PM +01:30",
}


def differences_in(topics: list[str]) -> list[str]:
    """Returns the first case of each topic in which ./native and ./module differ."""
    arguments = [str(CASES_PER_TOPIC), *topics]
    options = ["--input=/dev/null", "--scratch-mb=1", "--max-time-sec=1000"]
    native = succeed("./native", *arguments).split("\f\f")[:-1]
    module = succeed("vcp", "run", "module", *options, "--", *arguments).split("\f\f")[:-1]
    found = []
    for topic, expected, actual in zip(topics, native, module, strict=True):
        assert expected.count("\v\n") == CASES_PER_TOPIC
        pairs = zip(expected.split("\v\n"), actual.split("\v\n"), strict=True)
        found += [f"{topic}\n  glibc: {a}\n  ours:  {b}" for a, b in pairs if a != b][:1]
    return found


@pytest.mark.parametrize("name", ["formats.c", "numbers.c", "dates.c", "texts.c", "streams.cc"])
def test_seeded_cases_give_glibcs_results(name: str) -> None:
    source = PROBES / name
    # Without -fno-builtin, the compilers would answer some calls in place of the libraries.
    build_both(source, "-D_GNU_SOURCE", "-fno-builtin", str(PROBES / "cases.c"))
    topics = re.findall(r"^TOPIC\((\w+)", source.read_text(), re.M)
    # All cases together would exceed the limit on a task's output.
    runs = [[topic] for topic in topics] if EXHAUSTIVE else [topics]
    differences = [one for run in runs for one in differences_in(run)]
    assert topics and not differences, "\n".join(differences)


@pytest.mark.parametrize("language", ["c", "c++"])
def test_glibcs_extensions_work(language: str) -> None:
    build_both(PROBES / "extensions.c", "-D_GNU_SOURCE", f"-x{language}")
    assert "exit code: same (1)" in compare("--stderr", "--input", str(written("input", "abc")))


def test_headers_include_what_glibcs_do() -> None:
    sources = [
        written(f"{index}.c", f"#include <{header}.h>\nint size = sizeof({name});")
        for index, (header, name) in enumerate(INCLUDED_NAMES.items())
    ]
    for prefix in [], [VCP_BUILD]:
        succeed(*prefix, "gcc", "-std=c89", "-D_GNU_SOURCE", "-fsyntax-only", *sources)


def test_parsers_survive_fuzzing_under_sanitizers() -> None:
    succeed(
        *("clang-19", "-std=gnu2x", "-w", "-D_GNU_SOURCE", "-include", PROBES / "fuzzed.h"),
        *("-fsanitize=fuzzer,address,undefined", "-fno-sanitize-recover=all", PROBES / "fuzz.c"),
        "-fno-sanitize-coverage=trace-cmp",  # It would take most of the time.
        "-fno-sanitize-coverage=stack-depth",  # It varies with the stack's random address.
        *(ROOT / f"clients/toolchain/glibc/{name}.c" for name in FUZZING_SEEDS),
    )
    Path("corpus").mkdir()
    for name, seed in FUZZING_SEEDS.items():
        Path("corpus", Path(name).name).write_bytes(seed)
    runs = 200_000 if EXHAUSTIVE else 20_000
    repeatable = "-seed=1", "-reload=0"  # By default, a timer rereads the corpus.
    succeed("./a.out", *repeatable, f"-runs={runs}", "-max_len=100", "-print_funcs=0", "corpus")

# SPDX-License-Identifier: Apache-2.0
"""The pass that lets functions pause changes no result, and keeps modules within the limits."""

import random
from pathlib import Path

import pytest

from harness.tools.packages import run, succeed
from toolchain import torture_suite
from toolchain.building import EXHAUSTIVE, VCP_BUILD, build_both, compare, written

pytestmark = pytest.mark.usefixtures("terminal")

HERE = Path(__file__).parent
PAUSING = ["-finstrument-function-entry-bare", "-Wl,--wrap=__vcp_main", "pausing.o"]
WAITING = f"""#include <unistd.h>\n#include "{HERE}/scenes.h"
    __attribute__((noinline)) long rest(long value) {{ return usleep(1), value % 1009; }}
    long work(long a);
    static void* begin(void* number) {{ return (void*)work((long)number); }}
    int main() {{ SHOW(run_team(begin, 3)); }}\n"""


@pytest.fixture
def pausing() -> list[str]:
    succeed(VCP_BUILD, "cc", "-O2", "-c", HERE / "pausing.c")
    return PAUSING


def test_the_pauses_happen(pausing: list[str]) -> None:
    source = """extern long forced_pauses;
        __attribute__((noinline)) long count(void) { return forced_pauses; }
        int main() { long first = count(); printf("%ld", count() - first); }"""
    succeed(VCP_BUILD, "cc", "-w", written("a.c", source), *pausing)
    assert succeed("vcp", "run", "a.out") == "1"


@pytest.mark.parametrize("part", range(torture_suite.PARTS if EXHAUSTIVE else 1))
def test_gccs_torture_tests_with_a_pause_at_every_call(pausing: list[str], part: int) -> None:
    names = sorted(torture_suite.torture_tests().keys() - torture_suite.expected_messages().keys())
    names.remove("eeprof-1")  # It tests the instrumentation that the pauses replace.
    random.Random(2).shuffle(names)
    torture_suite.check_torture_tests(names[part :: torture_suite.PARTS], *pausing)


@pytest.mark.parametrize("seed", range(100 if EXHAUSTIVE else len(torture_suite.LEVELS)))
def test_a_program_from_csmith_with_a_pause_at_every_call(pausing: list[str], seed: int) -> None:
    torture_suite.check_csmith_program(1000 + seed, *pausing)


@pytest.mark.parametrize("source", ["probes/standard.cc", "probes/casts.c", "vectors/special.c"])
def test_exceptions_casts_and_vectors_with_a_pause_at_every_call(
    pausing: list[str], source: str
) -> None:
    command = [
        "c++" if source.endswith(".cc") else "cc",
        "-w",
        "-O2",
        "-mavx2",
        HERE.parent / source,
    ]
    succeed(VCP_BUILD, *command, "-o", "plain")
    succeed(VCP_BUILD, *command, *pausing)
    paused, plain = (succeed("vcp", "run", one, "--scratch-mb=1") for one in ("a.out", "plain"))
    assert paused == plain != ""


def test_a_module_whose_copies_would_exceed_the_limit_on_functions() -> None:
    names = [f"f{one}" for one in range(51_000)]
    source = WAITING + "".join(f"long {one}(long a) {{ return rest(a); }}\n" for one in names)
    source += f"long (*all[])(long) = {{{','.join(names)}}};"
    source += "long work(long a) { return all[a * 20000](a + 5) + all[a](7); }"
    succeed(VCP_BUILD, "cc", written("a.c", source), timeout=3600)
    assert succeed("vcp", "run", "a.out", timeout=3600) == "run_team(begin, 3) = 39\n"


def test_a_function_with_thousands_of_calls() -> None:
    def source(calls: int) -> Path:
        steps = "".join(f"a += rest(a + {one});" for one in range(calls))
        return written("a.c", f"{WAITING} long work(long a) {{ {steps} return a; }}")

    build_both(source(2000))
    compare()
    succeed(VCP_BUILD, "cc", source(10_000))
    assert "a function with too many calls" in run("vcp", "run", "a.out").stderr

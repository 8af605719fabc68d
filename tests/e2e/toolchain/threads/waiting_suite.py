# SPDX-License-Identifier: Apache-2.0
"""Threads that wait for each other give the results of a native build, or the cause is named."""

import random
import re
from pathlib import Path

import pytest

from harness.tools.packages import run, succeed
from toolchain.building import EXHAUSTIVE, VCP_BUILD, build_both, compare, written
from toolchain.threads import generating

pytestmark = pytest.mark.usefixtures("terminal")

HERE = Path(__file__).parent
LEVELS = ["-O2", "-O0", "-O3", "-Os", "-O1"]


def compare_scenes(source: Path) -> None:
    scenes = re.findall(r'SCENE\("(.*?)"\)', source.read_text())
    assert scenes
    for scene in scenes:
        expected = succeed("./native", scene)
        assert expected, scene
        assert succeed("vcp", "run", "module", scene, "--gas=1e10") == expected, scene


@pytest.mark.parametrize("level", LEVELS if EXHAUSTIVE else LEVELS[:2])
@pytest.mark.parametrize("name", ["posix.c", "pipes.c", "stacks.c", "standard.cc"])
def test_scenes(name: str, level: str) -> None:
    build_both(HERE / name, level, *(["-std=c++20"] if name.endswith(".cc") else []))
    compare_scenes(HERE / name)


@pytest.mark.parametrize("seed", range(40 if EXHAUSTIVE else 2))
def test_a_program_of_queues_locks_and_exceptions(seed: int) -> None:
    source = written("a.cc", generating.program(random.Random(seed)))
    build_both(source, LEVELS[seed % len(LEVELS)], "-fwrapv")
    compare()


def test_threads_that_need_not_take_turns_keep_the_order_of_release_0_6() -> None:
    succeed(VCP_BUILD, "cc", "-O2", HERE / "order.c")
    expected = "0:1000000 1:0 2:0 <0<1<2<33>2>1>0>a0b0c0c1c2b1b2a1a2-1,0,1,0"
    expected += ",-1,0,1,2,3,d0e0e1e2d1d2"
    assert succeed("vcp", "run", "a.out") == expected


def test_a_sleeper_stops_a_worker_that_seldom_looks() -> None:
    source = f"""#include <unistd.h>\n#include "{HERE}/scenes.h"
        static volatile int must_stop;
        double sum;
        static void* work(void* rounds) {{
          for (; !must_stop; ++rounds) for (int i = 1; i < 100000; ++i) sum += 1.0 / i;
          return rounds;
        }}
        int main() {{
          const pthread_t worker = start(work, 0);
          usleep(20000);
          must_stop = 1;
          printf("%ld", join(worker));
        }}"""
    succeed(VCP_BUILD, "cc", "-O2", written("a.c", source))
    assert 0 < int(succeed("vcp", "run", "a.out", "--running-clock", "--gas=1e10")) < 2000


def test_a_sleep_that_natively_suffices_for_a_worker_still_does() -> None:
    source = f"""#include <unistd.h>\n#include "{HERE}/scenes.h"
        static volatile long count;
        static void* work(void* unused) {{ while (count < 5000000) ++count; }}
        int main() {{ start(work, 0); usleep(30000); SHOW(count); }}"""
    succeed(VCP_BUILD, "cc", "-w", "-O2", written("a.c", source))
    assert succeed("vcp", "run", "a.out", "--running-clock") == "count = 5000000\n"


def test_the_summary_says_why_configure_found_no_threads() -> None:
    probe = '#ifndef _REENTRANT\n#error "_REENTRANT must be defined"\n#endif'
    written("conftest.c", probe)
    script = "sleep 0.1; cc -pthread $CPPFLAGS -c conftest.c 2> config.log"
    assert "CPPFLAGS=-D_REENTRANT" in run(VCP_BUILD, "bash", "-c", script).stderr
    assert run(VCP_BUILD, "env", "CPPFLAGS=-D_REENTRANT", "bash", "-c", script).stderr == ""


def test_a_large_main_stack_is_not_taken_again_by_each_thread() -> None:
    build_both(HERE / "stacks.c", "-O2", "-Wl,-z,stack-size=134217728")
    assert succeed("vcp", "run", "module", "growth") == succeed("./native", "growth")


@pytest.mark.parametrize("kind", ["critical", "lock"])
def test_openmp_excludes_other_posix_threads(kind: str) -> None:
    step = "{ const int seen = total; usleep(1); total = seen + 1; }"
    bodies = {
        "critical": f'_Pragma("omp critical") {step}',
        "lock": f"omp_set_lock(&lock); {step} omp_unset_lock(&lock);",
    }
    source = f"""#include <omp.h>\n#include <unistd.h>\n#include "{HERE}/scenes.h"
        static omp_lock_t lock;
        static int total;
        static void* add(void* unused) {{ {bodies[kind]} return NULL; }}
        int main() {{ omp_init_lock(&lock); run_team(add, 5); SHOW(total); }}"""
    build_both(written("a.c", source), "-O2", "-fopenmp")
    compare()


def test_a_program_that_cannot_go_on_is_explained() -> None:
    succeed(VCP_BUILD, "c++", "-w", "-O1", HERE / "stuck.cc")
    overflow = ["thread 1 has filled its stack", "stack-size"]
    expected = {
        "deadlock": [
            "the main thread waits for the end of thread 1 (reader)",
            "thread 1 (reader) waits for a mutex",
            "thread 2 waits for a condition variable",
            "thread 3 waits for a semaphore",
            "thread 4 waits for data from a pipe",
            "is in a deadlock",
        ],
        "alone": ["the main thread waits for a mutex", "is in a deadlock"],
        "ticking": ["as in a deadlock", "the main thread waits for a semaphore", "out_of_gas"],
        "recursion": overflow,
        "array": overflow,
        "exception": ["terminate called after throwing an instance of 'int'"],
    }
    for scene, messages in expected.items():
        ran = run("vcp", "run", "a.out", scene, "--gas=1e9")
        assert ran.returncode != 0 and all(one in ran.stderr for one in messages), ran

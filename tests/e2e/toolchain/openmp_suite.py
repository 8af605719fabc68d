# SPDX-License-Identifier: Apache-2.0
"""OpenMP programs give the answers of GCC's runtime, or a warning says why they may not."""

import random
import subprocess
from pathlib import Path

import pytest

from harness.tools.packages import run, succeed
from toolchain.building import EXHAUSTIVE, HERE, VCP_BUILD, build_both, compare, written

pytestmark = pytest.mark.usefixtures("terminal")

HEADERS = "#include <omp.h>\n#include <stdio.h>\n"
COUNT_MEMBERS = """
int main(void) {
  int sum = 0;
  #pragma omp parallel num_threads(4) reduction(+ : sum)
  sum += 1 + omp_get_thread_num();
  printf("%d", sum);
}
"""
READS_NUMBER = "an OpenMP region reads its thread number"


def run_module(*variables: str) -> tuple[str, str]:
    """Returns the module's output and its log."""
    options = [f"--env={one}" for one in variables]
    ran = run("vcp", "run", "module", "--input", written("empty", ""), *options)
    assert ran.returncode == 0, ran.stderr
    return ran.stdout, ran.stderr


def check_output(*variables: str) -> str:
    """Compares with the native program, which by default has one thread too. Returns the log."""
    native = run("env", "-i", "OMP_NUM_THREADS=1", *variables, "./native")
    output, log = run_module(*variables)
    assert (native.returncode, native.stdout.splitlines()) == (0, output.splitlines())
    return log


def random_loop(chance: random.Random) -> str:
    """Returns a block that prints a digest of a loop's iterations, and of who ran each."""
    kind = chance.choice(["static", "static", "dynamic", "guided", "auto", "runtime"])
    chunk = "" if kind in ("auto", "runtime") else chance.choice(["", ", 1", ", 3", ", 1000"])
    is_fixed = kind not in ("dynamic", "guided")
    is_ordered = (not is_fixed or (kind, chunk) == ("static", "")) and chance.random() < 0.3
    clauses = f"schedule({kind}{chunk}) reduction(+: sum) reduction(max: top) lastprivate(last)"
    clauses += " ordered" if is_ordered else chance.choice(["", " firstprivate(last)"])
    team = chance.choice(["", f"num_threads({chance.randint(1, 7)})", "if(zero)"])
    team += " firstprivate(calls)"
    directives = [f"parallel for {team} {clauses}"]
    if "firstprivate" not in clauses:
        directives += [
            f"parallel {team}\n#pragma omp for {clauses} {end}" for end in ("", "nowait")
        ]
    counter = chance.choice(["int", "unsigned", "long", "unsigned long", "short"])
    low, step = chance.randint(5, 20), chance.randint(1, 4)
    high = low + chance.choice([0, 1, 2, chance.randint(3, 90), chance.randint(3, 90)])
    up, down = f"{low}; i < {high} + zero; i += {step}", f"{high}; i > {low} + zero; i -= {step}"
    if counter == "unsigned":
        down = up  # GCC 12 skips such a descending loop if the environment makes it static.
    in_order = "#pragma omp ordered\norder = order * 31 + i;" if is_ordered else ""
    return f"""{{
      unsigned long sum = 3, top = 0, last = 0, calls = 1, order = 0;
      #pragma omp {chance.choice(directives)}
      for ({counter} i = {chance.choice([up, down])}) {{
        sum += i * {"(++calls + 1000 * omp_get_thread_num())" if is_fixed else "i"};
        if (i > top) top = i;
        last = i;
        {in_order}
      }}
      printf("%d: %lu %lu %lu %lu %lu\\n", __LINE__, sum, top, top ? last : 0, calls, order);
    }}"""


@pytest.mark.parametrize("seed", range(10 if EXHAUSTIVE else 1))
def test_generated_loops_are_divided_as_by_gcc(seed: int) -> None:
    chance = random.Random(seed)
    loops = "\n".join(random_loop(chance) for _ in range(100))
    source = written("loops.c", f"{HEADERS}int zero;\nint main(void) {{ {loops} }}")
    assert build_both(source, "-fopenmp", "-O2" if seed % 2 else "-O0") == ""
    check_output("OMP_SCHEDULE=static")
    check_output("OMP_SCHEDULE=STATIC, 2", "OMP_NUM_THREADS=5")


def test_constructs_give_gccs_answers() -> None:
    assert build_both(HERE / "openmp/constructs.c", "-fopenmp", "-O2") == ""
    assert "warning" not in check_output() + check_output("OMP_NUM_THREADS=3")
    check_output("OMP_NUM_THREADS=4,2")
    for invalid in "", "0", "-3", "many", "9" * 30:
        assert "omp_get_max_threads() = 1\n" in run_module(f"OMP_NUM_THREADS={invalid}")[0]


def test_exceptions_and_thread_local_objects_work() -> None:
    assert build_both(HERE / "openmp/objects.cc", "-fopenmp", "-O1") == ""
    check_output()


@pytest.mark.parametrize("level", ["-O0", "-O2"])
def test_regions_that_wait_get_one_thread_and_are_named(level: str) -> None:
    warnings = build_both(HERE / "openmp/waiting.c", "-fopenmp", level)
    spinning = "spins_in_call, spins_on_atomic, spins_on_iteration"
    assert f"in alternates, large_frames, {spinning}, steps, wavefront." in warnings
    assert READS_NUMBER in check_output()


def test_barriers_are_found_through_other_files_and_pointers() -> None:
    written("far.c", 'void meet(void) { _Pragma("omp barrier") }\nvoid pass(void) {}')
    written(
        "plain.c",
        """void meet(void), pass(void), (*pointer)(void) = meet;
        void direct(void) { meet(); }
        void indirect(void) { pointer(); }
        void harmless(void) { pass(); }""",
    )
    regions = "".join(
        f"""void {name}(void);
        #pragma omp parallel num_threads(3)
        {{ {name}(); printf("%d", omp_get_num_threads()); }}"""
        for name in ("direct", "indirect", "harmless")
    )
    written("main.c", f"{HEADERS}int main(void) {{ {regions} }}")
    succeed(VCP_BUILD, "sh", "-c", "cc -O2 -fopenmp -c main.c far.c && cc plain.c *.o -o module")
    output, log = run_module()
    assert output == "11333" and READS_NUMBER not in log


def test_posix_threads_have_their_own_variables_and_teams() -> None:
    main = """#include <pthread.h>
    _Thread_local _Alignas(256) int own = 5;
    void* work(void* other) {
      #pragma omp parallel num_threads(2)
      #pragma omp atomic
      *(int*)other += own++ + (long)&own % 256;
      return NULL;
    }
    int main(void) {
      pthread_t thread;
      own = 100;
      pthread_create(&thread, NULL, work, &own);
      pthread_join(thread, NULL);
      printf("%d", own);
    }"""
    build_both(written("a.c", HEADERS + main), "-fopenmp", "-fPIC", "-O2")
    check_output()


def test_the_functions_work_without_the_option() -> None:
    main = 'int main(void) { omp_set_num_threads(3); printf("%d", omp_get_max_threads()); }'
    build_both(written("a.c", HEADERS + main), "-Wl,--no-as-needed", "-lgomp")
    check_output()


def test_directives_that_clang_rejects_are_ignored_with_a_warning() -> None:
    rejected = 'void f(void) { _Pragma("omp parallel num_threads(0)") puts(""); }'
    command = [str(VCP_BUILD), "cc", "-fopenmp", "-c", "-xc", "-", "-o", "rejected.o"]
    built = subprocess.run(
        command, input=HEADERS + rejected, text=True, capture_output=True, check=True, timeout=600
    )
    assert "ignoring the OpenMP directives of - (argument to 'num_threads'" in built.stderr
    source = written("a.c", HEADERS + COUNT_MEMBERS)
    succeed(VCP_BUILD, "cc", "-fopenmp", source, "rejected.o", "-Wl,--export=f", "-o", "module")
    assert READS_NUMBER in run_module()[1]
    failed = run(VCP_BUILD, "cc", "-fopenmp", written("b.c", "int a = b;"))
    assert failed.returncode == 1 and failed.stderr.count("undeclared identifier") == 1


@pytest.mark.parametrize(
    "directive",
    [
        "parallel for collapse(2) lastprivate(i, j) reduction(+ : sum)",
        "parallel for lastprivate(conditional : sum) lastprivate(i, j)",
        "parallel for reduction(+ : rows[:1][:2], sum) lastprivate(i, j)",
        "taskloop simd shared(sum) lastprivate(j)",
    ],
)
def test_what_clang_may_miscompile_is_ignored_with_a_warning(directive: str) -> None:
    main = f"""int main(void) {{
      int i, j, sum = 0, cells[1][2] = {{0}}, (*rows)[2] = cells;
      #pragma omp {directive}
      for (i = -4; i < 8; i++)
        for (j = 3 * i; j > 2 * i; j--) sum = rows[0][1] += j;
      printf("%d %d %d", i, j, sum);
    }}"""
    assert "are not supported" in build_both(written("a.c", HEADERS + main), "-fopenmp")
    check_output()


def test_a_simd_sum_keeps_its_order_and_is_named() -> None:
    main = """int main(int count, char** words) {
      float sum = 0;
      #pragma omp simd reduction(+ : sum)
      for (int i = count; i < 9999; ++i) sum += 1.0f / i;
      printf("%a", sum);
    }"""
    succeed("gcc", written("a.c", HEADERS + main), "-o", "native")
    assert "simd loop" in run(VCP_BUILD, "cc", "-fopenmp", "-O3", "a.c", "-o", "module").stderr
    compare()


@pytest.mark.parametrize("system", ["cmake", "autoconf"])
def test_build_systems_find_openmp(system: str) -> None:
    written("a.c", HEADERS + COUNT_MEMBERS)
    if system == "cmake":
        Path("CMakeLists.txt").write_text("""cmake_minimum_required(VERSION 3.20)
            project(a C)
            find_package(OpenMP 4.5 REQUIRED)
            add_executable(module a.c)
            target_link_libraries(module OpenMP::OpenMP_C)""")
        succeed(VCP_BUILD, "sh", "-c", "cmake . && make", timeout=600)
    else:
        written("configure.ac", "AC_INIT(a, 1)\nAC_OPENMP\n$CC $OPENMP_CFLAGS a.c -o module\n")
        succeed("autoconf")
        succeed(VCP_BUILD, "./configure", timeout=600)
    assert run_module()[0] == "10"

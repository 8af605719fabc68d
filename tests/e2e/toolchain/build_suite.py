# SPDX-License-Identifier: Apache-2.0
"""vcp-build with small programs, beside GCC and glibc. The step `vcp-build` runs this."""

import re
import shutil
from pathlib import Path

import pytest

from harness.tools.packages import run, succeed
from toolchain.building import HERE, ROOT, VCP_BUILD, build_both, compare, written

pytestmark = pytest.mark.usefixtures("terminal")


@pytest.mark.parametrize(
    ("name", "level", "code"),
    [("library", "-O2", 0), ("language", "-O0", 10), ("language", "-O3", 10), ("system", "-O2", 0)],
)
def test_c_gives_linuxs_answers(name: str, level: str, code: int) -> None:
    build_both(HERE / f"probes/{name}.c", level)
    assert f"exit code: same ({code})" in compare("--stderr")


def test_mathematics_without_a_warning_has_glibcs_bits() -> None:
    assert build_both(HERE / "probes/mathematics.c", "-O2") == ""
    compare()


def test_cxx_gives_linuxs_answers_and_names_an_uncaught_exception() -> None:
    warnings = build_both(HERE / "probes/standard.cc", "-O1")
    assert "another order" not in warnings
    assert "file written: same" in compare()
    assert "what():  nobody catches this" in run("vcp", "run", "module", "throw").stderr


def test_the_cxx_library_has_its_older_parts() -> None:
    source = r"""
        #include <experimental/filesystem>
        #include <sstream>
        int main() {
          std::experimental::filesystem::path path;
          std::istringstream("-->data/a.txt").ignore(3) >> path;
          printf("%s %d", path.parent_path().c_str(), exists(path));
        }"""
    build_both(written("a.cc", source), "-Wl,--whole-archive,-lstdc++fs,--no-whole-archive")
    compare()


def test_a_templates_variables_see_the_files_other_variables() -> None:
    source = r"""
        #include <stdio.h>
        #include <stdlib.h>
        inline int first = rand();
        int scale = rand() % 1000 + first % 7;
        template <int N> struct Table { static int step; };
        template <int N> int Table<N>::step = N * scale;
        template <int N> int variable = N + scale;
        template <int N> int twice = 2 * variable<N>;
        inline int step() { return twice<6> + Table<7>::step; }
        int early = Table<2>::step, called = step();
        int main() { printf("%d %d %d %d", early, Table<3>::step, variable<4>, called); }"""
    build_both(written("a.cc", source), "-O2")
    compare()


@pytest.mark.parametrize("level", ["-O0", "-O2"])
def test_no_variable_finds_a_constant_or_an_earlier_variable_zero(level: str) -> None:
    common = """
        #include <cmath>
        #include <cstdio>
        static int size = rand();
        inline int cells = size + rand() % 9;
        template <int N> int shared = N + cells % 100;
        static int after = rand() % 100, use = shared<1>;
        extern const double tau, root;
    """
    first = """
        double turn = 3 * tau + root;
        int main() { printf("%a %d %d %d", turn, cells, after, use); }"""
    second = """
        constexpr double pi = 4 * std::atan(1);
        struct Angle {
          static constexpr double right = pi / 2;
        };
        const double tau = 2 * pi, root = std::sqrt(2.0f);
        int shown = printf("%a %d %d ", Angle::right, after, use);"""
    build_both(written("b.cc", common + second), level, str(written("a.cc", common + first)))
    compare()


def test_powers_that_are_multiplied_get_a_warning() -> None:
    source = written("a.cc", "#include <cmath>\ndouble f(double x) { return std::pow(x, 5); }")
    assert "last bits" in run(VCP_BUILD, "c++", "-std=c++98", "-c", source).stderr


def test_undeclared_functions_are_called() -> None:
    written("b.c", 'void show(long n) { printf("%ld\\n", n); srand48(n); }')
    build_both(written("a.c", 'main() { show(5, 6); printf("%d", lrand48()); }'), "b.c")
    compare()


def test_a_kept_file_never_replaces_another() -> None:
    succeed(VCP_BUILD, "cc", written("a.c", 'main() { creat("a", 0); creat("out/a", 0); }'))
    ran = run(
        "vcp", "run", "a.out", "--input=a.c", "--scratch-mb=1", "--out=o", "--env=VCP_KEEP_FILES=1"
    )
    assert ran.returncode != 0 and "cannot keep /a as /out/a" in ran.stderr


def test_a_native_build_in_the_tree_is_noticed() -> None:
    written("a.c", "int main() {}")
    succeed("make", "a.o")
    assert "nothing was compiled" in run(VCP_BUILD, "make", "a.o").stderr
    assert "clean source tree" in run(VCP_BUILD, "make", "a").stderr


def test_what_may_change_results_is_named() -> None:
    source = written("a.c", "#include <math.h>\nmain() { srand(time(0)); return erf(rand()); }")
    warnings = build_both(source, "-ffast-math", "-fopenmp-simd")
    for expected in "ignoring -ffast-math", "ignoring -fopenmp", "uses erf", "--running-clock":
        assert expected in warnings


def test_what_cannot_work_traps_with_its_name() -> None:
    source = HERE / "probes/impossible.c"
    succeed(VCP_BUILD, "cc", "-O2", source)
    succeed("vcp", "run", "a.out", "nothing", "--input", source)
    for name in re.findall(r'ON\("(.*?)"\)', source.read_text()):
        ran = run("vcp", "run", "a.out", name, "--input", source)
        assert ran.returncode != 0 and re.search(f"vcp-build: .*{name}", ran.stderr), ran


def test_compare_finds_each_kind_of_difference() -> None:
    build_both(
        written(
            "a.c",
            r"""
        #include <stdio.h>
        #ifndef __wasm__
        #define __wasm__ 0
        #endif
        int main(int count, char** words) {
          const int kind = __wasm__ * getchar();
          printf("first\ntime %d\n", kind == 'o');
          fprintf(stderr, "%d", kind == 'e');
          fprintf(fopen(words[1], "a"), "%d", kind == 'f');
          if (kind == 'n') fopen("out", "w");
          if (kind == 't') __builtin_trap();
          return 1 + (kind == 'c');
        }""",
        )
    )
    data = written("data", "kept")
    for kind, expected in {
        "o": "output: differs at line 2",
        "e": "standard error: differs",
        "f": "file data: differs at line 1\n  native:  'kept0'\n  sandbox: 'kept1'",
        "n": "file out: written only in the sandbox",
        "t": "1 natively, but none in the sandbox",
        "c": "1 natively, but 2 in the sandbox",
    }.items():
        assert expected in compare(
            "--stderr", f"--input={written(kind, kind)}", "--", "data", status=1
        )
    compare("--input=o", "--ignore=^time", "--", "data")
    outside = run(VCP_BUILD, "compare", "native", "module", "--", "../result")
    assert "left result outside its working directory" in outside.stderr
    assert data.read_text() == "kept"
    assert "a native program first" in run(VCP_BUILD, "compare", "module", "native").stderr


def test_compare_does_not_pass_quietly_when_the_programs_did_no_work() -> None:
    source = """
        #include <stdio.h>
        int main(int count, char** words) { return !fopen(words[1], "w"); }"""
    build_both(written("a.c", source))
    Path("results").mkdir()
    assert "file results/new: same" in compare("--", "results/new")

    def warnings(script: str) -> str:
        ran = run("sh", "-c", script, "sh", VCP_BUILD, "compare", "native", "module")
        assert ran.returncode == 0, ran.stderr
        return str(ran.stderr)

    assert "only exit codes were compared" in warnings('"$@" -- missing/new')
    assert "give it with --input" in warnings('"$@" -- new < a.c')
    assert "give it with --input" in warnings('echo data | "$@" -- new')
    assert not warnings('true | "$@" -- new')
    assert not warnings('"$@" --input a.c -- new < a.c')


def build_project(*steps: str, tool: Path = VCP_BUILD) -> str:
    """Builds and runs the tiny project, and returns the build's standard error."""
    shutil.copytree(HERE / "project", ".", dirs_exist_ok=True)
    log = ""
    for step in steps:
        ran = run(tool, *step.split())
        assert ran.returncode == 0, ran.stdout + ran.stderr
        log += ran.stderr
    assert succeed("vcp", "run", "program", "--input", "main.c") == "8 3 352441c2\n"
    return log


def test_make() -> None:
    assert build_project("make") == ""
    assert Path("main.d").read_text().startswith("main.o: main.c")


def test_cmake() -> None:
    build_project("cmake .", "cmake --build .")


def test_meson() -> None:
    log = build_project("meson setup out", "meson test -C out", "cp out/program .")
    [warning] = [line for line in log.splitlines() if "vcp-build: warning" in line]
    assert "finds libssl only for a native build" in warning


def test_configure_runs_its_tests_and_reports_the_others() -> None:
    log = build_project("autoconf", "autoheader", "./configure", "make --old-file=config.h")
    assert "checking whether fork works: the program called fork" in log
    assert "checking the weather: guessing fine" in log


def test_the_package_works_without_the_checkout(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    script = '. "$root/deploy/release/toolchain.sh"; make_toolchain_package 1'
    succeed("env", f"root={ROOT}", "scratch=.", "dist=.", "bash", "-euc", script)
    succeed("dpkg-deb", "--extract", "vcp-build_1_all.deb", "installed")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    assert build_project("make", tool=tmp_path / "installed/usr/bin/vcp-build") == ""

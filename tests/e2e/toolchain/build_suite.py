# SPDX-License-Identifier: Apache-2.0
"""vcp-build with small programs, beside GCC and glibc. The step `vcp-build` runs this."""

import os
import random
import re
import shutil
from pathlib import Path
from typing import Any

import pytest

from harness.tools.packages import run, succeed

HERE = Path(__file__).parent
ROOT = HERE.parents[2]
VCP_BUILD = ROOT / "clients/toolchain/vcp-build"


@pytest.fixture(autouse=True)
def terminal(programs: Any, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    succeed(VCP_BUILD, "true", timeout=3600)  # The first use builds the libraries.
    monkeypatch.setenv("PATH", str(programs.bin_dir), prepend=os.pathsep)
    monkeypatch.chdir(tmp_path)


def build_both(source: Path, *flags: str) -> str:
    """Builds ./native and ./module, and returns vcp-build's warnings."""
    command = ["gcc" if source.suffix == ".c" else "g++", "-w", *flags, source, "-lm", "-o"]
    succeed(*command, "native")
    built = run(VCP_BUILD, *command, "module")
    assert built.returncode == 0, built.stderr
    return built.stderr


def written(name: str, text: str) -> Path:
    Path(name).write_text(text)
    return Path(name)


def compare(*options: str, status: int = 0) -> str:
    return succeed(VCP_BUILD, "compare", "native", "module", *options, statuses=(status,))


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
    assert re.search("several arguments of std::pair.* call rand", warnings)
    assert "file written: same" in compare()
    assert "what():  nobody catches this" in run("vcp", "run", "module", "throw").stderr


@pytest.mark.parametrize("suffix", ["c", "cc"])
def test_random_nested_calls_run_in_gccs_order(suffix: str) -> None:
    chance = random.Random(1)
    forms = [
        "f(@, @, @)",
        "f(@, 1, @)",
        "p(@, @, @)",
        "(@ % 2 ? @ : @)",
        "(@ % 2 && @ % 2)",
        "(@ + 1)",
        "t[@ % 4]",
        "rand()",
    ]

    def expression(depth: int) -> str:
        return (
            re.sub("@", lambda _: expression(depth - 1), chance.choice(forms))
            if depth
            else "rand()"
        )

    lines = "".join(f'printf("%u %u\\n", {expression(3)}, {expression(2)});\n' for _ in range(150))
    build_both(
        written(
            f"calls.{suffix}",
            f"""
        #include <stdio.h>
        #include <stdlib.h>
        unsigned f(unsigned a, unsigned b, unsigned c) {{ return a + 3 * b + 7 * c; }}
        unsigned (*p)(unsigned, unsigned, unsigned) = f, t[] = {{5, 6, 7, 8}};
        void end(int* unused) {{}}
        int main() {{ __attribute__((cleanup(end))) int guard; {lines} }}""",
        )
    )
    compare()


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
    warnings = build_both(source, "-ffast-math", "-fopenmp")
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

# SPDX-License-Identifier: Apache-2.0
"""Arguments and operands are evaluated in GCC's order, or a warning names their place."""

import random
import re
from pathlib import Path

import pytest

from harness.tools.packages import run, succeed
from toolchain import order_programs as generated
from toolchain.building import EXHAUSTIVE, HERE, VCP_BUILD, build_both, compare, written

pytestmark = pytest.mark.usefixtures("terminal")

CXX_BUILDS = [(11, "-O0"), (17, "-O2")]
if EXHAUSTIVE:
    CXX_BUILDS = [(standard, level) for standard in (11, 14, 17, 20) for level in ("-O0", "-O2")]


def differences(name: str, text: str, *flags: str) -> tuple[set[str], set[str]]:
    """Returns the program's lines that behave differently, and those that get a warning."""
    warnings = build_both(written(name, text), f"-I{HERE}/probes", *flags)
    native, module = succeed("./native"), succeed("vcp", "run", "module")
    assert native.count(":") >= text.count("run(case")
    different = set(native.splitlines()) ^ set(module.splitlines())
    lines = ["", *text.splitlines()]
    return (
        {lines[int(one.partition(":")[0])] for one in different},
        {lines[int(one)] for one in re.findall(rf"warning: {name}:(\d+): GCC", warnings)},
    )


@pytest.mark.parametrize("level", ["-O0", "-O2"] if EXHAUSTIVE else ["-O1"])
def test_generated_c_has_gccs_order(level: str) -> None:
    count = 400 if EXHAUSTIVE else 60
    text = generated.program(generated.C, generated.C_STATEMENTS, int(level[2]), count)
    assert differences("calls.c", text, level) == (set(), set())


@pytest.mark.parametrize(("standard", "level"), CXX_BUILDS)
def test_generated_cxx_has_gccs_order_wherever_it_throws(standard: int, level: str) -> None:
    seed, count = standard + 100 * int(level[2]), 60 if EXHAUSTIVE else 15
    text = generated.program(generated.CXX, generated.CXX_STATEMENTS, seed, count)
    assert differences("calls.cc", text, level, f"-std=c++{standard}") == (set(), set())


@pytest.mark.parametrize(
    ("name", "standard"), [("a.c", "c11"), ("a.cc", "c++14"), ("a.cc", "c++17")]
)
def test_operands_have_gccs_order_or_a_warning(name: str, standard: str) -> None:
    exact = [
        "return -d(1) + d(2);",
        "return -fraction(1) + fraction(2);",
        "return d(1) - d(2) * d(3);",
        "return 2 * fraction(1) * (1 - fraction(2)) - fraction(3);",
        "return reals[d(1) & 3] = fraction(d(2));",
        "return reals[d(1) & 3] = d(2);",
        "int (*all[2])(int, int, int); all[d(1) & 1] = chosen(d(2)); return 0;",
        "void* all[2]; all[d(1) & 1] = cell(d(2)); return 0;",
        "char* all[2]; all[d(1) & 1] = (char*)cell(d(2)); return 0;",
        "return table[d(1) & 3] += d(2);",
        "return table[d(1) & 3] = table[d(2) & 3];",
        "return __builtin_fmax(fraction(1), fraction(2));",
        "int* p = table; return three(*p++, *p++, *p++);",
        "return three(n++, n, n++);",
    ]
    others = [
        "return table[d(1) & 3] = d(2);",
        "return table[d(1) & 3] = natural(2);",
        "wides[d(1) & 1] = wide(d(2), 1); return 0;",
        "wides[d(1) & 1] = wides[d(2) & 1]; return 0;",
        "ones[d(1) & 1] = one(d(2)); return 0;",
        "return state + d(1);",
        "long m = n; char (*p)[m]; d(1); d(2); return three(d(sizeof *p), d(3), d(4));",
        "return *((d(1) & 1) + &table[d(2) & 1]);",
    ]
    if name == "a.cc":
        others += ["return listed({T(d(1), 1), T(d(2), 2)}, T(d(3), 3));"]
        others += ["return preset(d(1));"]
        others += ["struct P { int a, b = three(d(a), d(2), 1); }; return P{d(1)}.b;"]
    shapes = generated.arithmetic()
    others += shapes if EXHAUSTIVE else random.Random(standard).sample(shapes, 30)
    different, warned = differences(name, generated.cases(exact + others), f"-std={standard}")
    assert different - warned == set()
    assert [one for one in exact if one in "".join(warned)] == []


def test_distributions_streams_and_wrappers_in_other_files_have_gccs_order() -> None:
    other = written("other.cc", "#include <stdlib.h>\nint age() { return rand() % 90; }")
    flags = [str(other), f"-ffile-prefix-map={HERE}=."]
    assert "another order" not in build_both(HERE / "probes/draws.cc", *flags)
    compare()


def test_statements_stay_in_order_where_they_share_values() -> None:
    shared = "table[0] = d(a[1]); d(2); three(d(a[1]), d(3), d(4));"
    bodies = [
        f"int a[n]; a[1] = 1; {shared} return three(sizeof a, d(5), d(6));",
        "int a[n][n], (*p)[n] = a; d(1); return three(d(sizeof *p), d(p + 1 - a), d(2));",
        f'int a[] = {{0, 1}}; _Pragma("omp parallel num_threads(1)") {{ {shared} }} return 0;',
        f'int a[] = {{0, 1}}; _Pragma("omp task firstprivate(a)") {{ {shared} }} return 0;',
        "for (; n--; three(d(1), d(2), 3)) d(4); return 0;",
    ]
    assert differences("a.c", generated.cases(bodies), "-fopenmp") == (set(), set())


def test_a_constructor_whose_source_cannot_be_read_again_gets_a_warning() -> None:
    written("a.cc", "int age(), weight();\nstruct A { A(int, int); };\nA a(age(), weight());")
    built = run(VCP_BUILD, "sh", "-c", "cat a.cc | c++ -c -x c++ - -o a.o")
    assert built.returncode == 0
    assert "warning: <stdin>:3: GCC may evaluate these arguments" in built.stderr


def test_a_function_that_cannot_be_analysed_is_compiled_with_a_warning() -> None:
    source = written("a.c", "int f(int, int), g(void); int both(void) { return f(g(), g()); }")
    # With this option, blocks have no names.
    built = run(VCP_BUILD, "cc", "-c", "-Xclang", "-discard-value-names", source)
    assert built.returncode == 0 and Path("a.o").exists()
    assert "warning: cannot analyse both" in built.stderr


def test_no_place_reaches_the_object_file() -> None:
    text = """
        #define MAKE(a, b) A(a, b)
        int age();
        struct A { A(int, int); } a = MAKE(age(), age());
        void grow() { _Pragma("omp parallel for") for (int i = 0; i < 9; ++i) age(); }"""
    folders = [Path("short"), Path("längere Straße")]
    for folder in folders:
        folder.mkdir()
        source = written(f"{folder}/a.cc", text).resolve()
        built = run(VCP_BUILD, "c++", "-c", "-MD", "-fopenmp", source, "-o", folder / "a.o")
        assert built.returncode == 0 and "another order" not in built.stderr
        assert "a.cc" in (folder / "a.d").read_text()
    assert len({(folder / "a.o").read_bytes() for folder in folders}) == 1


def test_handlers_do_not_nest_from_one_statement_to_the_next() -> None:
    # The sandbox refuses a function whose calls have too many handlers around them.
    declarations = "int r(); struct Q { ~Q(); }; Q make(int); void use(Q, const Q&);"
    statement = "if (r()) { use(make(r()), make(r())); return; }"
    source = written("a.cc", f"{declarations} void f() {{ Q q; {statement * 30} }}")
    succeed(VCP_BUILD, "c++", "-O2", "-c", source)
    blocks, deepest = [], 0
    listing = succeed("llvm-objdump-22", "-d", "a.o")
    for word in re.findall(r"\t(block|loop|try_table|end)\b", listing):
        blocks = blocks[:-1] if word == "end" else [*blocks, word]
        deepest = max(deepest, blocks.count("try_table"))
    assert 0 < deepest < 10


@pytest.mark.parametrize("level", ["-O0", "-O2"])
def test_inline_constants_are_ready_for_the_constructors_of_other_files(level: str) -> None:
    header = """#include <cmath>
        inline const double root = std::sqrt(3.0), twice = 2 * root;
        template <class T> struct Of { static inline const T e = std::exp(T(1)); };
        """
    first = written("a.cpp", "double sum(); double early = sum();")
    second = written("b.cpp", header + "double sum() { return twice + Of<double>::e; }")
    main = r"""extern double early;
        double changed = std::sqrt(4.0);
        struct Change { Change() { changed = 5; } } change;
        inline double late = 2 * changed;
        int main() { __builtin_printf("%g %g %g\n", early, late, Of<double>::e); }"""
    build_both(written("c.cpp", header + main), level, str(first), str(second))
    compare()

# SPDX-License-Identifier: Apache-2.0
"""`vcp circuits compile` gives advice on ordinary C programs, and following the advice works."""

import re
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from harness.programs import Programs

BARE = ("--target=wasm32", "-nostdlib", "-Wl,--no-entry", "-Wl,--allow-undefined")
LIBRARY = ("--target=wasm32-wasi", "-mexec-model=reactor")
COMMAND = ("--target=wasm32-wasi",)
EXPORT = '#define EXPORT(name) __attribute__((export_name(#name))) name\n'

ASSERTS = "int EXPORT(f)(int x) { assert(x > 0); return x + 1; }\n"
PRINTS = 'int printf(const char*, ...);\nint EXPORT(f)(int x) { printf("%d", x); return x; }\n'
MAIN = "int main(void) {}\n"
SQUARES = """int EXPORT(f)(int n) {
  if (n < 1 || n > 8) return 0;
  %s;
  for (int i = 0; i < n; i++) a[i] = i * i;
  return a[n / 2];
}
"""
SUM = """void* EXPORT(alloc)(unsigned size) { %s; }
unsigned long long EXPORT(run)(unsigned char* bytes, unsigned size) {
  static unsigned char sum;
  for (unsigned i = 0; i < size; i++) sum += bytes[i];
  return (unsigned long long)(unsigned)&sum << 32 | 1;
}
"""
MALLOC = "void* malloc(unsigned long);\n"

Compile = Callable[..., tuple[int, str]]
Call = Callable[[int], int | str]


@pytest.fixture
def compile_c(programs: Programs, tmp_path: Path) -> Compile:
    """Compiles a source to a circuit. Returns the exit code and standard error of vcp."""

    def run(source: str, clang: tuple[str, ...], *flags: str, name: str = "f") -> tuple[int, str]:
        (tmp_path / "a.c").write_text(EXPORT + source)
        subprocess.run(["clang-19", "-O2", *clang, "-o", "a.wasm", "a.c"], cwd=tmp_path, check=True)
        ran = programs.run("vcp", "circuits", "compile", "a.wasm", "--function", name, "-o", "a",
                           "--max-constraints", "5000", *flags, cwd=tmp_path)
        return ran.returncode, ran.stderr.decode()

    return run


@pytest.fixture
def call(programs: Programs, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Call:
    """Returns the result in the witness of the last circuit, or why there is no witness."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))

    def run(argument: int) -> int | str:
        (tmp_path / "in.json").write_text(f'{{"arguments": [{argument}]}}')
        ran = programs.run("vcp", "proofs", "witness", "a.witness.wasm", "in.json", "a.wtns",
                           cwd=tmp_path)
        if ran.returncode != 0:
            return str(ran.stderr.decode())
        return int.from_bytes((tmp_path / "a.wtns").read_bytes()[108:140], "little")

    return run


def test_a_cut_loop_is_named_with_its_line_and_the_flag(compile_c: Compile, call: Call) -> None:
    source = """unsigned EXPORT(f)(unsigned n) {
      unsigned x = 1;
      for (unsigned i = 0; i < n; i++) x = x * 3 + 1;
      return x;
    }"""
    code, said = compile_c(source, (*BARE, "-g"), "--max-rounds", "8")
    assert code == 0
    assert re.fullmatch(
        r"vcp: warning: the loop in .*a\.c:4.* after 8 rounds.*--max-rounds\n", said)
    assert call(3) == 40
    assert "--max-rounds" in str(call(1000))


def test_a_constant_count_is_cut_only_on_request(compile_c: Compile, call: Call) -> None:
    source = """int EXPORT(f)(int x) {
      for (int i = 0; i < 100; i++) if (i * i == x) return i;
      return 100;
    }"""
    code, said = compile_c(source, (*BARE, "-Os"))
    assert code == 0 and "is cut" not in said
    assert call(99 * 99) == 99
    assert "is cut after 64 rounds" in compile_c(source, (*BARE, "-Os"), "--max-rounds", "64")[1]


@pytest.mark.parametrize("header,clang", [
    ("#include <assert.h>\n", LIBRARY),
    ("void __assert_fail(void);\n#define assert(x) ((x) ? (void)0 : __assert_fail())\n", BARE)],
    ids=["library", "bare"])
def test_the_advice_for_assert_works(compile_c: Compile, call: Call, header: str,
                                     clang: tuple[str, ...]) -> None:
    code, said = compile_c(header + ASSERTS, clang)
    definition = re.search(r"`(#define assert.*?)`", said)
    assert code != 0 and definition and "-DNDEBUG" in said
    assert compile_c(f"{definition[1]}\n{ASSERTS}", clang) == (0, "")
    assert call(1) == 2 and "unreachable" in str(call(0))
    assert compile_c("#include <assert.h>\n" + ASSERTS, (*LIBRARY, "-DNDEBUG")) == (0, "")


def test_assert_in_a_command_is_a_trap(compile_c: Compile, call: Call) -> None:
    assert compile_c("#include <assert.h>\n" + ASSERTS + MAIN, COMMAND) == (0, "")
    assert call(1) == 2 and "__assert_fail" in str(call(0))


@pytest.mark.parametrize("clang", [BARE, LIBRARY], ids=["bare", "library"])
def test_the_advice_for_malloc_works(compile_c: Compile, call: Call,
                                     clang: tuple[str, ...]) -> None:
    code, said = compile_c(MALLOC + SQUARES % "int* a = malloc(4000 * n * n * n)", clang)
    assert code != 0 and "malloc" in said and "`static int a[N]`" in said
    assert compile_c(SQUARES % "static int a[8]", clang) == (0, "")
    assert call(7) == 9


def test_a_small_allocation_is_right_or_refused(compile_c: Compile, call: Call) -> None:
    """Whether the first malloc grows the memory depends on the version of the C library."""
    code, said = compile_c(MALLOC + SQUARES % "int* a = malloc(4 * n)", LIBRARY)
    if code == 0:
        assert [call(n) for n in (1, 7, 8)] == [0, 9, 16]
    else:
        assert "`static int a[N]`" in said


def test_the_advice_for_a_reactor_that_allocates_works(compile_c: Compile) -> None:
    flags = ("--input-bytes", "8")
    source = MALLOC + SUM % "return malloc(size * 100000)"
    code, said = compile_c(source, LIBRARY, *flags, name="run")
    assert code != 0 and "malloc" in said and "static" in said
    assert compile_c(SUM % "static char a[8]; return a", LIBRARY, *flags, name="run") == (0, "")


@pytest.mark.parametrize("source,clang,advice", [
    (PRINTS, BARE, "remove printf"),
    (PRINTS, LIBRARY, "remove printf"),
    (PRINTS + MAIN, COMMAND, "remove printf"),
    ("int EXPORT(f)(int x) { return x * 1.5; }", BARE, "with integers"),
    ("int EXPORT(f)(double x) { return 1; }", BARE, "with integers")],
    ids=["printf-bare", "printf-library", "printf-command", "float", "float-argument"])
def test_a_refusal_names_the_way_out(compile_c: Compile, source: str, clang: tuple[str, ...],
                                     advice: str) -> None:
    code, said = compile_c(source, clang)
    assert code != 0 and advice in said


def test_the_manifest_does_not_replace_a_salt(compile_c: Compile, tmp_path: Path) -> None:
    opening = '{"arguments": ["1"], "salt": "83027412390817"}'
    (tmp_path / "a.json").write_text(opening)
    status, said = compile_c("int EXPORT(f)(int x) { return x; }", BARE)
    assert status != 0 and "would be overwritten" in said
    assert (tmp_path / "a.json").read_text() == opening

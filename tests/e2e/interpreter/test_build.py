# SPDX-License-Identifier: Apache-2.0
"""The tools with which the interpreters are built, each on a small program."""

import os
import sys

from harness.tools.interpreters import ROOT
from harness.tools.packages import CACHE, installed, succeed

TOOLS = ROOT / "clients" / "python" / "interpreter"
CLANG = ("clang-19", "--target=wasm32-wasi")

# Each kind of definition that two modules can have in common.
EXTENSION = """
int strong = ID;
__attribute__((weak)) int weak() { return ID; }
template <class T> T counted() { static T calls; return calls += ID; }
static int constructed = weak();
extern "C" int PyInit_x() { return strong + weak() + counted<int>() + constructed; }
"""

ISOLATE = """
import pathlib, sys
from isolate import isolated
path = pathlib.Path(sys.argv[1])
path.write_bytes(isolated(path.read_bytes(), "PyInit_x", path.stem))
"""

PRODUCTS = """
#include <stdio.h>
#include <string.h>
#include <vcp_matrix.h>

static struct { float f[3][12]; double d[3][12]; } prepared, now;

#define MULTIPLY(type, c, alpha, beta) do {                                            \\
    type a[15], b[20];                                                                 \\
    for (int i = 0; i < 20; ++i) a[i % 15] = 1.0 / (i - 7.3), b[i] = 0.1 * i * i - 9;  \\
    for (int i = 0; i < 12; ++i) c[i] = i ? 1.0 / i : -__builtin_nan("5");             \\
    vcp_matrix_product(8 * sizeof(type), 3, 4, 5, alpha, a + 14, -5, -1, b, 1, 5, beta, c, 1, 3); \\
  } while (0)

static void multiply(__typeof__(now)* to) {
  for (int n = 0; n < 3; ++n) {
    MULTIPLY(float, to->f[n], 0.3 * (n - 2), 0.7 * n);
    MULTIPLY(double, to->d[n], 0.3 * (n - 2), 0.7 * n);
  }
}

__attribute__((export_name("prepare"))) void prepare(void) { multiply(&prepared); }

int main(void) {
  multiply(&now);
  printf("%d %d", memcmp(&prepared, &now, sizeof now), prepared.d[0][0] != 0);
  return fflush(stdout);
}
"""


def test_isolated_modules_keep_their_own_definitions(programs, tmp_path):
    (tmp_path / "x.cpp").write_text(EXTENSION)
    (tmp_path / "main.c").write_text(
        '#include <stdio.h>\nint a(void), b(void);\nint main(void) { printf("%d %d", a(), b()); }')
    path = {**os.environ, "PYTHONPATH": f"{TOOLS}:{TOOLS / 'with_numpy'}"}
    for name, number in (("a", 1), ("b", 100)):
        succeed(*CLANG, f"-DID={number}", "-c", "x.cpp", "-o", f"{name}.o", cwd=tmp_path)
        succeed(sys.executable, "-B", "-c", ISOLATE, f"{name}.o", cwd=tmp_path, env=path)
    succeed(*CLANG, "main.c", "a.o", "b.o", "-o", "both.wasm", cwd=tmp_path)
    assert programs.run("vcp", "run", tmp_path / "both.wasm").stdout == b"4 400"


def test_products_before_a_snapshot_have_the_bits_of_the_sandbox(programs, tmp_path):
    pinned, place = TOOLS / "requirements.txt", CACHE / "snapshot-engine"
    installed(place, [pinned.read_text()], [sys.executable, "-m", "venv", "."],
              [place / "bin" / "pip", "install", "--quiet", "--no-deps", "--requirement", pinned])
    (tmp_path / "products.c").write_text(PRODUCTS)
    succeed(*CLANG, "-O1", "-I", ROOT / "clients" / "c", "products.c", "-o", "linked.wasm",
            "-Wl,--stack-first,--export=__stack_high,--export=__wasm_call_ctors", cwd=tmp_path)
    for out in ("compiled.wasm", "cached.wasm"):
        succeed(place / "bin" / "python", "-B", TOOLS / "snapshot.py", "linked.wasm", out,
                cwd=tmp_path)
    assert (tmp_path / "compiled.wasm").read_bytes() == (tmp_path / "cached.wasm").read_bytes()
    assert programs.run("vcp", "run", tmp_path / "cached.wasm").stdout == b"0 1"


def test_an_update_touches_only_what_differs(tmp_path):
    old = {"a/same": "1", "a/changed": "1", "a/gone": "1", "kind": "1", "build/kept": "1"}
    new = {"a/same": "1", "a/changed": "2", "a/added": "2", "kind/folder": "2"}
    for folder, files in (("old", old), ("new", new)):
        for name, text in files.items():
            file = tmp_path / folder / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
            os.utime(file, (0, 0))
    succeed(sys.executable, "-B", TOOLS / "update.py", "new", "old", "build", cwd=tmp_path)
    found = {str(file.relative_to(tmp_path / "old")): file
             for file in tmp_path.rglob("*") if file.is_file()}
    assert {name: file.read_text() for name, file in found.items()} == {**new, "build/kept": "1"}
    untouched = {name for name, file in found.items() if not file.stat().st_mtime}
    assert untouched == {"a/same", "build/kept"}

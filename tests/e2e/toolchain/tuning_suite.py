# SPDX-License-Identifier: Apache-2.0
"""The linker's last passes change no result. Csmith's programs test them too."""

import random
import re
from pathlib import Path

import pytest

from toolchain.building import build_both, compare, written

pytestmark = pytest.mark.usefixtures("terminal")


def test_long_runs_in_a_table_leave_the_module_but_not_the_memory() -> None:
    source = r"""
        #include <stdio.h>
        struct {
          char text[99999];
          double numbers[300000];
        } table = {{1, [3 ... 9002] = 7, [50001 ... 99998] = -1},
                   {[5 ... 150000] = -4.0, [150001 ... 299999] = __builtin_nans("1")}};
        int main() { fwrite(&table, sizeof table, 1, stdout); }"""
    build_both(written("a.c", source), "-O2")
    compare()
    assert Path("module").stat().st_size < 300_000


def test_small_functions_of_another_file_give_the_same_results() -> None:
    chance = random.Random(1)
    forms = [
        *("(@ + @)", "(@ * @)", "(@ ^ @)", "(@ << 5)", "(@ << 35)", "(@ - 0x1fffffff7)"),
        *("(long)(int)@", "wide[@ & 7]", "(long)(narrow + 8)[-1 - (@ & 7)]"),
        "(reals[@ & 3] < reals[a & 3] ? @ : @)",
    ]

    def expression(depth: int = 3) -> str:
        form = chance.choice(forms if depth else ["a", "b", "-3L", "0x80000000L"])
        return re.sub("@", lambda _: expression(depth - 1), form)

    library = """long wide[8] = {-1, 1L << 40, 3}; short narrow[8] = {-5, 6, -7};
                 double reals[4] = {1, -1, __builtin_nan("")};"""
    calls = ""
    for number in range(60):
        library += f"""
            long f{number}(long a, long b) {{
              switch (a) {{ case 1: return {expression()}; case 2: case 4: b = {expression(2)}; }}
              return narrow[b & 7] = {expression()};
            }}"""
        calls += f"""
            long f{number}(long, long);
            for (int i = -2; i < 40; ++i) printf("%ld\\n", f{number}(i % 6, mrand48() * i));"""
    main = f"#include <stdio.h>\n#include <stdlib.h>\nint main() {{ {calls} }}"
    build_both(written("a.c", main), str(written("b.c", library)), "-O2", "-fwrapv")
    compare()


def test_inlined_functions_keep_their_frames_and_pass_exceptions_on() -> None:
    library = r"""
        #include <cstdio>
        #include <cstdlib>
        void fail(int n);
        int digits(int n) { char text[n % 7 + 20]; return sprintf(text, "%d", n) + text[0]; }
        int checked(int n) { if (n % 5 == 0) fail(n); if (n < 0) abort(); return digits(n) + n; }
        int halve(int n) { return n < 2 ? 1 : printf("%d ", halve(n / 2)) + n; }"""
    main = r"""
        #include <cstdio>
        int digits(int), checked(int), halve(int);
        void fail(int n) { throw n; }
        int main() {
          int (*volatile pointer)(int) = checked;
          long sum = pointer(7);
          for (int i = 0; i < 1000000; ++i) sum += digits(i);
          for (int i = 0; i < 100; ++i) {
            try { sum += checked(i); sum += halve(i); } catch (int n) { sum ^= n; }
          }
          printf("%ld\n", sum);
        }"""
    build_both(written("a.cpp", main), str(written("b.cpp", library)), "-O2")
    compare()

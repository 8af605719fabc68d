# SPDX-License-Identifier: Apache-2.0
"""Calls through pointers of other types, beside GCC. The step `vcp-build` runs this."""

import random
import re

import pytest

from harness.tools.packages import run, succeed
from toolchain.building import EXHAUSTIVE, HERE, VCP_BUILD, build_both, compare, written

pytestmark = pytest.mark.usefixtures("terminal")

INTEGERS, FLOATS = ["int", "unsigned", "long", "char*"], ["float", "double"]


def interleaved(chance: random.Random, *groups: list[str]) -> list[str]:
    turns = [iterator for one in groups for iterator in [iter(one)] * len(one)]
    chance.shuffle(turns)
    return [next(one) for one in turns]


def harmless_call(chance: random.Random, name: str) -> tuple[str, str, str]:
    """Returns a function, a declarator of another type, and a statement. @ is the callee."""
    integers, floats = chance.randint(0, 4), chance.choices(FLOATS, k=chance.randint(0, 3))
    read, passed = (interleaved(chance, chance.choices(INTEGERS, k=integers), floats) for _ in "ab")
    unread, extra = (chance.choices(INTEGERS + FLOATS, k=chance.randint(0, 2)) for _ in "ab")
    returned, expected = chance.choices(["void", *INTEGERS, *FLOATS], k=2)
    parameters = ", ".join(f"{kind} p{at}" for at, kind in enumerate(read + unread)) or "void"
    body = "".join(f"show((long)p{at});" for at in range(len(read)))
    body += f"(void)p{len(read)};" if unread else ""
    body += "" if returned == "void" else f"return ({returned}){chance.randrange(1000)};"
    call = f"@({', '.join(f'({kind}){chance.randrange(1000)}' for kind in passed + extra)})"
    if returned == expected != "void" or {returned, expected} <= set(INTEGERS):
        call = f"show((long){call})"
    declarator = f"{expected} @({', '.join(passed + extra) or 'void'})"
    return f"{returned} {name}({parameters}) {{ {body} }}\n", declarator, f"{call};\n"


@pytest.mark.parametrize("level", ["-O0", "-O2"])
def test_random_harmless_calls_work(level: str) -> None:
    chance = random.Random(level)
    own = other = '#include <stdio.h>\nstatic void show(long n) { printf("%ld\\n", n); }\n'
    main = ""
    for number in range(1000 if EXHAUSTIVE else 60):
        name = f"f{number}"
        function, declarator, call = harmless_call(chance, name)
        own += f"static {function}"
        main += call.replace("@", f"(({declarator.replace('@', '(*)')}){name})")
        for pointer in "(*p)", "(*volatile p)":
            main += f"{{ {declarator.replace('@', pointer)} = {name}; {call.replace('@', 'p')} }}"
        if call.startswith("show") or declarator.startswith("void"):
            other += function.replace(name, f"other_{name}")
            main += f"{declarator}; {call}".replace("@", f"other_{name}")
    written("other.c", other)
    # GCC's optimiser may assume that none of this happens, so it is kept out of the comparison.
    source = written("calls.c", f"#pragma GCC optimize 0\n{own} int main(void) {{ {main} }}")
    assert "vcp-build: warning" not in build_both(source, level, "other.c")
    compare("--stderr")


@pytest.mark.parametrize("level", ["-O0", "-O2"])
def test_common_casts_work_and_harmful_ones_are_named(level: str) -> None:
    source = HERE / "probes/casts.c"
    assert build_both(source, level) == ""
    compare("--stderr")
    for name in re.findall(r'ON\("(.*?)"\)', source.read_text()):
        ran = run("vcp", "run", "module", name, "--input", source)
        assert ran.returncode != 0 and "vcp-build: the program called a function" in ran.stderr, ran
    ran = run("vcp", "run", "module", "nothing", "--input", source)
    assert ran.returncode == 0 and "got 0 from a function that returns nothing" in ran.stderr


def test_old_c_may_leave_out_arguments_with_a_warning() -> None:
    text = (
        'report(format, a, b) char *format; { printf(format, a, b); } main() { report("%d", 1); }'
    )
    assert "a call of report lacks an argument" in build_both(written("old.c", text), "-O2")
    compare()


def test_cxx_throws_through_a_cast_and_keeps_its_structures() -> None:
    text = """
        #include <cstdio>
        struct Pair { int first, second; };
        namespace { int raise(Pair pair, long more) { throw pair.second + more; } }
        int main() {
          void (*seen)(Pair, int) = (void (*)(Pair, int))raise;
          void (*volatile hidden)(Pair, int) = seen;
          try { seen({1, 2}, 3); } catch (long sum) { std::printf("%ld\\n", sum); }
          try { hidden({4, 5}, 6); } catch (long sum) { std::printf("%ld\\n", sum); }
        }"""
    build_both(written("throw.cc", text), "-O1")
    compare()


def test_a_program_may_have_more_functions_than_the_first_link_has_room_for() -> None:
    names = [f"f{number}" for number in range(8200)]
    text = "".join(f"int {name}(void) {{ return {name[1:]}; }}" for name in names)
    text += f"""long (*all[])(int) = {{{", ".join(f"(void*){name}" for name in names)}}};
        int main() {{ for (int i = 0; i < {len(names)}; ++i) printf("%ld ", all[i](0)); }}"""
    succeed(VCP_BUILD, "cc", written("many.c", text))
    assert succeed("vcp", "run", "a.out", "--input=many.c").split() == [one[1:] for one in names]

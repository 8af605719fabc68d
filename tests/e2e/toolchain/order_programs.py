# SPDX-License-Identifier: Apache-2.0
"""Generates programs that print the order in which their expressions are evaluated."""

import itertools
import random
import re

Grammar = dict[str, list[str]]

# $i stands for an int, $w and $o for plain structures, $t for an object with a destructor, $s for
# a string, and # for a new number. The first form of each kind ends the recursion.
C: Grammar = {
    "i": [
        *("d(#)", "7", "state", "three($i, $i, $i)", "pointer($i, 1, $i)", "many(2, $i, $i)"),
        *("(d(#) % 2 ? $i : $i)", "(d(#) % 2 && $i)", "table[$i & 3]", "(d(#), $i)"),
        *("plain($w, $o, $i)", "$w.b", "THREE($i, $i)", "({ int t = $i; t + d(#); })"),
        *("parts(both($i), $i, both($i))", "chosen($i)($i, $i, 2)", "(table[0] = $i, d(#))"),
        "(n < 0 ? (__builtin_abort(), 0) : $i)",
    ],
    "w": ["wide(d(#), 1)", "wide($i, $i)", "wides[$i & 1]"],
    "o": ["one(d(#))", "one($i)", "ones[$i & 1]"],
}
CXX: Grammar = {
    "i": [
        *("d(#)", "quiet(#)", "7", "three($i, $i, $i)", "(d(#) % 2 ? $i : $i)", "(d(#), $i)"),
        *("plain($w, $o, $i)", "int(std::make_pair($i, $i).first)", "+std::max<int>($i, $i)"),
        *("references(table[$i & 3], $i)", "references(spare = d(#), 1 + d(#))", "+$t.value"),
        *("$t.method($i, $t)", "kept($i).overridable($o, $i)", "(kept($i).*member)($i, $t)"),
        *("$t($i, $i)", "$t[$i]", "(kept($i) % $i)", "values($t, $i, $t)", "length($s, $s)"),
        *("owned(Owner(new T($i, $i)), $i, Owner(new T{$i, $i}))", "aggregate({$t, $t}, $t)"),
        *("tagged(tag($i), $i, tag($i))", "sum(std::vector<int>{$i, $i}, $i)", "defaults($i)"),
        *("+[](int a, T b) { return a - b.value; }($i, $t)", "Derived($i).total()"),
        *(
            "emplaced($i)",
            "($t % $i)",
            "+state",
            "(d(#) % 9 ? $i : throw 0)",
            "(d(#) % 2 && $t.value)",
        ),
    ],
    "t": [
        *("T(d(#), d(#))", "T($i, $i)", "T{$i, $i}", "T($t, $t, $i)", "T($o)", "T{$o}"),
        *("($t + $t)", "($t * $i)", "($t << $i)", "($t >> $t)", "($t < $t)", "($t && $t)"),
        *("$t.operator+($t)", "operator>>($t, $t)", "T($t += $t)", "(d(#) % 2 ? $t : $t)"),
        *("ROUND(($i), ($i))", "CURLY(($i), ($i))", "made<T>($i)", "Same<T, (1 > 0)>($i, $i)"),
        "decltype(T(1, 2)){$i, /* ) */ $i}",
    ],
    "s": ["text(d(#))", "($s + $s)", 'std::string("(a, {b")', "std::string($i & 31, 'a')"],
    "w": [*C["w"], "Wide{$i, $i}"],
    "o": C["o"],
}
C_STATEMENTS = [
    "return three($i, $i, $i);",
    "int a[n][n]; a[1][1] = $i; return THREE(a[1][1], $i);",
]
CXX_STATEMENTS = [
    "return references($i, $i);",
    "T t(1, 2); return references(d(#), d(#) + 1 ? +$t.value : 0);",
    "T t($t, $t, $i); return t.value;",
    "T t = {$i, $i}, u($i,\n$i); return t.value - u.value;",
    "try { throw T(1, 2); } catch (const T& t) { return values($t, $i, t); } catch (long) {}",
    "while (n--) try { values($t, $i, $t); } catch (int) { fuse = n; } return 0;",
]


def program(grammar: Grammar, statements: list[str], seed: int, count: int) -> str:
    """Returns `count` functions for probes/order.h, which use the forms equally often."""
    chance, numbers = random.Random(seed), itertools.count(1)
    decks: Grammar = {kind: [] for kind in grammar}

    def deal(kind: str) -> str:
        decks[kind] = decks[kind] or chance.sample(grammar[kind], len(grammar[kind]))
        return decks[kind].pop()

    def expand(form: str, depth: int) -> str:
        return re.sub(
            r"\$(\w)",
            lambda kind: expand(deal(kind[1]) if depth else grammar[kind[1]][0], depth - 1),
            form,
        )

    bodies = [expand(statements[i % len(statements)], chance.randint(1, 3)) for i in range(count)]
    return cases([re.sub("#", lambda _: str(next(numbers)), body) for body in bodies])


def cases(bodies: list[str]) -> str:
    """Returns a program in which each body prints a line that begins with its own line's number."""
    functions = "".join(
        f'int case{i}(int n) {{ printf("%d:", __LINE__); {body} }}\n'
        for i, body in enumerate(bodies)
    )
    calls = "".join(f"  run(case{i});\n" for i in range(len(bodies)))
    return f'#include "order.h"\n{functions}int main(void) {{\n{calls}}}\n'


def arithmetic() -> list[str]:
    """Returns bodies with two operands that draw, in the shapes that GCC simplifies."""
    shapes = ["@", "-@", "(@ + 3)", "(3 - @)", "(@ * 3)", "(@ * -3)", "(@ / 3)", "(-@ * n)"]
    shapes += ["(n - @)", "(n + @)", "(@ - 3)"]
    forms = [f"{a} {sign} {b}" for a in shapes for sign in "+-*<>" for b in shapes]
    forms += [shape.replace("@", f"(@ {sign} @)") for shape in shapes for sign in "+-*"]
    return [
        f"real = {form.replace('@', f'{draw}(1)', 1).replace('@', f'{draw}(2)')}; return 0;"
        for draw in ("d", "natural", "fraction")
        for form in forms
    ]
